package simulation

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

func TestADrainWithoutAnEndPromisesNoStart(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		f.a.occupy(time.Hour)
		ids := []string{f.a.submit(bob, "-- sim first 1s"), f.a.submit(alice, "-- sim second 1s")}
		f.a.do(operator, "drain")
		assert.Contains(t, f.a.do(operator, "queue"), "0 reserved, 2 queued")
		for _, id := range ids {
			explained := f.a.do(operator, "explain %s", id)
			assert.Regexp(t, `start\s+is\s+unknown`, explained)
			assert.NotContains(t, explained, "connected")
		}

		f.a.do(operator, "drain --executor %s", worker)
		f.a.do(operator, "drain --executor %s", builtIn)
		f.a.do(operator, "resume")
		assert.Contains(t, f.a.do(operator, "nodes"), "jobs wait that no executor can run")
	})
}
