package client

import (
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
)

func TestADownloadWaitsAnHourEachTimeThatItsLinkIsBusy(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		retry, busy := new(Client).downloadRetry(), &Problem{Status: http.StatusTooManyRequests, retryAfter: 10 * time.Second}
		for range 2 {
			began := time.Now()
			for retry.Postponed(busy) > 0 {
				time.Sleep(busy.retryAfter)
			}
			assert.InDelta(t, maxUploadWait, time.Since(began), float64(time.Minute))
			time.Sleep(time.Hour)
		}
	})
}
