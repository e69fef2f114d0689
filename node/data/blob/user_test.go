package blob

import (
	"io"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/federation/identity"
)

func TestWhatAUserSentGoesWhenNobodyWantsIt(t *testing.T) {
	dir := t.TempDir()
	s := open(t, dir)
	send := func(user, text string, to int) File {
		f := OfUser(user, sum(text))
		_, err := s.Put(f, piece(text, 0, to))
		require.NoError(t, err)
		return f
	}
	old, kept, half, hers := send("alice", "old", 3), send("alice", "kept", 4), send("alice", "half", 2), send("bob", "old", 3)
	later := time.Now().Add(time.Hour)
	require.NoError(t, s.Expire(time.Now().Add(-time.Hour), func(identity.UUID, string) bool { return false }))
	assert.EqualValues(t, 12, s.Used(), "nothing is old")
	require.NoError(t, s.Expire(later, func(owner identity.UUID, sha string) bool {
		return owner == Owner("bob") || sha == sum("kept")
	}))
	assert.EqualValues(t, 7, s.Used())
	for f, there := range map[File]bool{old: false, kept: true, half: false, hers: true} {
		_, found := s.Touch(f, f.Name)
		assert.Equal(t, there, found)
	}
	used, err := s.UsedBy(Owner("alice"))
	require.NoError(t, err)
	assert.EqualValues(t, 4, used)
	assert.EqualValues(t, 7, open(t, dir).Used(), "as it is counted after a restart")
}

// Who goes on with a file that she began to send long ago isn't left without its beginning.
func TestAFileThatIsBeingSentStays(t *testing.T) {
	s := open(t, t.TempDir())
	f := OfUser("alice", sum("0123456789"))
	_, err := s.Put(f, piece("0123456789", 0, 4))
	require.NoError(t, err)
	body, feed := io.Pipe()
	done := make(chan error, 1)
	go func() {
		p := piece("0123456789", 4, 10)
		p.Body = body
		_, err := s.Put(f, p)
		done <- err
	}()
	_, err = feed.Write([]byte("45")) // it is writing when this returns
	require.NoError(t, err)
	require.NoError(t, s.Expire(time.Now().Add(time.Hour), func(identity.UUID, string) bool { return false }))
	_, err = feed.Write([]byte("6789"))
	require.NoError(t, err)
	require.NoError(t, feed.Close())
	require.NoError(t, <-done)
	assert.Equal(t, "0123456789", read(t, s, f, f.Name))
	assert.EqualValues(t, 10, s.Used())
}
