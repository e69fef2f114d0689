package sessions

import (
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"

	"starling/api/client"
	"starling/api/ivoa"
	"starling/cmd/starling/internal/display"
)

// slowly takes its time for each piece.
type slowly struct{ pause time.Duration }

func (s slowly) Write(p []byte) (int, error) {
	time.Sleep(s.pause)
	return len(p), nil
}

func TestAnOutputIsWaitedForAsLongAsItMoves(t *testing.T) {
	const patience = 30 * time.Second
	for name, c := range map[string]struct {
		pause time.Duration // between its pieces
		to    io.Writer
		whole bool
	}{
		"it comes slowly":    {pause: 20 * time.Second, to: io.Discard, whole: true},
		"it is read slowly":  {to: slowly{10 * time.Minute}, whole: true},
		"it comes no longer": {pause: time.Hour, to: io.Discard},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				output := &outputCopy{moving: moving{to: c.to}, done: make(chan struct{})}
				go func() {
					defer close(output.done)
					for range 10 {
						time.Sleep(c.pause)
						_, _ = output.Write([]byte("x"))
					}
				}()
				assert.Equal(t, c.whole, output.finish(patience) == nil)
				<-output.done
			})
		})
	}
}

func TestALogIsToldOfPhasesThatLast(t *testing.T) {
	var log strings.Builder
	line, began := display.NewProgress(&log, false, 0), time.Now()
	s := &story{verbose: true}
	half, more := 0.5, 0.7
	enter := func(phase ivoa.SessionPhase, after, lasts time.Duration) {
		s.take(client.Event{Type: client.EventPhase, Phase: phase, Time: began.Add(after)}, line)
		s.take(client.Event{Type: client.EventProgress, Progress: &half}, line)
		s.sayPhase(began.Add(after+lasts), line)
		s.sayPhase(began.Add(after+lasts), line)
	}
	enter(ivoa.SessionPreparing, 0, 100*time.Millisecond)
	enter(ivoa.SessionRunning, time.Second, time.Minute)
	s.take(client.Event{Type: client.EventProgress, Progress: &more}, line)
	assert.Equal(t, "starling: RUNNING\nstarling: 70 % done\n", log.String())
}

// Who begins to watch a session that waits is told why, though it was said before.
func TestAWaitIsToldToThoseWhoComeLater(t *testing.T) {
	var log strings.Builder
	line := display.NewProgress(&log, false, 0)
	s := &story{phase: ivoa.SessionWaiting, last: "others come first"}
	s.sayWait(line)
	s.take(client.Event{Type: client.EventPhase, Phase: ivoa.SessionWaiting, Time: time.Now()}, line)
	s.take(client.Event{Type: client.EventProgress}, line)
	assert.Equal(t, "starling: queued: others come first\n", log.String())
	assert.Contains(t, s.line(time.Now()), "others come first")
}

func TestAJobThatFollowsAnotherIsAssignedInOneLine(t *testing.T) {
	for verbose, lines := range map[bool]int{false: 1, true: 3} {
		var said strings.Builder
		told, line := &story{verbose: verbose}, display.NewProgress(&said, false, 0)
		for _, text := range []string{"it is being assigned to a site", "it is being assigned to spsrc", "was assigned to spsrc, which made the best offer"} {
			told.take(client.Event{Type: client.EventMessage, Message: text}, line)
		}
		assert.Equal(t, lines, strings.Count(said.String(), "\n"), said.String())
		assert.Contains(t, said.String(), "was assigned to spsrc")
	}
}
