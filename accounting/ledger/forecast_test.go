package ledger

import (
	"encoding/binary"
	"iter"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/accounting"
)

// busyPayer is a view that has a charge of 1 for each second up to now.
type busyPayer struct {
	accounting.View
	now accounting.Instant
}

func (p busyPayer) Scan(accounting.Range) iter.Seq2[[]byte, []byte] {
	return func(yield func(key, row []byte) bool) {
		row := make([]byte, entryBytes)
		row[0] = entryForm
		binary.BigEndian.PutUint64(row[10:], 1)
		for at := p.now; ; at -= 1000 {
			binary.BigEndian.PutUint64(row[2:], uint64(at))
			if !yield(nil, row) {
				return
			}
		}
	}
}

func TestAPayerWithMoreChargesThanAreReadGetsAForecast(t *testing.T) {
	now := accounting.At(time.Date(2026, time.March, 2, 0, 0, 0, 0, time.UTC))
	budget := accounting.Budget{Allocated: accounting.TotalOf(3600), End: accounting.At(now.Time().AddDate(0, 1, 0))}
	at, err := RunsOut(busyPayer{now: now}, budget, now)
	require.NoError(t, err)
	assert.WithinDuration(t, now.Time().Add(time.Hour), at.Time(), time.Second)
}
