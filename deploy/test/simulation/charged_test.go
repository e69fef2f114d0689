package simulation

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestPromise3AWaitingJobThatWasChargedDoesNotRunAgainAfterARestore(t *testing.T) {
	simulate(t, 5, func(t *testing.T, f *federation) {
		first := f.b.submit(alice, "--site b -- sim first 30s")
		id := f.a.do(alice, "run --detach --site a --after %s --output /output=home@c:fit/ -- sim fit 1s", first)
		f.a.afterBackup(func() {
			f.c.kill() // so the job can't send its results, and doesn't end
			f.awaitStart("fit")
			f.eventually("the charge", func() bool { return f.b.charges() == 1+1 })
			require.Equal(t, "RELEASING", f.a.phase(alice, id))
		})
		f.c.start()
		f.b.await(alice, id, "FAILED")
		assert.Len(t, f.starts("fit"), 1)
		assert.Equal(t, 1+1, f.b.charges())
	})
}
