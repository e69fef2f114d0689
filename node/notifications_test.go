package node

import (
	"bytes"
	"io"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/site"
)

// Promise 11: a peer that doesn't know notifications would run the job in silence.
func TestAPeerThatIgnoresNotificationsIsLeftOut(t *testing.T) {
	inTime(t, func(t *testing.T) {
		f := newField(t, []identity.NodeName{"a", "b"})
		ask := func(optional bool) *ivoa.OfferSet {
			r := request(1)
			r.Notify = []ivoa.NotifyTarget{{To: "https://hook.example/x", Optional: optional}}
			return f.worlds["a"].ask(alice, r)
		}
		assert.Len(t, ask(false).Offers, 2)
		f.lie("b", func(_ http.ResponseWriter, r *http.Request) bool {
			body, _ := io.ReadAll(r.Body)
			r.Body = io.NopCloser(bytes.NewReader(bytes.Replace(body, []byte(`"notify"`), []byte(`"unread"`), 1)))
			return false
		})
		set := ask(false)
		assert.Len(t, set.Offers, 1)
		assert.Contains(t, textsOfSet(set), "b is left out: its release is too old for notifications")
		assert.Len(t, ask(true).Offers, 2)
	})
}

func TestAWaitingJobMovesOnlyToASiteThatWillNotify(t *testing.T) {
	hook := httptest.NewServer(http.NotFoundHandler())
	defer hook.Close()
	for _, able := range []bool{true, false} {
		inTime(t, func(t *testing.T) {
			g := newGrid(t, 3, func(o *site.Options) { o.Outbound.AllowPrivate = able || o.Name != "b" })
			job := g.queuedAtA(func(r *ivoa.ExecutionRequest) { // it doesn't fail, so nothing is sent
				r.Notify = []ivoa.NotifyTarget{{To: hook.URL, On: []string{ivoa.NotifyFail}}}
			})
			time.Sleep(20 * time.Second)
			assert.Equal(t, able, len(g.sites[2].moves(job)) == 1)
			assert.Equal(t, []ivoa.NotifyStatus{{Via: ivoa.ViaWebhook, On: []string{ivoa.NotifyFail}}}, g.read(g.sites[2], job).Notify)
		})
	}
}
