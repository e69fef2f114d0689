package batch

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/despatch"
	"starling/node/executor/executortest"
)

// vagueSystem calls its jobs Waiting from one time to another.
type vagueSystem struct {
	*fakeSystem
	from, until time.Time
}

func (v vagueSystem) List(ctx context.Context) (map[string]Status, error) {
	all, err := v.fakeSystem.List(ctx)
	for name := range all {
		if time.Now().After(v.from) && time.Now().Before(v.until) {
			all[name] = Status{Phase: Waiting, Vague: true}
		}
	}
	return all, err
}

func TestAJobThatSeemsToWaitAsItEndsIsNotRunAgain(t *testing.T) {
	for pause, want := range map[time.Duration]despatch.Outcome{20 * time.Second: despatch.Completed, 5 * time.Minute: despatch.Failed} {
		synctest.Test(t, func(t *testing.T) {
			end := time.Now().Add(time.Minute)
			b := open(t, vagueSystem{newFake(), end, end.Add(pause)}, inMemory(t), Timing{})
			defer b.Close()
			d := executortest.Despatch("a", fakeProgram(60, 0))
			d.WalltimeSeconds = 3600
			done, err := b.Run(t.Context(), d, func(despatch.Update) {})
			require.NoError(t, err)
			assert.Equal(t, want, done.Outcome, "%+v", done.Failure)
		})
	}
}
