package statedb

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.etcd.io/bbolt"
	"pgregory.net/rapid"

	"starling/accounting"
	"starling/accounting/accountingtest"
	"starling/consensus/consensustest"
	"starling/consensus/entries"
)

func openState(t require.TestingT, dir string) *File {
	f, err := OpenState(Options{Dir: dir, NoSync: true})
	require.NoError(t, err)
	return f
}

func listed(view accounting.View, span accounting.Range) (list []string) {
	for k, v := range view.Scan(span) {
		list = append(list, fmt.Sprintf("%q=%q", k, v))
	}
	return list
}

func recordSum(t require.TestingT, f *File) string {
	sum, err := f.RecordSum()
	require.NoError(t, err)
	require.NotEmpty(t, sum.Sum)
	return sum.Sum
}

// Whenever rows are packed, the record reads as a map does, and has the sum of one that was never packed.
func TestPackingChangesNothingThatIsRead(t *testing.T) {
	root := consensustest.Dir(t)
	// Two families of entries, the attempts, and a kind that is never packed.
	keys := rapid.Custom(func(t *rapid.T) []byte {
		family := rapid.SampledFrom([]string{"eA", "eB", "g", "h"}).Draw(t, "family")
		return fmt.Appendf(nil, "%s%08d", family, rapid.IntRange(0, 30).Draw(t, "number"))
	})
	rapid.Check(t, func(t *rapid.T) {
		dir, _ := os.MkdirTemp(root, "packed")
		twinDir, _ := os.MkdirTemp(root, "plain")
		f, twin, model := openState(t, dir), openState(t, twinDir), accountingtest.NewMap()
		defer func() { _, _, _, _ = f.Close(), twin.Close(), os.RemoveAll(dir), os.RemoveAll(twinDir) }()
		for step := range rapid.IntRange(1, 8).Draw(t, "steps") {
			changes := rapid.SliceOfN(keys, 1, 60).Draw(t, "keys")
			sizes := rapid.SliceOfN(rapid.SampledFrom([]int{-1, 0, 200, 3000}), 60, 60).Draw(t, "sizes")
			write := func(tx accounting.Tx) error {
				for i, key := range changes {
					if sizes[i] < 0 {
						require.NoError(t, tx.Delete(key))
						require.Nil(t, tx.Get(key))
					} else {
						require.NoError(t, tx.Put(key, bytes.Repeat([]byte{byte('a' + step)}, sizes[i])))
					}
				}
				return nil
			}
			require.NoError(t, write(model))
			for _, file := range []*File{f, twin} {
				require.NoError(t, file.Update(func(c *Change) error { return write(c.Record()) }))
			}
			if rapid.Bool().Draw(t, "pack") {
				require.NoError(t, f.Pack(t.Context()))
			}
			from, to := keys.Draw(t, "from"), keys.Draw(t, "to")
			require.NoError(t, f.Read(t.Context(), func(view accounting.View) error {
				for _, span := range []accounting.Range{{}, {From: from}, {From: from, To: to}, accounting.Prefix(from[:2])} {
					for _, span.Reverse = range []bool{false, true} {
						require.Equal(t, listed(model, span), listed(view, span), "%+v", span)
					}
				}
				for _, key := range append(changes, from, to) {
					require.Equal(t, model.Get(key), view.Get(key), "%s", key)
				}
				return nil
			}))
			require.Equal(t, recordSum(t, twin), recordSum(t, f))
		}
		require.NoError(t, f.Close())
		f = openState(t, dir) // which compares all rows with the sum
	})
}

func TestNothingIsPackedWhileTheLastReleaseMayHaveToReadTheFile(t *testing.T) {
	f := openState(t, consensustest.Dir(t))
	defer f.Close()
	for version, want := range []string{packedSince - 1: "1", packedSince: "2"} {
		if want == "" {
			continue
		}
		require.NoError(t, f.Update(func(c *Change) error {
			require.NoError(t, c.Rows(MetaBucket).Put(IndexKey, entries.Sequence(packAfter).Bytes()))
			return c.Rows(MetaBucket).Put(VersionKey, entries.Sequence(version).Bytes())
		}))
		require.NoError(t, f.Tidy(t.Context()))
		require.NoError(t, f.View(func(tx *bbolt.Tx) error {
			assert.Equal(t, want, string(tx.Bucket(MetaBucket).Get(formatKey)))
			assert.Equal(t, want == "2", tx.Bucket(PackedBucket) != nil)
			return nil
		}))
	}
}

func TestFreeSpaceIsGivenBackUnderAReader(t *testing.T) {
	dir := consensustest.Dir(t)
	f := openState(t, dir)
	put := func(key string, value []byte) {
		require.NoError(t, f.Update(func(c *Change) error { return c.Record().Put([]byte(key), value) }))
	}
	put("kept", []byte("row"))
	put("large", make([]byte, 40<<20))
	put("large", []byte("no more"))
	sum := recordSum(t, f)
	reader, err := f.Begin(false)
	require.NoError(t, err)

	require.NoError(t, f.Tidy(t.Context()))
	assert.Equal(t, "row", string(RecordIn(reader).Get([]byte("kept"))))
	require.NoError(t, reader.Rollback())
	require.NoError(t, f.View(func(tx *bbolt.Tx) error {
		assert.Less(t, tx.Size(), int64(1<<20))
		return nil
	}))
	assert.Equal(t, sum, recordSum(t, f))
	put("later", []byte("row"))
	require.NoError(t, f.Close())
	f = openState(t, dir)
	defer f.Close()
	require.NoError(t, f.Read(t.Context(), func(view accounting.View) error {
		assert.Equal(t, "kept=row\nlarge=no more\nlater=row\n", string(accountingtest.Dump(view)))
		return nil
	}))
}

func TestADamagedBlockIsFoundAtTheStart(t *testing.T) {
	dir := consensustest.Dir(t)
	f := openState(t, dir)
	value := make([]byte, 1000)
	_, _ = rand.NewChaCha8([32]byte{}).Read(value) // so that it is found in the file as it is
	require.NoError(t, f.Update(func(c *Change) error { return c.Record().Put([]byte("h1"), value) }))
	require.NoError(t, f.Pack(t.Context()))
	require.NoError(t, f.Close())
	file, err := os.ReadFile(f.Path)
	require.NoError(t, err)
	damaged := slices.Concat([]byte{value[0] ^ 1}, value[1:])
	require.NoError(t, os.WriteFile(f.Path, bytes.ReplaceAll(file, value, damaged), 0o600))
	_, err = OpenState(Options{Dir: dir})
	assert.ErrorContains(t, err, "it does not hold what was written to it")
}

func TestAVeryShortStateIsRefusedWithAdvice(t *testing.T) {
	dir := consensustest.Dir(t)
	f := openState(t, dir)
	require.NoError(t, f.Close())
	for _, size := range []int64{8192, 5000, 4096, 100, 1} {
		require.NoError(t, os.Truncate(f.Path, size))
		_, err := OpenState(Options{Dir: dir})
		assert.ErrorContains(t, err, "restore it from a backup", "%d bytes", size)
	}
}

func FuzzDecodeBlock(f *testing.F) {
	f.Add(encodeBlock([]row{{[]byte("ha"), []byte("one")}, {[]byte("hb"), []byte{}}}))
	f.Fuzz(func(t *testing.T, stored []byte) {
		if b, err := decodeBlock(stored); err == nil && len(b.rows) > 0 {
			again, err := decodeBlock(encodeBlock(b.rows))
			require.NoError(t, err)
			require.Equal(t, fmt.Sprint(b.rows), fmt.Sprint(again.rows))
		}
	})
}
