package check

import (
	"slices"

	"starling/deploy/test/faults/load"
)

// allocated: strong writes and reads have one order (5). What a proposal of the load has only
// grows, one at a time. So that holds exactly if each read shows at least what had been
// acknowledged, or shown, before it was asked for, and at most what had been asked for when
// it was answered.
func allocated(e *evidence, r *Report) {
	owners := map[string]bool{}
	for _, o := range e.record.Ops {
		if o.Kind == load.ReadAllocated {
			owners[o.Object] = true
		}
	}
	for owner := range owners {
		allocatedTo(owner, e, r)
	}
}

func allocatedTo(owner string, e *evidence, r *Report) {
	var writes, reads []*load.Op
	for _, o := range e.record.Ops {
		switch {
		case o.Kind == load.Allocate && o.Object == owner && o.Outcome != load.Refused:
			writes = append(writes, o)
		case o.Kind == load.ReadAllocated && o.Object == owner && o.Outcome == load.Acknowledged:
			reads = append(reads, o)
		}
	}
	for _, b := range e.sites[0].budgets { // what it has now
		if b.Owner == owner {
			now, _ := b.Allocated.Int64()
			reads = append(reads, &load.Op{Site: e.sites[0].site, Amount: int(now), Call: e.record.Length, Return: e.record.Length})
		}
	}
	r.Looked["strong writes"] += len(writes)
	r.Looked["strong reads"] += len(reads)
	for _, read := range reads {
		least, most := 0, 0
		for _, w := range writes {
			if w.Outcome == load.Acknowledged && w.Return < read.Call {
				least++
			}
			if w.Call < read.Return {
				most++
			}
		}
		for _, other := range reads {
			if other.Return < read.Call {
				least = max(least, other.Amount)
			}
		}
		if read.Amount < least || read.Amount > most {
			r.broken(5, "a strong read at %s shows %d after %s, where it must be %d to %d", read.Site, read.Amount, read.Call, least, most)
		}
	}
}

// histories: a strong read shows all attempts that one before it has shown, and those that had
// ended as they were (5).
func histories(e *evidence, r *Report) {
	bySession := map[string][]*load.Op{}
	for _, o := range e.record.Ops {
		if o.Kind == load.ReadHistory && o.Outcome == load.Acknowledged {
			bySession[o.Object] = append(bySession[o.Object], o)
		}
	}
	open := []string{"DESPATCHED", "RUNNING", "STALLED"}
	for id, reads := range bySession {
		r.Looked["strong reads of histories"] += len(reads)
		for _, before := range reads {
			for _, o := range reads {
				if o.Call < before.Return {
					continue
				}
				for ref, phase := range before.Attempts {
					if now := o.Attempts[ref]; now == "" || now != phase && !slices.Contains(open, phase) {
						r.broken(5, "session %s: attempt %s was %s by a strong read at %s, and then %q at %s", id, ref, phase, before.Site, now, o.Site)
					}
				}
			}
		}
	}
}

// minorities: a site without a majority has acknowledged nothing that needs one (5).
func minorities(e *evidence, r *Report) {
	for _, cut := range e.cuts {
		for _, o := range e.record.Ops {
			if o.Site == cut.Site && o.Call > cut.From && o.Return < cut.To && o.Outcome == load.Acknowledged &&
				slices.Contains([]load.Kind{load.Allocate, load.ReadAllocated, load.ReadHistory}, o.Kind) {
				r.broken(5, "%s was cut off, and acknowledged to %s %s", o.Site, o.Kind, o.Object)
			}
		}
	}
}
