// Package check holds sites to their promises (1 to 10, 16 and 18 in docs/architecture.md) from outside: by the
// record of a load, which has every answer that users and executors were given, and by what
// each site tells now over its API.
//
// Evidence is collected first (collect.go), until the sites have come to rest. What can't be
// true of it is a broken promise: each is a sentence that begins with the promise's number and
// names the object. The checks look at the evidence alone, a file for each kind of it:
// sessions.go, attempts.go, ledger.go, strong.go, chains.go and takeover.go.
package check

import (
	"context"
	"fmt"
	"slices"
	"time"

	"starling/deploy/test/faults/load"
)

// Cut is a time in which a site was without a majority. It may have acknowledged nothing
// then that needs one.
type Cut struct {
	Site     string
	From, To time.Duration // since the load began
}

// Report is what came of the checks.
type Report struct {
	Broken []string
	// Looked is how many objects each check has looked at.
	Looked map[string]int

	kinds map[string]int
}

// Promises checks them all. The load must be over.
func Promises(ctx context.Context, sites []load.Site, record *load.Record, cuts ...Cut) (Report, error) {
	e, err := collect(ctx, sites, record)
	if err != nil {
		return Report{}, err
	}
	e.cuts = cuts
	return e.check(), nil
}

func (e *evidence) check() Report {
	r := &Report{Looked: map[string]int{}, kinds: map[string]int{}}
	for _, check := range []func(*evidence, *Report){
		sameEverywhere, accepted, phases, lapses, alternatives, keys, strangers, refusals,
		attempts, completions, cancelled, pools, files, balances, limits, charges, allocated, histories, minorities, superseded,
		arrays, chainEnds, chainOrder,
	} {
		check(e, r)
	}
	slices.Sort(r.Broken)
	return *r
}

// broken adds a sentence. Of each kind there are but some: one cause breaks a thousand things.
func (r *Report) broken(promise int, format string, values ...any) {
	const most = 10
	if r.kinds[format]++; r.kinds[format] <= most {
		r.Broken = append(r.Broken, fmt.Sprintf("promise %d: "+format, append([]any{promise}, values...)...))
	}
}
