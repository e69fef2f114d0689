package display

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

func TestATimeInTheNameOfAFileStaysAsItIs(t *testing.T) {
	const at = "2026-03-01T10:00:00Z"
	now := time.Date(2026, 3, 1, 0, 0, 0, 0, time.UTC)
	assert.Equal(t, "at 10:00:00 UTC.", Local("at "+at+".", now))
	for _, name := range []string{"obs-" + at, at + ".fits", "/input/" + at, at + "-raw"} {
		assert.Equal(t, "no file "+name, Local("no file "+name, now))
	}
}
