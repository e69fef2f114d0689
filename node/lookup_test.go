package node

import (
	"context"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/federation/backoff"
	"starling/node/data/catalogue"
	"starling/node/problem"
	"starling/node/site"
)

// busy is a table that takes 29 s, as a real Rucio did.
type busy struct{ table }

func (b busy) Find(ctx context.Context, d ivoa.DataResource, as catalogue.Tokens) ([]ivoa.FoundFile, error) {
	if !backoff.Sleep(ctx, 29*time.Second) {
		return nil, ctx.Err()
	}
	return b.table.Find(ctx, d, as)
}

func TestTheRunsOfAnArrayWaitForALookUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		known := busy{table{"obs1": {{Size: 5, Copies: []ivoa.FoundCopy{copyAt("", "https://storm.sp.example/2")}}}}}
		finder := catalogue.NewFinder(catalogue.Options{Catalogues: []catalogue.Named{{Name: "ska", Catalogue: known}}, Patience: 2 * time.Second})
		defer finder.Close()
		w := newWorld(t, func(o *site.Options) { o.Catalogues = finder })
		_, err := w.direct(alice, request(1, inRucio("obs1"), array("1-2%1")), "")
		require.True(t, problem.Is(err, problem.CodePending), "%v", err)
		time.Sleep(30 * time.Second)
		s := w.submitted(alice, request(1, inRucio("obs1"), array("1-2%1")))
		time.Sleep(40 * time.Second) // the answer is no longer fresh
		done := 0
		for range 12 {
			w.lendTokens(testKinds) // so that the executor stays alive
			done += len(w.work(func(string) despatch.Outcome { return despatch.Completed }))
		}
		assert.Equal(t, 2, done)
		assert.False(t, slices.ContainsFunc(w.session(s).Meta.Messages, func(m ivoa.Message) bool { return strings.Contains(m.Text, "no run can start") }))
	})
}

func TestARequestWhoseListsDoNotFitInMemoryIsANo(t *testing.T) {
	// The strings are shared, so that the test needs no such memory.
	large := slices.Repeat([]ivoa.FoundFile{{Name: "a", Size: 5, Copies: []ivoa.FoundCopy{copyAt(strings.Repeat("x", 1<<20), "")}}}, 300)
	finder := catalogue.NewFinder(catalogue.Options{Catalogues: []catalogue.Named{{Name: "ska", Catalogue: table{"obs1": large}}}, Patience: time.Minute})
	defer finder.Close()
	w := newWorld(t, func(o *site.Options) { o.Catalogues = finder })
	set := w.ask(alice, request(1, inRucio("obs1")))
	assert.Equal(t, ivoa.No, set.Result)
	assert.True(t, slices.ContainsFunc(set.Meta.Messages, func(m ivoa.Message) bool { return strings.Contains(m.Text, "too many files") }))
}
