package filestore

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/accounting"
	"starling/accounting/accountingtest"
	"starling/accounting/ledger"
	"starling/api/feature"
	"starling/api/ivoa"
	"starling/federation/fanout"
	"starling/node/audit"
	"starling/node/policy"
	"starling/node/site"
	"starling/node/store"
	"starling/scheduling"
)

// fakeRecord is a log of some version.
type fakeRecord struct {
	site.Record
	version int
	rows    accounting.Tx
}

func (r *fakeRecord) SharedVersion() int { return r.version }

func (r *fakeRecord) View(_ context.Context, read func(accounting.View) error) error {
	return read(r.rows)
}

// granting is a node with files in alice's home, which the node "kth" asks for.
type granting struct {
	*Service
	t      *testing.T
	record *fakeRecord
	mint   store.Mint
}

func newGranting(t *testing.T) *granting {
	g := &granting{newService(t), t, &fakeRecord{version: int(feature.Grants), rows: accountingtest.NewMap()}, store.NewMint("kth", 0)}
	g.node.Record = g.record
	for _, path := range []string{"in/a", "input", "secret", "out/old"} {
		put(t, home(t, g.Service, alice), path, "x")
	}
	return g
}

func inHome(use fanout.Use, path string) fanout.Place {
	return fanout.Place{Location: ivoa.ParseLocation("starling://jodrell/home/" + path), Use: use}
}

func (g *granting) grant(r fanout.GrantRequest, places ...fanout.Place) string {
	r.Owner, r.Places = alice.User, places
	a, err := g.Check(ctx, alice, r)
	require.NoError(g.t, err)
	return a.Grant
}

// job makes a new job of alice's.
func (g *granting) job(grant string) Pass {
	return Pass{accounting.Hold{Session: accounting.SessionID(g.mint.New(g.node.Now()).String()), Node: "kth", Owners: audit.Owners(alice)}, grant}
}

func (g *granting) read(pass Pass, path string) error {
	s, err := g.OpenForPeer(ctx, pass, ivoa.StoreHome, ToRead)
	if err != nil {
		return err
	}
	content, err := s.Read(ctx, path)
	if err != nil {
		return err
	}
	return content.Close()
}

func (g *granting) write(pass Pass, dir string, entries ...string) error {
	s, err := g.OpenForPeer(ctx, pass, ivoa.StoreHome, ToWrite)
	require.NoError(g.t, err)
	return s.Unpack(ctx, Batch{Dir: dir}, archiveWith(g.t, entries...))
}

func TestPromise17APeerReachesOnlyWhatAJobNames(t *testing.T) {
	g := newGranting(t)
	job := g.job(g.grant(fanout.GrantRequest{}, inHome(fanout.Read, "in/"), inHome(fanout.Write, "out/"), inHome(fanout.Write, "new/fit.csv")))
	assert.NoError(t, g.read(job, "in/"))
	assert.NoError(t, g.read(job, "in/a"))
	for _, path := range []string{"", "input", "secret", "out/old", "in/../secret"} {
		assert.ErrorIs(t, g.read(job, path), errNotNamed, path)
	}
	assert.NoError(t, g.write(job, "out", "out/", "out/a/b", "out/up->.."))
	assert.NoError(t, g.write(job, "new", "new/fit.csv"))
	for _, batch := range [][]string{
		{"", "secret"}, {"in", "in/a"}, {"", "output"}, {"elsewhere"}, {"new", "new/other"}, {"new", "new/"},
		{"out/up", "out/up/secret"}, {"out", "out/up/secret"}, {"new", "new/fit.csv->.."},
	} {
		assert.Error(t, g.write(job, batch[0], batch[1:]...), batch)
	}
	assert.Equal(t, "x", get(t, home(t, g.Service, alice), "secret"))
}

