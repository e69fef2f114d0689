package notify

import (
	"context"
	"encoding/json/v2"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/accounting"
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/federation/mail"
	"starling/node/broker/request"
	"starling/node/config"
	"starling/node/engine"
	"starling/node/site"
	"starling/node/store"
)

const hook = "https://secret.example/SECRET"

// world is a service in virtual time, whose webhooks answer without a network.
type world struct {
	*Service
	t *testing.T

	mu     sync.Mutex
	status int // of the next answers; 0: an error that names the URL
	tries  int
	got    []payload
}

func inWorld(t *testing.T, test func(*world)) {
	synctest.Test(t, func(t *testing.T) {
		disk, err := store.Open(store.Options{Path: filepath.Join(t.TempDir(), "sessions.db"), Now: time.Now})
		require.NoError(t, err)
		defer disk.Close()
		node := site.New(site.Options{Name: "here", Store: disk, Logger: slog.New(slog.DiscardHandler), Now: time.Now, Mail: config.Mail{PerHour: 2}}, 0)
		w := &world{Service: New(node), t: t, status: http.StatusOK}
		w.client.Transport = w
		node.Engine.OnChange(w.Changed)
		ctx, stop := context.WithCancel(t.Context())
		var running sync.WaitGroup
		defer running.Wait()
		defer stop()
		running.Go(func() { w.Run(ctx) })
		synctest.Wait()
		test(w)
	})
}

// RoundTrip implements http.RoundTripper.
func (w *world) RoundTrip(r *http.Request) (*http.Response, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.tries++; w.status == 0 {
		return nil, fmt.Errorf("no way to %s", r.URL)
	}
	var p payload
	assert.NoError(w.t, json.UnmarshalRead(r.Body, &p))
	if w.status == http.StatusOK {
		w.got = append(w.got, p)
	}
	return &http.Response{StatusCode: w.status, Header: http.Header{"Location": {hook}}, Body: io.NopCloser(strings.NewReader("SECRET"))}, nil
}

func (w *world) answer(status int) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.status = status
}

// after lets time pass, and returns the events that have arrived, and the number of tries.
func (w *world) after(d time.Duration) (events []string, tries int) {
	time.Sleep(d)
	synctest.Wait()
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, p := range w.got {
		events = append(events, p.Event)
	}
	return events, w.tries
}

func webhook(events ...string) store.NotifyTarget {
	return store.NotifyTarget{Via: ivoa.ViaWebhook, To: hook, On: events}
}

// job leads a new session through some phases, one transaction each. A broker's session needs no attempt for that.
func (w *world) job(user string, target store.NotifyTarget, phases ...ivoa.SessionPhase) identity.UUID {
	s := &store.Session{
		ID: w.Mint.New(w.Now()), Name: "<!channel>", Remote: &store.Remote{Broker: w.Name}, Notify: []store.NotifyTarget{target},
		Owners: accounting.Owners{User: accounting.Party{ID: accounting.OwnerID(user)}},
	}
	store.Fire(s, store.EventOffer, w.Now())
	w.Engine.Decide(func(tx *engine.Tx) { tx.Add(s) })
	events := map[ivoa.SessionPhase]store.Event{}
	for _, e := range []store.Event{store.EventReject, store.EventExpire, store.EventWait, store.EventComplete, store.EventFail, store.EventCancel} {
		events[e.Phase()] = e
	}
	for i, phase := range phases {
		if i > 0 { // an event that came again before the first was sent would be merged with it
			w.after(time.Second)
		}
		w.Engine.Decide(func(tx *engine.Tx) {
			tx.Change(tx.Session(s.ID), func(s *store.Session) {
				if i == 0 && phase != ivoa.SessionRejected && phase != ivoa.SessionExpired {
					store.Fire(s, store.EventAccept, tx.Now())
				}
				if !store.Advance(s, phase, tx.Now()) {
					store.Fire(s, events[phase], tx.Now())
				}
			})
		})
	}
	return s.ID
}

func (w *world) says(id identity.UUID) (texts []string) {
	s, err := w.SessionOf(id)
	require.NoError(w.t, err)
	for _, m := range s.Messages {
		texts = append(texts, m.Text)
	}
	return texts
}

type phases = []ivoa.SessionPhase

func TestEachEventIsSentOnceToThoseWhoWantIt(t *testing.T) {
	const waiting, running, done, broken = ivoa.SessionWaiting, ivoa.SessionRunning, ivoa.SessionCompleted, ivoa.SessionFailed
	for _, c := range []struct {
		on     string
		phases phases
		want   string
	}{
		{"start end fail", phases{waiting, running, done}, "started completed"},
		{"start end fail", phases{waiting, done}, "started completed"},
		{"start end fail", phases{running, waiting, running, broken}, "started failed"},
		{"start end fail", phases{waiting, ivoa.SessionCancelled}, "cancelled"},
		{"start end fail", phases{ivoa.SessionRejected}, ""},
		{"start end fail", phases{ivoa.SessionExpired}, ""},
		{"start", phases{running, broken}, "started"},
		{"end", phases{running, broken}, "failed"},
		{"fail", phases{running, done}, ""},
		{"fail", phases{running, ivoa.SessionCancelled}, "cancelled"},
	} {
		inWorld(t, func(w *world) {
			w.job("alice", webhook(strings.Fields(c.on)...), c.phases...)
			events, _ := w.after(time.Hour)
			assert.Equal(w.t, c.want, strings.Join(events, " "), "%+v", c)
		})
	}
}

