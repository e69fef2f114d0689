package simulation

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

func TestPromise19WaitingRunsLeaveASiteWhereTheyFailEvenForABusyOne(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.a.occupy(20 * time.Second)
		f.b.occupy(time.Minute)
		f.a.do(operator, "drain --executor %s", worker)
		f.b.do(operator, "drain")
		id := f.a.submit(alice, "--site a,b --for 10s --array 1-8 -- sim sweep 1s")
		f.settle()
		f.b.do(operator, "resume")
		f.a.unmount(builtIn)
		f.a.await(alice, id, "FAILED")
		// Three failures show it, and one more run may have started by then.
		assert.LessOrEqual(t, len(f.startsWhere(func(s start) bool { return s.end == failed })), 4)
	})
}
