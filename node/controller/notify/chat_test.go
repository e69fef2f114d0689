package notify

import (
	"io"
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/ivoa"
	"starling/node/store"
)

type posted struct {
	body string
	at   time.Time
}

// chat records requests in place of the network. If it has a retryAfter, it throttles the first.
type chat struct {
	retryAfter string
	got        chan posted
}

// RoundTrip implements http.RoundTripper.
func (c chat) RoundTrip(r *http.Request) (*http.Response, error) {
	body, err := io.ReadAll(r.Body)
	if c.got <- (posted{string(body), time.Now()}); c.retryAfter != "" && len(c.got) == 1 {
		return &http.Response{StatusCode: http.StatusTooManyRequests, Header: http.Header{"Retry-After": {c.retryAfter}}, Body: http.NoBody}, err
	}
	return &http.Response{StatusCode: http.StatusAccepted, Body: http.NoBody}, err
}

func (w *world) postTo(address, retryAfter string) chan posted {
	c := chat{retryAfter, make(chan posted, 10)}
	w.client.Transport = c
	w.job("alice", store.NotifyTarget{Via: ivoa.ViaWebhook, To: address, On: []string{"end"}}, ivoa.SessionWaiting, ivoa.SessionCompleted)
	w.after(2 * time.Hour)
	require.NotEmpty(w.t, c.got)
	return c.got
}

func TestTeamsGetsACard(t *testing.T) {
	inWorld(t, func(w *world) {
		assert.Contains(w.t, (<-w.postTo("https://teams.example/workflows/1/triggers/manual/paths/invoke?sig=x", "")).body, `"AdaptiveCard"`)
		assert.NotContains(w.t, (<-w.postTo(hook, "")).body, "attachments")
	})
}

func TestDiscordIsAskedInSlacksFormat(t *testing.T) {
	const discord, other = "https://discord.com/api/webhooks/1/x", "https://chat.example/api/webhooks/1/x"
	assert.Equal(t, discord+"/slack?thread_id=2", endpoint(discord+"?thread_id=2"))
	assert.Equal(t, discord+"/slack", endpoint(discord+"/slack"))
	assert.Equal(t, other, endpoint(other))
}

func TestAWebhookGetsThePauseThatItAsksFor(t *testing.T) {
	inWorld(t, func(w *world) {
		got := w.postTo(hook, "3600")
		require.Len(w.t, got, 2)
		first, second := <-got, <-got
		assert.WithinDuration(w.t, first.at.Add(time.Hour), second.at, time.Second)
	})
}
