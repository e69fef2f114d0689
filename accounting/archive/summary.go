package archive

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"hash"
	"io"
	"maps"
	"slices"

	"starling/accounting"
)

// A Total is what one site's attempts in an archive used or were charged of one resource.
type Total struct {
	Site     accounting.NodeName `json:"site"`
	Side     accounting.Side     `json:"side"`
	Resource accounting.Resource `json:"resource"`
	Unit     accounting.Unit     `json:"unit,omitempty"`
	Amount   accounting.Decimal  `json:"amount"`
}

// A summary gathers the seal and the totals of attempts.
type summary struct {
	attempts int64
	hash     hash.Hash
	sums     map[Total]accounting.Total // by all but the amount
}

func newSummary() *summary { return &summary{hash: sha256.New(), sums: map[Total]accounting.Total{}} }

func (s *summary) add(a *accounting.ArchivedAttempt, record string) (err error) {
	s.attempts++
	_, _ = io.WriteString(s.hash, record)
	_, _ = io.WriteString(s.hash, "\n")
	for side, quantities := range map[accounting.Side][]accounting.Quantity{accounting.Used: a.Used(), accounting.Charged: a.Billed()} {
		for _, q := range quantities {
			if q.Amount == 0 {
				continue
			}
			of := Total{Site: a.Node, Side: side, Resource: q.Name, Unit: q.Unit}
			if s.sums[of], err = s.sums[of].Add(q.Amount); err != nil {
				return err
			}
		}
	}
	return nil
}

func (s *summary) seal() accounting.Seal {
	return accounting.Seal{Attempts: s.attempts, SHA256: hex.EncodeToString(s.hash.Sum(nil))}
}

func (s *summary) totals() []Total {
	list := slices.SortedFunc(maps.Keys(s.sums), func(a, b Total) int {
		return cmp.Or(cmp.Compare(a.Site, b.Site), cmp.Compare(a.Side, b.Side), cmp.Compare(a.Resource, b.Resource), cmp.Compare(a.Unit, b.Unit))
	})
	for i, of := range list {
		list[i].Amount = s.sums[of].Format(of.Unit)
	}
	return list
}
