package display

import (
	"fmt"
	"time"
)

// ProgressInterval is how often the progress of a transfer is shown.
const ProgressInterval = 100 * time.Millisecond

// Transfer says how far a transfer is, by its bytes.
func Transfer(what string, done, total int64) string {
	total = max(total, done, 1)
	return fmt.Sprintf("%s  %s, %s of %s", what, Percent(float64(done)/float64(total)), Size(done), Size(total))
}
