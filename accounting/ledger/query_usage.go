package ledger

import (
	"encoding/binary"

	"starling/accounting"
)

// Opening is when an attempt was opened, and which.
type Opening struct {
	Time accounting.Instant
	Ref  [16]byte
}

// Openings lists up to limit attempts that come after another, in the order of their opening. It reads only an index.
func Openings(view accounting.View, after Opening, limit int) (list []Opening) {
	span := accounting.Prefix([]byte{tagByTime})
	span.From = append(append(binary.BigEndian.AppendUint64([]byte{tagByTime}, uint64(max(after.Time, 0))), after.Ref[:]...), 0)
	for k := range view.Scan(span) {
		at, ref := timedRef(k)
		if list = append(list, Opening{at, ref}); len(list) == limit {
			break
		}
	}
	return list
}

// AttemptUsage is the part of an attempt's record that fair share needs.
type AttemptUsage struct {
	Phase     accounting.Phase      `json:"phase"`
	Owners    accounting.Owners     `json:"owners"`
	Opened    accounting.Instant    `json:"opened"`
	Stalled   accounting.Instant    `json:"stalled"`
	Ended     accounting.Instant    `json:"ended"`
	Resources []accounting.Quantity `json:"resources"` // once it has ended
	Size      accounting.Size       `json:"size"`      // zero if the federation had an older release when it was opened
}

// UsageOf reads an attempt that Openings has listed. Of one that was archived since, the phase is empty.
func UsageOf(view accounting.View, ref [16]byte) (usage AttemptUsage, err error) {
	row := view.Get(key(tagAttempt, ref))
	if row == nil {
		return usage, nil
	}
	return usage, accounting.DecodeSome(row, &usage)
}
