package statedb

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.etcd.io/bbolt"

	"starling/accounting"
	"starling/consensus/consensustest"
	"starling/consensus/entries"
)

func formatOf(t *testing.T, f *File) (found string) {
	require.NoError(t, f.View(func(tx *bbolt.Tx) error { found = string(tx.Bucket(MetaBucket).Get(formatKey)); return nil }))
	return found
}

// The releases up to version 6 of the commands open the formats 1 and 2.
func TestFinalisingRaisesTheFormat(t *testing.T) {
	f := openState(t, consensustest.Dir(t))
	defer f.Close()
	finalise := func(n entries.Sequence, version int) {
		command, err := accounting.Encode(accounting.FinaliseUpgrade{Node: "a", Time: consensustest.Noon, Version: version})
		require.NoError(t, err)
		_, err = f.Apply("store", []entries.Record{{Sequence: n, Command: command}})
		require.NoError(t, err)
	}
	finalise(1, 6)
	assert.Equal(t, "1", formatOf(t, f))
	finalise(2, 7)
	assert.Equal(t, "3", formatOf(t, f))
	finalise(3, 8)
	assert.Equal(t, "4", formatOf(t, f))
	finalise(4, 9)
	assert.Equal(t, "5", formatOf(t, f))
	finalise(5, accounting.Version)
	assert.Equal(t, "6", formatOf(t, f))
	require.NoError(t, f.Pack(t.Context()))
	assert.Equal(t, "6", formatOf(t, f))
}

func TestANewFederationHasTheNewestFormat(t *testing.T) {
	f := openState(t, consensustest.Dir(t))
	defer f.Close()
	require.NoError(t, f.Update(UseNewestVersion))
	assert.Equal(t, "6", formatOf(t, f))
}

// A node that goes back after a finalised upgrade must not misread what the newer program has stored.
func TestPromise13TheStateOfALaterReleaseIsRefused(t *testing.T) {
	dir := consensustest.Dir(t)
	f := openState(t, dir)
	require.NoError(t, f.Update(func(c *Change) error { return c.Rows(MetaBucket).Put(formatKey, []byte{finalFormat[0] + 1}) }))
	require.NoError(t, f.Close())
	_, err := OpenState(Options{Dir: dir, NoSync: true})
	assert.ErrorContains(t, err, "install the newer program again")
}
