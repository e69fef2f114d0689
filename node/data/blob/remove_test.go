package blob

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestStalePartsGiveWayWhenRoomIsNeeded(t *testing.T) {
	options := Options{Dir: t.TempDir(), Space: 20}
	s, err := Open(options)
	require.NoError(t, err)
	hers, his, next := OfUser("ada", "1"), OfUser("bob", "2"), OfUser("ada", "3")
	for _, f := range []File{hers, his, next} {
		_, err := s.Put(f, Piece{Body: strings.NewReader("part"), Limit: 10})
		require.NoError(t, err)
	}
	s, err = Open(options) // parts from before a restart are found too
	require.NoError(t, err)
	parts := func() []int64 { return []int64{s.Received(hers), s.Received(his), s.Received(next)} }
	fresh, stale := time.Now().Add(-time.Hour), time.Now().Add(time.Hour)

	require.NoError(t, s.MakeRoom(next, 6, 10, stale))
	require.ErrorIs(t, s.MakeRoom(next, 10, 10, fresh), ErrTooLarge)
	assert.Equal(t, []int64{4, 4, 4}, parts())
	require.NoError(t, s.MakeRoom(next, 10, 10, stale))
	assert.Equal(t, []int64{0, 4, 4}, parts(), "her own, for her limit")
	require.NoError(t, s.MakeRoom(next, 20, 20, stale))
	assert.Equal(t, []int64{0, 0, 4}, parts(), "everybody's, for the space")
}

func TestASparseFileStaysSparse(t *testing.T) {
	s, err := Open(Options{Dir: t.TempDir(), Space: 1 << 30})
	require.NoError(t, err)
	content := make([]byte, 4<<20)
	sum := fmt.Sprintf("%x", sha256.Sum256(content))
	f := OfUser("ada", sum)
	_, err = s.Put(f, Piece{Body: bytes.NewReader(content), Bytes: 4 << 20, SHA256: sum, Limit: 1 << 30})
	require.NoError(t, err)
	var stat syscall.Stat_t
	require.NoError(t, syscall.Stat(s.wholePath(f, sum), &stat))
	assert.Less(t, stat.Blocks*512, int64(1<<20))
}
