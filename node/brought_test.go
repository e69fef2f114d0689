package node

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/broker/offers"
	"starling/node/data/catalogue"
	"starling/node/site"
)

// tapes is a catalogue whose service brings data from tape.
type tapes struct {
	mu       sync.Mutex
	progress catalogue.Progress
	err      error // of looks
	asked    []catalogue.Destination
	until    time.Time     // when the last lifetime ends
	listing  time.Duration // how long Find takes
	refusal  error         // of requests to bring data
	released []string
}

func (*tapes) Knows(d ivoa.DataResource) bool { return d.Base().Kind == ivoa.KindRucioData }

func (l *tapes) Find(ctx context.Context, _ ivoa.DataResource, _ catalogue.Tokens) ([]ivoa.FoundFile, error) {
	l.mu.Lock()
	listing := l.listing
	l.mu.Unlock()
	select {
	case <-time.After(listing):
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	copies := []ivoa.FoundCopy{{Element: "SPSRC_TAPE", Location: "https://tape.sp.example/é 1.fits", Tape: true}}
	if l.progress.Done {
		copies = append(copies, copyAt("JPSRC_STORM", "https://storm.jp.example/ska/testing/3a/%C3%A9%201.fits"))
	}
	return []ivoa.FoundFile{{Name: "a b/é 1.fits", Size: 40e9, Copies: copies}}, nil
}

func (l *tapes) Bring(_ context.Context, _ ivoa.DataResource, to catalogue.Destination, _ catalogue.Tokens) (string, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.refusal != nil {
		return "", l.refusal
	}
	l.asked, l.until = append(l.asked, to), time.Now().Add(time.Duration(to.Seconds)*time.Second)
	return "rule-1", nil
}

func (l *tapes) keptUntil() time.Time {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.until
}

func (l *tapes) refuse(err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.refusal = err
}

func (l *tapes) Look(_ context.Context, job string, _ catalogue.Tokens) (catalogue.Progress, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if job != "rule-1" {
		return catalogue.Progress{}, fmt.Errorf("there is no %q", job)
	}
	return l.progress, l.err
}

func (l *tapes) Release(_ context.Context, job string, _ catalogue.Tokens) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.released = append(l.released, job)
	return nil
}

// gone are the jobs that were released.
func (l *tapes) gone() []string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.Clone(l.released)
}

func (l *tapes) is(p catalogue.Progress) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.progress = p
}

func withLake(t *testing.T, l *tapes) func(*site.Options) {
	return func(o *site.Options) {
		o.Catalogues = catalogue.NewFinder(catalogue.Options{
			Catalogues: []catalogue.Named{{Name: "ska", Catalogue: l, BringTo: "JPSRC_STORM"}}, Patience: 5 * time.Second, Fresh: time.Minute,
		})
		t.Cleanup(o.Catalogues.Close)
	}
}

// allSaid are the messages of a session.
func allSaid(s *ivoa.Session) (all []string) {
	for _, m := range s.Meta.Messages {
		all = append(all, m.Text)
	}
	return all
}

// wait has the executor heard of while time passes.
func (w *world) wait(span time.Duration) {
	for end := time.Now().Add(span); time.Now().Before(end); {
		_, _, err := w.Dispatch.Despatch(w.t.Context(), builtIn, w.executor, min(time.Until(end), 20*time.Second))
		require.NoError(w.t, err)
		time.Sleep(time.Second)
	}
	synctest.Wait()
}

func TestDataOnTapeAreBroughtBeforeTheirSessionBegins(t *testing.T) {
	inTime(t, func(t *testing.T) {
		l := &tapes{}
		w := newWorld(t, withSite(japan), withLake(t, l))
		w.sends(despatch.KindTask)
		began := time.Now()
		offer := w.offer(alice, request(1, inRucio("obs1")))
		assert.Equal(t, "test: data will be recalled from tape to JPSRC_STORM first, which takes about "+messageOf(t, offer, offers.MessageBringing).Values["time"], messageOf(t, offer, offers.MessageBringing).Text)
		assert.Equal(t, "40000000000", messageOf(t, offer, offers.MessageTransfer).Values["moved"])
		_, err := w.update(alice, offer, ivoa.SessionAccepted)
		require.NoError(t, err)
		w.wait(time.Minute)
		require.Len(t, l.asked, 1, "at once, since it takes hours")
		assert.Equal(t, "JPSRC_STORM", l.asked[0].Element)

		l.is(catalogue.Progress{Part: 0.5})
		w.wait(5 * time.Hour)
		s := w.session(offer)
		assert.Equal(t, ivoa.SessionWaiting, s.Phase, "it was to begin after four hours")
		assert.Contains(t, allSaid(s), "ska is staging its data: 50 % are here")
		assert.True(t, slices.ContainsFunc(allSaid(s), func(m string) bool {
			return strings.HasPrefix(m, "its data are still on their way: the start moves to ")
		}), "%v", allSaid(s))

		w.crash()
		w.wait(10 * time.Minute)
		assert.Len(t, l.asked, 1, "a restart asks for nothing twice")
		assert.Equal(t, ivoa.SessionWaiting, w.session(offer).Phase)

		l.is(catalogue.Progress{Done: true})
		var d *despatch.Despatch
		for arrived := time.Now(); d == nil && time.Since(arrived) < 10*time.Minute; {
			d, _, err = w.Dispatch.Despatch(t.Context(), builtIn, w.executor, 20*time.Second)
			require.NoError(t, err)
		}
		require.NotNil(t, d, "it goes on when they have arrived")
		assert.Greater(t, time.Since(began), 5*time.Hour)
		assert.Equal(t, "https://storm.jp.example/ska/testing/3a/%C3%A9%201.fits", d.Sequence[0].Stage.Location)
		assert.Equal(t, "é 1.fits", d.Sequence[0].Stage.File)
		assert.Empty(t, l.gone())
		_, err = w.complete(d, completion(d, despatch.Completed))
		require.NoError(t, err)
		time.Sleep(time.Minute)
		assert.Equal(t, []string{"rule-1"}, l.gone())
		assert.Equal(t, ivoa.SessionCompleted, w.session(offer).Phase)
		release := w.hold()
		assert.Zero(t, w.tx.Live())
		release()
	})
}

