package simulation

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestPromise18AQueuedJobIsTakenOverWithItsHold(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.a.occupy(time.Hour)
		f.b.do(operator, "drain")
		id := f.a.submit(alice, "--site a,b -- sim fit 1s")
		f.a.do(alice, "hold %s", id)
		f.b.do(operator, "resume")
		f.lose(f.a)
		f.eventually("the takeover", func() bool { return f.siteOf(id) == f.b })
		f.b.awaitQueue()
		require.Empty(t, f.starts("fit"))
		f.c.do(alice, "release %s", id)
		f.c.await(alice, id, "COMPLETED")
	})
}