func TestRetriesKeepTheOrderAndTheJobSaysWhy(t *testing.T) {
	inWorld(t, func(w *world) {
		w.answer(0)
		id := w.job("alice", webhook("start", "end"), ivoa.SessionRunning, ivoa.SessionCompleted)
		_, tries := w.after(time.Hour)
		assert.InDelta(w.t, 20, tries, 8, "the pauses grow")
		const behind = `the webhook notification "completed" is delayed: an earlier notification to the same address hasn't been delivered yet`
		assert.Equal(w.t, []string{`the webhook notification "started" is delayed: the webhook can't be reached`, behind}, w.says(id))
		later := w.job("alice", webhook("end"), ivoa.SessionCompleted)
		w.after(time.Second)
		assert.Equal(w.t, []string{behind}, w.says(later), "at once, and not with the next try")
		w.answer(http.StatusOK)
		events, _ := w.after(lastRetry + time.Second)
		assert.Equal(w.t, []string{"started", "completed", "completed"}, events)
		assert.Empty(w.t, w.says(later))
		assert.Empty(w.t, w.says(id))
		assert.Empty(w.t, w.stored())
		assert.Equal(w.t, "<!channel>", w.got[0].Name)
		assert.Contains(w.t, w.got[0].Text, "Job &lt;!channel&gt; (")
	})
}

func TestMentionsAndLinksStayText(t *testing.T) {
	const name = "@channel [results](https://example.org)"
	body, err := webhookBody(&store.Notification{Name: name, Event: failed, Reason: name}, "")
	require.NoError(t, err)
	var got payload
	require.NoError(t, json.Unmarshal(body, &got))
	assert.NotRegexp(t, `@\w|\]\(|://`, got.Text)
	assert.Contains(t, strings.ReplaceAll(got.Text, "\u200b", ""), name, "it looks the same")
	assert.Equal(t, name, got.Name)
}

func TestWhatCannotBeDeliveredIsSaidOnTheJob(t *testing.T) {
	for status, why := range map[int]string{
		404: "the webhook answered 404 Not Found",
		307: "the webhook answered 307 Temporary Redirect, and redirects aren't followed",
		429: "after a day, the webhook answered 429 Too Many Requests",
		503: "after a day, the webhook answered 503 Service Unavailable",
	} {
		inWorld(t, func(w *world) {
			w.answer(status)
			id := w.job("alice", webhook("end"), ivoa.SessionCompleted)
			_, tries := w.after(25 * time.Hour)
			assert.Equal(w.t, strings.HasPrefix(why, "after"), tries > 1)
			assert.Equal(w.t, []string{`the webhook notification "completed" was not delivered: ` + why}, w.says(id))
			assert.Empty(w.t, w.stored())
		})
	}
}

func TestOneUsersBacklogIsBoundedAndErasingEndsIt(t *testing.T) {
	inWorld(t, func(w *world) {
		w.answer(http.StatusServiceUnavailable)
		for range maxPending {
			w.job("alice", webhook("end"), ivoa.SessionCompleted)
		}
		last, others := w.job("alice", webhook("end"), ivoa.SessionCompleted), w.job("bob", webhook("end"), ivoa.SessionCompleted)
		w.after(time.Minute)
		assert.Contains(w.t, w.says(last)[0], "was not delivered: 1000 of your notifications were already waiting")
		require.NoError(w.t, w.Engine.Do(w.t.Context(), func(tx *engine.Tx) error {
			tx.Store(func(disk *store.Tx) error { return disk.EraseKeys("alice") })
			return nil
		}))
		w.answer(http.StatusOK)
		events, _ := w.after(time.Hour)
		require.Len(w.t, events, 1)
		assert.Equal(w.t, others.String(), w.got[0].Job)
		assert.Empty(w.t, w.stored())
	})
}

func TestMailsBeyondTheLimitWaitTheirTurn(t *testing.T) {
	inWorld(t, func(w *world) {
		w.Relay = new(mail.Relay) // it rejects the malformed address before it connects, which ends each mail's turn
		target := store.NotifyTarget{Via: ivoa.ViaMail, To: "malformed", On: []string{"end"}}
		for range 4 {
			w.job("alice", target, ivoa.SessionCompleted)
		}
		w.job("bob", target, ivoa.SessionCompleted)
		w.after(time.Minute)
		require.Len(w.t, w.stored(), 2)
		assert.Contains(w.t, w.says(w.stored()[0].Session)[0], "is delayed: here sends each user at most 2 emails an hour")
		w.after(30 * time.Minute)
		assert.Len(w.t, w.stored(), 1)
		w.after(30 * time.Minute)
		assert.Empty(w.t, w.stored())
	})
}

