// Package cost answers what a job has cost. The node and the command line both use it, so they give the same figure.
package cost

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"starling/accounting"
	"starling/api/ivoa"
	"starling/federation/text"
)

// Cost is what was charged for all attempts of a job, with its runs or steps.
type Cost struct {
	Answer  string  `json:"answer"`
	Charged []Money `json:"charged"`
	// Final is false before the job's end, and while runs, steps or their charges are missing.
	Final bool `json:"final"`
	// Total has the sums of the attempts' charges, estimates and resources.
	Total accounting.HistoryEntry `json:"-"`
}

// Money is a decimal amount of a currency.
type Money struct {
	Amount string `json:"amount"`
	Unit   string `json:"unit"`
}

// Facts are what a reader has found of a job.
type Facts struct {
	Job *ivoa.Session
	// Parts are its runs or steps, also the runs that a rerun has kept.
	Parts []*ivoa.Session
	// Attempts may include those of other jobs.
	Attempts []accounting.HistoryEntry
	// LacksSite says that a site hasn't listed its parts, and LacksHistory that attempts couldn't be read.
	LacksSite, LacksHistory bool
}

// Of adds a job's charges up. A rerun includes the runs that it has kept, as its results do.
func Of(f Facts) Cost {
	c := Cost{Final: !f.LacksHistory && hasEnded(f.Job) && f.hasAllParts()}
	attempts := map[string][]accounting.HistoryEntry{}
	for _, a := range f.Attempts {
		attempts[string(a.Session)] = append(attempts[string(a.Session)], a)
	}
	c.add(f.Job, attempts[f.Job.UUID()])
	var kept Cost
	for _, part := range f.Parts {
		c.add(part, attempts[part.UUID()])
		if part.PartOf != "" && part.PartOf != f.Job.UUID() {
			kept.add(part, attempts[part.UUID()])
		}
	}
	c.Charged = moneyOf(c.Total.Charges)
	c.Answer = c.sentence(f.Job)
	if earlier := sumText(moneyOf(kept.Total.Charges)); earlier != "" {
		c.Answer += " That includes " + earlier + " for the runs that were kept from an earlier array, and charged then."
	}
	return c
}

// Stated is Of for a reader who has only the job's parts of its proposal's statements.
func Stated(job *ivoa.Session, parts []accounting.SessionStatement) (attempts int, charged []Money, isFinal bool) {
	var sum []accounting.Quantity
	isFinal = hasEnded(job)
	for _, part := range parts {
		attempts += part.Attempts
		isFinal = isFinal && (part.Attempts == 0 || part.Ended != 0)
		for _, line := range part.Lines {
			isFinal = isFinal && cmp.Or(line.Held, "0") == "0"
			if line.Charged == "" {
				continue
			}
			q, err := accounting.NewQuantity(line.Resource, string(line.Charged), line.Unit)
			sum, isFinal = plus(sum, []accounting.Quantity{q}), isFinal && err == nil
		}
	}
	return attempts, moneyOf(sum), isFinal && (attempts > 0 || job.Started.IsZero())
}

func (f Facts) hasAllParts() bool {
	array := f.Job.Array
	switch {
	case array == nil:
		return !f.LacksSite
	case f.LacksSite:
		return len(f.Parts) >= int(array.Runs)
	}
	return len(f.Parts) >= int(array.Completed) // a site may have forgotten some
}

func moneyOf(charges []accounting.Quantity) []Money {
	list := []Money{}
	for _, q := range charges {
		if q.Name == accounting.Monetary {
			list = append(list, Money{string(q.Amount.Format(q.Unit)), string(q.Unit)})
		}
	}
	slices.SortFunc(list, func(a, b Money) int { return strings.Compare(a.Unit, b.Unit) })
	return list
}

func hasEnded(s *ivoa.Session) bool {
	return s.Phase == ivoa.SessionCompleted || s.Phase == ivoa.SessionFailed || s.Phase == ivoa.SessionCancelled
}

func (c *Cost) add(s *ivoa.Session, attempts []accounting.HistoryEntry) {
	hasRun := s.Array == nil && (!s.Started.IsZero() || s.Phase == ivoa.SessionCompleted)
	// Closing a period can archive the first attempts of a job that still runs.
	hasFirst := slices.ContainsFunc(attempts, func(a accounting.HistoryEntry) bool { return a.Attempt <= 1 })
	if !hasFirst && (hasRun || len(attempts) > 0) {
		c.Final = false
	}
	for _, a := range attempts {
		if a.Ended.IsZero() && a.Stalled.IsZero() {
			c.Final = false
		}
		c.Total.Charges = plus(c.Total.Charges, a.Billed())
		c.Total.Estimate = plus(c.Total.Estimate, a.Estimate)
		used := a.Resources
		if a.Corrected != nil {
			used = a.Corrected.Resources
		}
		c.Total.Resources = plus(c.Total.Resources, used)
	}
}

// plus adds quantities of the same kind.
func plus(sum, more []accounting.Quantity) []accounting.Quantity {
	for _, q := range more {
		i := slices.IndexFunc(sum, func(s accounting.Quantity) bool { return s.Name == q.Name && s.Unit == q.Unit })
		if i < 0 {
			sum = append(sum, q)
			continue
		}
		sum[i].Amount += q.Amount
	}
	return sum
}

func sumText(list []Money) string {
	var amounts []string
	for _, m := range list {
		value, _ := strconv.ParseFloat(m.Amount, 64) // moneyOf has written it
		if value != 0 {
			amounts = append(amounts, text.Amount(value)+" "+m.Unit)
		}
	}
	return strings.Join(amounts, " and ")
}

func (c *Cost) sentence(job *ivoa.Session) string {
	sum := cmp.Or(sumText(c.Charged), "nothing")
	switch {
	case c.Final:
		return fmt.Sprintf("The job cost %s.", sum)
	case hasEnded(job):
		return fmt.Sprintf("The job has cost %s so far, but some charges can't be read at present. Ask again later, or see `starling statement`. "+
			"The charges of a closed period are listed only in its archive.", sum)
	}
	return fmt.Sprintf("The job has cost %s so far. Each run is charged when it ends.", sum)
}
