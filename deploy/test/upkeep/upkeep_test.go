// Package upkeep holds no code, only a test of what operators do to a federation while it is
// used, as docs/operate says: they upgrade it node by node, exchange keys and
// certificates, and put back what a backup has. It also moves files between releases, and against every mishap.
package upkeep

import (
	"encoding/json"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/deploy/test/faults/check"
	"starling/deploy/test/faults/load"
	"starling/deploy/test/launch"
)

// patience bounds whatever the test waits for, and longest all of it, where that hangs: the
// machine may have other work.
const (
	patience = 5 * time.Minute
	longest  = 15 * time.Minute
)

// A federation is upgraded from the last release, and its keys are replaced, all under load.
func TestPromise13AFederationIsLookedAfterWhileItIsUsed(t *testing.T) {
	t.Parallel()
	f := begin(t)
	f.startLoad(t)
	for _, task := range []struct {
		name string
		do   func(t *testing.T)
	}{
		{"it is upgraded node by node", f.upgrade},
		{"it is given another CA", f.exchangeCA},
		{"it is given another gossip key", f.exchangeGossipKey},
		{"a stolen key is revoked", f.revoke},
	} {
		if !t.Run(task.name, task.do) {
			t.FailNow()
		}
	}
	f.checkLoad(t)
	t.Run("a backup is put back", f.restore)
}

func (f *federation) startLoad(t *testing.T) {
	var err error
	f.load, err = load.Start(f.ctx, load.Options{Sites: f.sites, Seed: 1, Rate: 15, Pace: 400 * time.Millisecond})
	require.NoError(t, err)
}

// checkLoad stops the users, and checks that the promises to them were kept.
func (f *federation) checkLoad(t *testing.T) {
	l := f.load
	f.load = nil
	record, err := l.Stop(f.ctx)
	require.NoError(t, err)
	found, err := check.Promises(f.ctx, f.sites, record)
	require.NoError(t, err)
	assert.Empty(t, found.Broken)
	t.Log(l.Figures())
}

// upgrade has one node after the other run the new program; one goes back when all have, before that is finalised.
func (f *federation) upgrade(t *testing.T) {
	a, b, c := f.Nodes[0], f.Nodes[1], f.Nodes[2]
	for _, step := range []struct {
		node    *launch.Member
		program string
	}{{a, f.program}, {b, f.program}, {c, f.program}, {a, f.released}, {a, f.program}} {
		require.NoError(t, step.node.Stop(patience))
		step.node.Program = step.program
		require.NoError(t, step.node.Start())
		f.together(t)
	}
	f.eventually(t, "b to know that all are upgraded", func() bool {
		return !strings.Contains(f.starling(t, f.program, 1, "nodes", "-o", "json"), "olderNodes")
	})
	f.starling(t, f.program, 1, "nodes", "finalise")
	assert.NotContains(t, f.starling(t, f.program, 1, "nodes", "-o", "json"), `"upgrade"`)
	require.NoError(t, f.load.GoesOn(f.ctx))
	f.starling(t, f.released, 0, "sessions") // the released command line goes on working
}

// give puts files in place of a node's, each as a whole, and waits until they are in use.
func (f *federation) give(t *testing.T, m *launch.Member, files map[string]string) {
	t.Helper()
	for name, from := range files {
		to := f.path(m.Name + ".etc/" + name)
		run(t, "install", "-m", "600", from, to+".new")
		require.NoError(t, os.Rename(to+".new", to))
	}
	used := func() int { return strings.Count(m.Said(), "files were read again, and are in use") }
	before := used()
	require.NoError(t, syscall.Kill(m.Pid(), syscall.SIGHUP))
	const sources = 3 // for clients, other nodes and gossip
	f.eventually(t, m.Name+" to read its files again", func() bool { return used() >= before+sources })
}

// exchangeCA: all believe both, have certificates of the new one, and forget the old one.
func (f *federation) exchangeCA(t *testing.T) {
	f.keygen(t, "ca", "--out", f.path("new"))
	run(t, "sh", "-c", "cat "+f.path("ca/ca.pem")+" "+f.path("new/ca.pem")+" > "+f.path("both.pem"))
	for _, m := range f.Nodes {
		f.give(t, m, map[string]string{"ca.pem": f.path("both.pem")})
	}
	for _, m := range f.Nodes {
		f.certify(t, m, "new")
	}
	for _, m := range f.Nodes {
		f.give(t, m, map[string]string{"ca.pem": f.path("new/ca.pem")})
	}
	f.together(t)
}

// certify gives a node a new key and a certificate of a CA.
func (f *federation) certify(t *testing.T, m *launch.Member, ca string) {
	t.Helper()
	made := t.TempDir()
	f.keygen(t, "node", m.Name, "--ca", f.path(ca), "--out", made)
	f.give(t, m, map[string]string{m.Name + ".pem": made + "/" + m.Name + ".pem", m.Name + ".key": made + "/" + m.Name + ".key"})
}

