package simulation

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

func TestPromise20ACrateRepeatsAnArrayAsItWasChanged(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		f.a.occupy(30 * time.Second)
		id := f.a.submit(alice, "--array 1 -- sim fit 1s")
		f.a.do(alice, "change %s --memory 2", id)
		f.a.await(alice, id, "COMPLETED")
		f.a.do(alice, "files %s --all --crate -d %s", id, f.path("crate"))
		f.a.try(alice, "rerun %s", f.path("crate"))
		assert.Equal(t, []string{"a 1/2/1", "a 1/2/1"}, f.bookings("fit"))
	})
}
