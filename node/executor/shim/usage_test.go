//go:build linux

package shim

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"starling/node/executor/meter"
)

func TestUsageIsValidIfTheProgramEndsDuringASample(t *testing.T) {
	g := gauge{meter: meter.New(t.TempDir(), meter.LocalDisk, nil)}
	g.meter.Add(105*time.Millisecond, 0, 1<<20)
	assert.NoError(t, g.total(&Exit{}, 103*time.Millisecond).Check())
}