func TestDataThatDontComeAreGivenUpInTheWordsOfTheirService(t *testing.T) {
	inTime(t, func(t *testing.T) {
		l := &tapes{}
		w := newWorld(t, withSite(japan), withLake(t, l))
		w.sends(despatch.KindTask)
		offer := w.accepted(alice, request(1, inRucio("obs1")))
		l.is(catalogue.Progress{Failed: true, Message: "the tape is torn"})
		w.wait(time.Minute)
		s := w.session(offer)
		assert.Equal(t, ivoa.SessionFailed, s.Phase)
		assert.Contains(t, allSaid(s), "ska can't stage the input data here: the tape is torn")
		assert.Equal(t, []string{"rule-1"}, l.gone())
		w.audit()
	})
}

func TestACancelledSessionLeavesNoDataBehindThatNoOtherNeeds(t *testing.T) {
	inTime(t, func(t *testing.T) {
		l := &tapes{}
		w := newWorld(t, withSite(japan), withLake(t, l))
		w.sends(despatch.KindTask)
		first, second := w.accepted(alice, request(1, inRucio("obs1"))), w.accepted(bob, request(1, inRucio("obs1")))
		w.wait(time.Minute)
		for i, s := range []*ivoa.Session{first, second} {
			_, err := w.update([]identity.Caller{alice, bob}[i], s, ivoa.SessionCancelled)
			require.NoError(t, err)
			time.Sleep(time.Minute)
			synctest.Wait()
			assert.Len(t, l.released, i)
		}
	})
}

func TestWhatLiesOnTapeIsANoWhereNobodyBringsIt(t *testing.T) {
	w := newWorld(t, withSite(japan), withCatalogue(t, table{"obs1": {{Size: 5, Copies: []ivoa.FoundCopy{{Element: "SPSRC_TAPE", Tape: true}}}}}))
	set := w.ask(alice, request(1, inRucio("obs1")))
	assert.Equal(t, ivoa.No, set.Result)
	assert.True(t, slices.ContainsFunc(set.Meta.Messages, func(m ivoa.Message) bool {
		return strings.Contains(m.Text, "is on tape, and no service of this site")
	}), "%v", set.Meta.Messages)
}

func TestRecalledDataMayTakeLongToList(t *testing.T) {
	inTime(t, func(t *testing.T) {
		l := &tapes{}
		w := newWorld(t, withSite(japan), withLake(t, l))
		w.sends(despatch.KindTask)
		s := w.accepted(alice, request(1, inRucio("obs1")))
		w.changedQueue(alice, s, ivoa.QueueHold)
		l.mu.Lock()
		l.listing, l.progress = 7*time.Minute, catalogue.Progress{Done: true}
		l.mu.Unlock()
		w.wait(10 * time.Minute)
		assert.Contains(t, strings.Join(allSaid(w.session(s)), "\n"), "the input data have arrived")
	})
}

// A queue or a hold moves a session's end past the lifetime that its data were first given.
func TestDataAreKeptForAsLongAsTheirSessionWaits(t *testing.T) {
	inTime(t, func(t *testing.T) {
		l := &tapes{}
		w := newWorld(t, withSite(japan), withLake(t, l))
		w.sends(despatch.KindTask)
		s := w.accepted(alice, request(1, inRucio("obs1")))
		w.changedQueue(alice, s, ivoa.QueueHold)
		l.is(catalogue.Progress{Done: true})
		for range 3 {
			w.wait(12 * time.Hour)
			assert.Greater(t, time.Until(l.keptUntil()), 6*time.Hour)
		}
		w.crash()
		l.refuse(errors.New("no quota"))
		w.wait(20 * time.Hour)
		said := strings.Join(allSaid(w.session(s)), "\n")
		assert.Equal(t, 1, strings.Count(said, "ska keeps its data at JPSRC_STORM only until "+ivoa.FormatInstant(l.keptUntil())[:len("2000-01-01T00:")]), said)
		assert.Contains(t, said, "no quota")
		assert.Equal(t, ivoa.SessionWaiting, w.session(s).Phase)
	})
}
