package program

import (
	"net/http"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// Promises 3 and 5: a node whose part of the record is damaged says so and ends, and
// serves none of it; what it says to do brings it back. When later two of three nodes are
// lost for good, docs/operate/backup.md's "When a majority is lost", followed to the letter, saves
// all that the third has.
func TestPromises3And5ADamagedRecordAndALostMajority(t *testing.T) {
	t.Parallel()
	f := federate(t, 3)
	f.allVote()
	a, b, c := f.nodes[0], f.nodes[1], f.nodes[2]
	sessions := []string{a.runs(), c.runs()}
	f.agree(sessions...)
	printed := "/sessions/" + sessions[1] + "/stdout"
	eventually(t, "b to read what c has run", func() bool { return string(b.do("GET", printed, nil).Body) == "here\n" })
	assert.Equal(t, 404, b.do("GET", printed, nil, as(b.token("bob"))).Status, "promise 8")

	require.Equal(t, 0, c.Stop())
	overwritePages(t, filepath.Join(c.Data, "state.db"))
	c.forgetLog()
	c.launch()
	served := c.servesUntilItEnds()
	said := c.Said()
	c.forgetLog() // it may tell where bbolt has panicked
	assert.Zero(t, served, "answers with the record")
	assert.Positive(t, c.Status())
	for _, word := range []string{"corrupt", "state.db", "starling debug recover --rejoin"} {
		assert.Contains(t, said, word)
	}
	out := command(t, nil, "", "debug", "recover", "--rejoin", "--yes", "--data", c.Data)
	require.Equal(t, 0, out.status, out.err)
	c.Start()
	sessions = append(sessions, c.runs())
	f.agree(sessions...)

	for _, n := range f.nodes[:2] {
		n.Kill()
		require.NoError(t, os.RemoveAll(n.Data))
	}
	sessions = append(sessions, c.runs())
	require.Equal(t, 0, c.Stop())
	out = command(t, nil, "", "debug", "recover", "--data", c.Data)
	require.Equal(t, 0, out.status, out.err)
	assert.Regexp(t, `log ends +in term \d+ at entry \d+`, out.out)
	out = command(t, nil, "", "debug", "recover", "--yes", "--data", c.Data)
	require.Equal(t, 0, out.status, out.err)
	c.Start()
	// New machines take the places, and names, of those that are gone.
	for _, n := range f.nodes[:2] {
		n.Arguments = append(n.Arguments, "--bootstrap=false", "--join", f.Nodes[2].Gossip)
		n.Start()
	}
	sessions = append(sessions, a.runs())
	f.agree(sessions...)
	f.allVote()
}

// runs has a session run at a node.
func (n *Node) runs() string {
	n.t.Helper()
	id := n.accept(work{command: sh("echo here")})
	n.await(id, "COMPLETED")
	return id
}

// forgetLog empties the log of a node that is down.
func (n *Node) forgetLog() {
	n.t.Helper()
	require.NoError(n.t, os.Truncate(n.Log, 0))
}

// servesUntilItEnds counts the answers with the record that a node gives before it
// ends by itself.
func (n *Node) servesUntilItEnds() (answers int) {
	n.t.Helper()
	eventually(n.t, "the node to end", func() bool {
		if a, err := n.try("GET", "/history", nil); err == nil && a.Status == http.StatusOK {
			answers++
		}
		return !n.Alive()
	})
	return answers
}

// overwritePages writes something else over every page of a bolt file but the
// first two, which say where the others are.
func overwritePages(t *testing.T, path string) {
	t.Helper()
	data, err := os.ReadFile(path)
	require.NoError(t, err)
	size := os.Getpagesize()
	for at := 2 * size; at < len(data); at += size {
		for i := range 64 {
			data[at+i] ^= 0xa5
		}
	}
	require.NoError(t, os.WriteFile(path, data, 0o600))
}