// exchangeGossipKey: all can read the new one, all write with it, and forget the old one.
func (f *federation) exchangeGossipKey(t *testing.T) {
	f.keygen(t, "gossip", "--out", f.path("new.keys"))
	old, fresh := f.path("gossip.keys"), f.path("new.keys")
	was := f.members(t, 0)["a"].GossipKeys[0]
	for _, step := range []struct {
		files string
		taken func(keys []string) bool
	}{
		{old + " " + fresh, func(keys []string) bool { return len(keys) == 2 && keys[0] == was }},
		{fresh + " " + old, func(keys []string) bool { return len(keys) == 2 && keys[1] == was }},
		{fresh, func(keys []string) bool { return len(keys) == 1 && keys[0] != was }},
	} {
		run(t, "sh", "-c", "cat "+step.files+" > "+f.path("step.keys"))
		for _, m := range f.Nodes {
			f.give(t, m, map[string]string{"gossip.keys": f.path("step.keys")})
		}
		f.eventually(t, "all to say that they have taken the step", func() bool {
			taken := 0
			for _, m := range f.members(t, 0) {
				if step.taken(m.GossipKeys) {
					taken++
				}
			}
			return taken == len(f.Nodes)
		})
	}
	f.together(t)
	assert.Contains(t, f.starling(t, f.program, 0, "nodes", "keys"), "3 of 3 living nodes have it, 3 encrypt with it")
}

// revoke has all refuse a node until it has another certificate.
func (f *federation) revoke(t *testing.T) {
	c := f.Nodes[2]
	f.starling(t, f.program, 0, "nodes", "revoke", "c", "--reason", "the machine was stolen")
	f.eventually(t, "c to be out", func() bool { return f.members(t, 0)["c"].State == "revoked" })
	require.NoError(t, f.load.GoesOn(f.ctx))
	f.certify(t, c, "new")
	f.together(t)
	assert.Contains(t, f.starling(t, f.program, 0, "nodes", "revoked"), "the machine was stolen")
}

// restore puts back what a backup of c has, without its part of the log, which would have
// forgotten votes. Later jobs have lost their results, and the record answers for them.
func (f *federation) restore(t *testing.T) {
	c := f.Nodes[2]
	f.lendExecutor(t)
	kept := f.work(t)
	run(t, f.program, "backup", "--data", c.Data, f.path("backup"))
	forgotten, server := f.work(t), f.members(t, 0)["c"].Server
	f.recorded(t, forgotten) // or only c would know how it ended

	c.Kill()
	require.NoError(t, os.RemoveAll(c.Data))
	run(t, f.program, "restore", "--data", c.Data, f.path("backup"))
	require.NoError(t, c.Start())
	f.together(t)
	assert.NotEqual(t, server, f.members(t, 0)["c"].Server, "it votes as another server, which has forgotten nothing")
	sessions := f.starling(t, f.program, 2, "sessions", "--here", "--all-pages", "-o", "json")
	assert.Contains(t, sessions, kept)
	const lost = "urn:starling:message:results-lost"
	assert.NotContains(t, f.starling(t, f.program, 2, "sessions", kept, "-o", "json"), lost)
	fromRecord := f.starling(t, f.program, 2, "sessions", forgotten, "-o", "json")
	assert.Contains(t, fromRecord, `"phase": "COMPLETED"`)
	assert.Contains(t, fromRecord, lost)
	f.recorded(t, kept, forgotten, f.work(t))
}

// recorded waits until all nodes have sessions on record as completed, each once.
func (f *federation) recorded(t *testing.T, sessions ...string) {
	t.Helper()
	for at, m := range f.Nodes {
		for _, id := range sessions {
			f.eventually(t, m.Name+" to have session "+id+" on record", func() bool {
				attempts := strings.TrimSpace(f.starling(t, f.program, at, "history", "--session", id, "-o", "jsonl"))
				return strings.Count(attempts, "\n") == 0 && strings.Contains(attempts, "COMPLETED")
			})
		}
	}
}

// lendExecutor has an executor of the released program work for c.
func (f *federation) lendExecutor(t *testing.T) {
	token, err := f.sites[2].Token(load.Executor)
	require.NoError(t, err)
	executor := &launch.Process{
		Program: f.released, Log: f.path("executor.log"), Env: []string{"STARLING_TOKEN=" + token, "STARLING_CA=" + f.Nodes[2].Trust},
		Arguments: []string{"executor", "--backend", "simulator", "--node", f.sites[2].URL, "--data", f.path("executor"), "--capacity", "cores=4,memory=4,storage=4"},
	}
	require.NoError(t, executor.Start())
	t.Cleanup(executor.Kill)
	f.eventually(t, "the executor to be registered", func() bool {
		return strings.Contains(f.starling(t, f.program, 2, "executors"), "simulator")
	})
}

// work has c run something that is simulated, and returns the session's UUID.
func (f *federation) work(t *testing.T) (id string) {
	t.Helper()
	var session struct{ Meta struct{ UUID string } }
	said := f.starling(t, f.released, 2, "run", "--image", "example.org/nothing:1", "-o", "json", "--", "0.1", "0")
	require.NoError(t, json.Unmarshal([]byte(said), &session), said)
	return session.Meta.UUID
}
