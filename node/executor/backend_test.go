package executor

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"starling/api/despatch"
)

func TestTheExecutorsGracePeriodWinsOverTheSites(t *testing.T) {
	assert.Equal(t, time.Second, GraceOf(&despatch.Despatch{GraceSeconds: 50}, time.Second))
	assert.Equal(t, 50*time.Second, GraceOf(&despatch.Despatch{GraceSeconds: 50}, 0))
	assert.Equal(t, DefaultGrace, GraceOf(&despatch.Despatch{}, 0), "an older node doesn't say")
}
