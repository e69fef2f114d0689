package executor

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"

	"starling/api/despatch"
)

func TestPromise28AHeartbeatDoesNotWaitForTheUsage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var m measured
		stallEnds := time.Now().Add(10 * time.Minute)
		m.set(func() *despatch.Usage {
			time.Sleep(time.Until(stallEnds))
			return &despatch.Usage{}
		})
		assert.Nil(t, m.next())
		assert.Greater(t, time.Until(stallEnds), 9*time.Minute)
		time.Sleep(11 * time.Minute)
		assert.NotNil(t, m.next())
	})
}
