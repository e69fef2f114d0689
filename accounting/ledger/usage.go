package ledger

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"strconv"

	"starling/accounting"
)

// Usage totals are running sums of what attempts used, by month and site. Reports read nothing else, so
// they stay whole when attempts are deleted.
//
// Older programs keep no totals, and all nodes must hold the same rows. So the totals begin with the first
// command that no older program can apply, which first adds up all attempts before it.

// totalled are the resources that have a total, in the order of usageRow.used.
var totalled = [...]accounting.Resource{accounting.CoreSeconds, accounting.GPUSeconds, accounting.StorageGiBSeconds, accounting.CPUSeconds}

// Indexes into usageRow.used.
const (
	usedCores = iota
	usedGPUs
	usedStorage
	usedCPU
)

// usageKey names a total. Those of sites have no owner, and only those of proposals have cores.
type usageKey struct {
	kind  accounting.OwnerKind
	month accounting.Period
	owner accounting.OwnerID
	site  accounting.NodeName
	cores int64
}

func (k usageKey) bytes() []byte {
	return nameKey(tagUsage, string(k.kind), string(k.month), string(k.owner), string(k.site), strconv.FormatInt(k.cores, 10))
}

func readUsageKey(k []byte) (usageKey, error) {
	names := bytes.Split(k[1:], []byte{nul})
	if len(names) != 6 {
		return usageKey{}, fmt.Errorf("%w: a usage total's key of %d names", accounting.ErrCorrupt, len(names)-1)
	}
	cores, err := strconv.ParseInt(string(names[4]), 10, 64)
	return usageKey{accounting.OwnerKind(names[0]), accounting.Period(names[1]), accounting.OwnerID(names[2]), accounting.NodeName(names[3]), cores}, err
}

type usageRow struct {
	attempts          int64
	firstEnd, lastEnd accounting.Instant
	used              [len(totalled)]accounting.Total
}

const usageRowBytes = 3*8 + len(totalled)*accounting.TotalBytes

func (r usageRow) bytes() []byte {
	b := make([]byte, 0, usageRowBytes)
	for _, n := range []int64{r.attempts, int64(r.firstEnd), int64(r.lastEnd)} {
		b = binary.BigEndian.AppendUint64(b, uint64(n))
	}
	for _, t := range r.used {
		b = t.Append(b)
	}
	return b
}

// readUsageRow reads a row; nil is an empty one.
func readUsageRow(b []byte) (r usageRow, err error) {
	if b == nil {
		return r, nil
	}
	if len(b) != usageRowBytes {
		return r, fmt.Errorf("%w: a usage total of %d bytes", accounting.ErrCorrupt, len(b))
	}
	number := func(i int) int64 { return int64(binary.BigEndian.Uint64(b[8*i:])) }
	r.attempts, r.firstEnd, r.lastEnd = number(0), accounting.Instant(number(1)), accounting.Instant(number(2))
	for i := range r.used {
		r.used[i] = accounting.ReadTotal(b[3*8+i*accounting.TotalBytes:])
	}
	return r, nil
}

// addUsage adds to a total. One without attempts is deleted.
func (s *state) addUsage(key usageKey, more usageRow) error {
	k := key.bytes()
	r, err := readUsageRow(s.get(k))
	if err != nil {
		return err
	}
	if r.attempts == 0 {
		r.firstEnd, r.lastEnd = more.firstEnd, more.lastEnd
	}
	r.attempts, r.firstEnd, r.lastEnd = r.attempts+more.attempts, min(r.firstEnd, more.firstEnd), max(r.lastEnd, more.lastEnd)
	for i := range r.used {
		if r.used[i], err = r.used[i].Plus(more.used[i]); err != nil {
			return err
		}
	}
	if r.attempts == 0 {
		s.delete(k)
		return nil
	}
	s.put(k, r.bytes())
	return nil
}

// countUsage adds what an attempt that has ended used to its totals, or takes it off with the sign -1.
func (s *state) countUsage(h *attemptHead, used []accounting.Quantity, sign accounting.Amount) error {
	if h.Superseded || !s.has([]byte{tagTotalled}) {
		return nil
	}
	row := usageRow{attempts: int64(sign), firstEnd: h.Ended, lastEnd: h.Ended}
	for i, name := range totalled {
		row.used[i] = accounting.TotalOf(sign * amountUsed(used, name))
	}
	month, site := monthOf(h.Ended), h.site()
	for _, key := range []usageKey{
		{kind: accounting.KindNode},
		{kind: accounting.KindProposal, owner: h.Owners.Proposal.ID, cores: max(1, h.cores(used))},
		{kind: accounting.KindUser, owner: h.Owners.User.ID},
	} {
		key.month, key.site = month, site
		if err := s.addUsage(key, row); err != nil {
			return err
		}
	}
	return nil
}

// cores estimates the size of an attempt without a basis, as it did when the attempt was added to its totals.
func (h *attemptHead) cores(used []accounting.Quantity) int64 {
	if h.Basis != nil {
		return h.Basis.Size.Cores
	}
	wall := amountUsed(used, accounting.TotalTime)
	if wall <= 0 {
		return 0
	}
	return int64((uint64(amountUsed(used, accounting.CoreSeconds)) + uint64(wall)/2) / uint64(wall))
}

func monthOf(at accounting.Instant) accounting.Period {
	return accounting.Period(at.String()[:len(accounting.MonthLayout)])
}

// site is where an attempt counts in reports.
func (h *attemptHead) site() accounting.NodeName {
	if accounting.IsBroker(string(h.Executor)) { // it counts towards no node's pledge
		return accounting.NodeName(h.Executor)
	}
	return h.Node
}

// amountUsed is how much of a resource a list has, in its standard unit. The first release recorded any unit.
func amountUsed(used []accounting.Quantity, name accounting.Resource) accounting.Amount {
	return amountIn(used, name, accounting.StandardUnit(name))
}

func amountIn(used []accounting.Quantity, name accounting.Resource, unit accounting.Unit) (sum accounting.Amount) {
	for _, q := range used {
		if q.Name != name {
			continue
		}
		if q, err := accounting.ConvertUnit(q, unit); err == nil {
			if more, err := sum.Add(q.Amount); err == nil {
				sum = more
			}
		}
	}
	return sum
}

// beginTotals adds up all attempts that have ended, unless that was done.
func (s *state) beginTotals() error {
	if s.has([]byte{tagTotalled}) {
		return nil
	}
	s.put([]byte{tagTotalled}, present)
	return s.eachAttempt(func(h *attemptHead) error {
		if !h.Phase.Terminal() {
			return nil
		}
		return s.countUsage(h, h.inForce(), 1)
	})
}

func (s *state) eachAttempt(visit func(*attemptHead) error) error {
	for _, k := range s.keys([]byte{tagAttempt}) {
		var h attemptHead
		if _, err := readRow(s.get(k), &h); err != nil {
			return err
		}
		if err := visit(&h); err != nil {
			return err
		}
	}
	return nil
}