func TestTargetsAreCheckedWhenTheyAreAskedFor(t *testing.T) {
	verified := identity.Email{Address: "alice+x@example.org", Verified: identity.EmailVerified}
	for _, c := range []struct {
		to      string
		email   identity.Email
		site    func(*site.Options)
		refusal string
	}{
		{to: "mailto:", email: verified},
		{to: "MAILTO:Alice%2Bx@Example.org", email: verified},
		{to: "mailto:bob@example.org", email: verified, refusal: "you specified another"},
		{to: "mailto:alice+x@example.org?cc=bob@example.org", email: verified, refusal: "you specified another"},
		{to: "mailto:", refusal: "has no mail address"},
		{to: "mailto:", email: identity.Email{Address: "a@example.org, b@example.org", Verified: "true"}, refusal: "not a plain ASCII address"},
		{to: "mailto:", email: identity.Email{Address: verified.Address}, refusal: "email_verified"},
		{to: "mailto:", email: identity.Email{Address: verified.Address}, site: func(o *site.Options) { o.Mail.AssumeVerified = true }},
		{to: "mailto:", email: identity.Email{Address: verified.Address, Verified: "false"}, site: func(o *site.Options) { o.Mail.AssumeVerified = true }, refusal: "not verified"},
		{to: "mailto:", email: verified, site: func(o *site.Options) { o.Relay = nil }, refusal: "here has no mail relay"},
		{to: hook},
		{to: "http://localhost:8080/SECRET", refusal: "own machine or network"},
		{to: "http://[::1]:8080/SECRET", refusal: "own machine or network"},
		{to: "http://127.0.0.1:8080/SECRET", site: func(o *site.Options) { o.Outbound.AllowPrivate = true }},
		{to: "https://me:SECRET@example.org", refusal: "user name or password"},
		{to: "ftp://example.org/SECRET", refusal: "URL of a webhook"},
		{to: "https://example.org/SECRET\n", refusal: "URL of a webhook"},
		{to: hook + strings.Repeat("x", ivoa.MaxNotifyBytes), refusal: "the limit is 2048"},
	} {
		options := site.Options{Name: "here", Relay: new(mail.Relay)}
		if c.site != nil {
			c.site(&options)
		}
		p := request.PlanNotifications(site.New(options, 0), []ivoa.NotifyTarget{{To: c.to}}, c.email, false)
		if c.refusal == "" {
			assert.Empty(t, p.Objections, c.to)
			continue
		}
		require.Len(t, p.Objections, 1, c.to)
		assert.Contains(t, p.Objections[0].Text, c.refusal)
		assert.NotRegexp(t, "SECRET|example|8080", fmt.Sprint(p.Objections))
	}
}

func TestOptionalTargetsAndMovingJobsAreWarnedInstead(t *testing.T) {
	email := identity.Email{Address: "alice@example.org", Verified: identity.EmailVerified}
	with, without := site.New(site.Options{Relay: new(mail.Relay)}, 0), site.New(site.Options{}, 0)
	p := request.PlanNotifications(with, []ivoa.NotifyTarget{{To: "mailto:bob", On: []string{"fail"}, Optional: true}, {To: "mailto:", On: []string{"start"}}}, email, false)
	assert.Equal(t, []store.NotifyTarget{{Via: "mail", To: email.Address, On: []string{"start", "fail"}}}, p.Targets)
	assert.Len(t, p.Warnings, 1)
	for _, moving := range []bool{true, false} {
		p = request.PlanNotifications(without, []ivoa.NotifyTarget{{To: "mailto:", Optional: !moving}}, email, moving)
		assert.Empty(t, p.Objections)
		assert.Equal(t, []store.NotifyTarget{{Via: "mail", On: ivoa.NotifyEvents(), Disabled: true}}, p.Targets)
		assert.Len(t, p.Warnings, 1)
	}
}

// A name passes the ask, and is judged when it is dialled.
func TestAWebhookInTheNodesOwnNetworkIsNotCalled(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { t.Error("it was called") }))
	defer server.Close()
	disk, err := store.Open(store.Options{Path: filepath.Join(t.TempDir(), "sessions.db"), Now: time.Now})
	require.NoError(t, err)
	defer disk.Close()
	err = New(site.New(site.Options{Store: disk}, 0)).post(t.Context(), &store.Notification{To: server.URL + "/SECRET"})
	assert.ErrorAs(t, err, new(permanent))
	assert.ErrorContains(t, err, "own machine or network")
	assert.NotRegexp(t, `SECRET|127`, err.Error())
}
