package answers

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
)

var errGone = errors.New("it is gone")

// service says what a test tells it to, after a while.
type service struct {
	takes time.Duration
	says  string
	err   error
	asked int
}

func (s *service) ask(ctx context.Context) (string, error) {
	s.asked++
	says, err := s.says, s.err
	select {
	case <-time.After(s.takes):
		return says, err
	case <-ctx.Done():
		return "", ctx.Err()
	}
}

// inTime runs a test in virtual time, with a keeper of at most two questions under way and ten letters.
func inTime(t *testing.T, test func(t *testing.T, k *Keeper[string, string])) {
	synctest.Test(t, func(t *testing.T) {
		k := New[string](Options[string]{
			Patience: time.Second, Longest: time.Minute, Fresh: time.Hour, Pause: 30 * time.Second, MostUnder: 2, MostKept: 10,
			Weight: func(s string) int { return len(s) }, Final: func(err error) bool { return errors.Is(err, errGone) },
		})
		defer k.Close()
		test(t, k)
	})
}

func TestNobodyWaitsLongAndTheNextWhoAsksHasTheAnswer(t *testing.T) {
	inTime(t, func(t *testing.T, k *Keeper[string, string]) {
		s, began := &service{takes: 5 * time.Second, says: "yes"}, time.Now()
		assert.ErrorIs(t, k.Ask("q", s.ask)(t.Context()).Err, ErrLate)
		assert.ErrorIs(t, k.Ask("q", s.ask)(t.Context()).Err, ErrLate)
		assert.Equal(t, time.Second, time.Since(began), "the second waits no longer than the first")
		time.Sleep(5 * time.Second)
		assert.Equal(t, Answer[string]{Value: "yes", At: began.Add(5 * time.Second), Took: 5 * time.Second}, k.Ask("q", s.ask)(t.Context()))
		assert.Equal(t, 1, s.asked)
	})
}

func TestAFailureLeavesTheLastAnswerAndAPause(t *testing.T) {
	inTime(t, func(t *testing.T, k *Keeper[string, string]) {
		s := &service{says: "yes"}
		first := k.Ask("q", s.ask)(t.Context())
		time.Sleep(time.Hour)
		s.err = errors.New("it is being repaired")
		for range 2 {
			assert.Equal(t, Answer[string]{Value: "yes", At: first.At, Err: s.err}, k.Ask("q", s.ask)(t.Context()))
		}
		assert.Equal(t, 2, s.asked)
		time.Sleep(30 * time.Second)
		s.err = errGone
		assert.Equal(t, Answer[string]{Err: errGone}, k.Ask("q", s.ask)(t.Context()), "what was said before isn't so any more")
		assert.Zero(t, k.Kept())
	})
}

func TestAnAnswerThatIsNotTrueAnyMoreIsRenewed(t *testing.T) {
	inTime(t, func(t *testing.T, k *Keeper[string, string]) {
		s := &service{says: "old"}
		k.Ask("q", s.ask)(t.Context())
		k.Ask("other", s.ask)(t.Context())
		s.says = "new"
		k.Renew(func(q string) bool { return q == "q" })
		assert.Equal(t, "new", k.Ask("q", s.ask)(t.Context()).Value)
		assert.Equal(t, "old", k.Ask("other", s.ask)(t.Context()).Value)
	})
}

func TestQuestionsAndAnswersAreBounded(t *testing.T) {
	inTime(t, func(t *testing.T, k *Keeper[string, string]) {
		quick := &service{says: "four"}
		for _, q := range []string{"a", "b"} {
			k.Ask(q, (&service{takes: time.Hour}).ask)
		}
		assert.ErrorIs(t, k.Ask("c", quick.ask)(t.Context()).Err, ErrBusy)
		assert.Zero(t, quick.asked)
		time.Sleep(time.Minute + time.Second) // Longest is over
		for _, q := range []string{"c", "d", "e"} {
			assert.Equal(t, "four", k.Ask(q, quick.ask)(t.Context()).Value)
		}
		assert.Equal(t, 8, k.Kept(), "the oldest made room")
		k.Ask("c", quick.ask)(t.Context())
		assert.Equal(t, 4, quick.asked, "it was the first")
	})
}
