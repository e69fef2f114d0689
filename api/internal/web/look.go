package web

import (
	"math"
	"strconv"

	"starling/node/record"
)

// The headers of every answer from the record.
const (
	appliedHeader = "Starling-Applied" // the log's last entry that was read
	ageHeader     = "Starling-Age"     // for how many seconds the copy may have been behind
	pendingHeader = "Starling-Pending" // records that were read and are not in the log
)

// Consistency is the parameter by which a client says how the record is to be
// read: "local", which is for those who don't say, or "strong".
const Consistency = "consistency"

// Look is how the record is to be read.
func (q *Query) Look() *record.Look {
	switch q.Text(Consistency) {
	case "", "local":
		return new(record.Look)
	case "strong":
		return &record.Look{Strong: true}
	}
	q.Wrong(Consistency, "want local (this node's own copy) or strong (all that any node has recorded)")
	return nil
}

// TellLook says what an answer was read from.
func (v *Context) TellLook(read *record.Look) {
	h := v.Header()
	h.Set(appliedHeader, strconv.FormatUint(read.Applied, 10))
	h.Set(ageHeader, strconv.Itoa(int(math.Ceil(read.Age.Seconds()))))
	pending := strconv.Itoa(read.Pending)
	if read.Omitted > 0 {
		pending += "; omitted=" + strconv.Itoa(read.Omitted)
	}
	h.Set(pendingHeader, pending)
}
