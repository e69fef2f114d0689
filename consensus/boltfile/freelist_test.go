package boltfile

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
	"go.etcd.io/bbolt"
	"pgregory.net/rapid"

	"starling/consensus/consensustest"
)

// tearing is a file whose power fails in the middle of a write.
type tearing struct {
	*os.File
	writes int // that succeed
}

var errTorn = errors.New("the power has failed")

func (f *tearing) WriteAt(data []byte, at int64) (int, error) {
	if f.writes--; f.writes >= 0 {
		return f.File.WriteAt(data, at)
	}
	n, _ := f.File.WriteAt(data[:len(data)*3/4], at)
	return n, errTorn
}

// With a list that we have added, or begun to add, bbolt finds the same rows, and every page either used or free.
func TestBboltAcceptsOurListOfFreePages(t *testing.T) {
	dir, files := consensustest.Dir(t), 0
	rapid.Check(t, func(t *rapid.T) {
		files++
		path := filepath.Join(dir, fmt.Sprint(files))
		defer os.Remove(path)
		db := open(t, path, 1<<10)
		db.NoFreelistSync = true
		for range rapid.IntRange(1, 8).Draw(t, "transactions") {
			require.NoError(t, db.Update(func(tx *bbolt.Tx) error { return change(t, tx) }))
		}
		want := byBbolt(t, db)
		require.NoError(t, db.Close())

		survey, err := ReadWhole(path, func(Row) {})
		require.NoError(t, err)
		file, err := os.OpenFile(path, os.O_RDWR, 0)
		require.NoError(t, err)
		defer file.Close()
		if rapid.Bool().Draw(t, "torn") {
			require.ErrorIs(t, survey.appendList(&tearing{file, rapid.IntRange(0, 2).Draw(t, "writes")}), errTorn)
		} else {
			written := WrittenAt(path)
			require.NoError(t, survey.StoreFreePages(path))
			require.Equal(t, written, WrittenAt(path))
			h, err := readHead(file)
			require.NoError(t, err)
			require.NotEqual(t, noList, h.free)
		}
		require.Equal(t, want, byRead(t, path))

		db, err = bbolt.Open(path, 0o600, &bbolt.Options{NoSync: true, NoFreelistSync: true})
		require.NoError(t, err)
		defer db.Close()
		require.Equal(t, want, byBbolt(t, db))
		require.NoError(t, db.Update(func(tx *bbolt.Tx) error { return change(t, tx) }))
		require.NoError(t, db.View(func(tx *bbolt.Tx) (all error) {
			for err := range tx.Check() {
				all = errors.Join(all, err)
			}
			return all
		}))
		require.NoError(t, db.Close())
		require.ErrorContains(t, survey.StoreFreePages(path), "has changed")
	})
}