func TestPromise17AGrantIsForOneJob(t *testing.T) {
	g := newGranting(t)
	signed := g.grant(fanout.GrantRequest{}, inHome(fanout.Read, "input"))
	job := g.job(signed)
	require.NoError(t, g.read(job, "input"))
	for name, edit := range map[string]func(*Pass){
		"another job":   func(p *Pass) { *p = g.job(signed) },
		"another owner": func(p *Pass) { p.Hold.Owners.User.ID = "bob" },
		"another payer": func(p *Pass) { p.Hold.Owners.Proposal.ID = "P-7" },
		"no grant":      func(p *Pass) { p.Grant = "" },
		"no signature":  func(p *Pass) { p.Grant = signed[:strings.LastIndex(signed, ".")+1] },
	} {
		other := job
		edit(&other)
		assert.ErrorIs(t, g.read(other, "input"), fanout.ErrNoGrant, name)
	}
	job.Hold.Node = "cambridge"
	assert.NoError(t, g.read(job, "input"), "it has moved")

	rules, err := policy.New(policy.Config{Serves: policy.Serves{Users: []string{"bob"}}})
	require.NoError(t, err)
	g.node.SetTerms(site.Terms{Policy: rules})
	assert.ErrorContains(t, g.read(job, "input"), "doesn't serve you", "she is judged at each use")
}

func TestPromise17AnArraysGrantIsForItsRunsUntilItEnds(t *testing.T) {
	g := newGranting(t)
	place := inHome(fanout.Write, "out/run-")
	place.Prefix = true
	array := g.mint.New(g.node.Now())
	signed := g.grant(fanout.GrantRequest{Job: array, Runs: true}, place, inHome(fanout.Read, "in/"))
	for _, dir := range []string{"out/run-1", "out/run-2"} {
		assert.NoError(t, g.write(g.job(signed), dir, dir+"/fit"))
	}
	assert.ErrorIs(t, g.write(g.job(signed), "out", "out/old"), errNotNamed)
	stranger := g.job(signed)
	stranger.Hold.Node = "cambridge"
	assert.ErrorIs(t, g.read(stranger, "in/a"), fanout.ErrNoGrant)

	kept := accounting.Custody{Session: accounting.SessionID(array.String()), Node: "kth", Owners: audit.Owners(alice), Array: true, Period: "2026B", State: []byte("{}")}
	for _, c := range []accounting.Command{
		accounting.KeepSession{Custody: kept, Time: 1},
		accounting.EndSession{Session: kept.Session, Node: "kth", Phase: "COMPLETED", Time: 2},
	} {
		_, err := ledger.Apply(g.record.rows, c)
		require.NoError(t, err)
	}
	assert.ErrorIs(t, g.read(g.job(signed), "in/a"), fanout.ErrNoGrant, "the array has ended")
}

func TestPromise13OnlyJobsFromBeforeFinaliseNeedNoGrant(t *testing.T) {
	g := newGranting(t)
	now, old := g.node.Now(), g.job("")
	old.Hold.Session = accounting.SessionID(store.NewMint("kth", 0).New(now.Add(-scheduling.Minute)).String())
	assert.ErrorIs(t, g.read(old, "input"), fanout.ErrNoGrant, "this federation has never had an older node")
	for _, g.record.version = range []int{int(feature.Grants) - 1, int(feature.Grants)} {
		_, err := g.noteVersion()
		require.NoError(t, err)
		assert.NoError(t, g.read(old, "input"))
	}
	assert.ErrorIs(t, g.read(g.job(""), "input"), fanout.ErrNoGrant)
}

func TestAGrantForAThousandPlacesFitsIntoAHeader(t *testing.T) {
	var places []fanout.Place
	for i := range 1000 {
		places = append(places, inHome(fanout.Read, fmt.Sprintf("%0200d", i)))
	}
	signed := newGranting(t).grant(fanout.GrantRequest{}, places...)
	assert.Less(t, len(signed), fanout.MaxGrantBytes)
	assert.True(t, Covers(signed, places))
}
