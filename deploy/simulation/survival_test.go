package simulation

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestPromise2ProgramsOutliveTheirNode(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		ids := f.a.occupy(40 * time.Second)
		f.a.kill()
		f.a.start()
		for _, id := range ids {
			f.b.await(operator, id, "COMPLETED")
		}
		require.Len(t, f.starts("filler"), 2)
	})
}

func TestPromise16AJobTakesItsUploadsToAnotherSite(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		id := f.a.submit(alice, "--data %s -- sim fit 30s", f.file("table", "1 2 3"))
		first := f.site(f.awaitStart("fit").site)
		f.settle()
		backup := first.backup()
		first.loseDisk()
		other := f.others(first)[0]
		other.await(alice, id, "COMPLETED")
		first.restore(backup)
		f.settle()

		starts := f.starts("fit")
		require.Len(t, starts, 2)
		require.Equal(t, map[string]string{"table": "1 2 3"}, starts[1].inputs)
		require.Equal(t, starts[1].result(), first.do(alice, "logs %s", id))
	})
}
