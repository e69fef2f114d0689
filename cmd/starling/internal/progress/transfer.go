package progress

import (
	"fmt"
	"time"

	"starling/cmd/starling/internal/words"
)

// Every is how often the progress of a transfer is shown.
const Every = 100 * time.Millisecond

// Transfer says how far a transfer is, by its bytes.
func Transfer(what string, done, total int64) string {
	total = max(total, done, 1)
	return fmt.Sprintf("%s  %s, %s of %s", what, words.Percent(float64(done)/float64(total)), words.Size(done), words.Size(total))
}
