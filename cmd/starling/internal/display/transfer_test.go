package display

import (
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
)

func TestATransferShowsItsRateAndTheTimeLeftWithinASecond(t *testing.T) {
	synctest.Test(t, testTransfer)
}

func testTransfer(t *testing.T) {
	line := NewProgress(io.Discard, true, 80)
	defer line.Clear()
	transfer := NewTransfer(line, time.Now, "sending "+strings.Repeat("long/", 20), 2<<30)
	shown := func() string { // a timer redraws the line
		synctest.Wait()
		line.mu.Lock()
		defer line.mu.Unlock()
		return line.shown
	}
	move := func(tenths int, bytes int64) {
		for range tenths {
			time.Sleep(100 * time.Millisecond)
			transfer.Add(bytes)
		}
	}
	transfer.Skip(1 << 30) // it resumes, and has read that for a minute
	time.Sleep(time.Minute)
	move(10, 1<<20)
	assert.Regexp(t, `^sending.*…  50 %, 1.0 GiB of 2.0 GiB, 10.0 MiB/s, 1m42s left$`, shown())

	move(120, 2<<20)
	assert.Contains(t, shown(), "20.0 MiB/s", "the rate is that of the last seconds")

	time.Sleep(15 * time.Second)
	assert.Regexp(t, `, waiting$`, shown())
	line.Clear()
	time.Sleep(time.Minute)
	assert.Empty(t, shown())
}
