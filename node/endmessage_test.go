package node

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/node/executor"
	"starling/node/store"
)

func TestACancelOfOnesOwnIsNoWarning(t *testing.T) {
	for by, level := range map[string]ivoa.Level{alice.User: ivoa.LevelInfo, "pia: over budget": ivoa.LevelWarn} {
		inTime(t, func(t *testing.T) {
			w := newWorld(t)
			s := w.accepted(alice, request(1))
			d := w.takeWork()
			_, err := w.update(alice, s, ivoa.SessionCancelled)
			require.NoError(t, err)
			stopped := completion(d, despatch.Abandoned)
			stopped.Failure = &despatch.Failure{Code: executor.CodeCancelled, Message: "CANCELLED: cancelled by " + by}
			_, err = w.complete(d, stopped)
			require.NoError(t, err)
			levels := map[string]ivoa.Level{}
			for _, m := range w.session(s).Meta.Messages {
				if m.Kind == store.MessageAttempt {
					levels[m.Text] = m.Level
				}
			}
			assert.Equal(t, map[string]ivoa.Level{"attempt 1 was cancelled by " + by: level}, levels)
		})
	}
}

func TestAJobThatRanOutOfMemoryIsToldTheFlag(t *testing.T) {
	inTime(t, func(t *testing.T) {
		w := newWorld(t)
		s := w.accepted(alice, request(1))
		d := w.takeWork()
		killed := completion(d, despatch.Failed)
		killed.Failure = &despatch.Failure{Code: despatch.CodeKilled, Message: "the job used more than its 1 " + despatch.OutOfMemory}
		_, err := w.complete(d, killed)
		require.NoError(t, err)
		assert.True(t, says(w.session(s).Meta.Messages, store.MessageAttempt, "book more with --memory"))
	})
}
