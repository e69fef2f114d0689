package display

import (
	"io"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

func TestATransferShowsItsRateAndTheTimeLeftWithinASecond(t *testing.T) {
	now, line := time.Unix(1e9, 0), NewProgress(io.Discard, true, 80)
	transfer := NewTransfer(line, func() time.Time { return now }, "sending "+strings.Repeat("long/", 20), 2<<30)
	move := func(tenths int, bytes int64) {
		for range tenths {
			now = now.Add(100 * time.Millisecond)
			transfer.Add(bytes)
		}
	}
	move(1, 1<<20)
	transfer.Skip(1 << 30) // it has resumed
	move(9, 1<<20)
	assert.Regexp(t, `^sending.*…  50 %, 1.0 GiB of 2.0 GiB, 10.0 MiB/s, 1 min 42 s left$`, line.shown)

	move(120, 2<<20)
	assert.Contains(t, line.shown, "20.0 MiB/s", "the rate is that of the last seconds")
}
