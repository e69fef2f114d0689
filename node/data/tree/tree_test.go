package tree_test

import (
	"archive/tar"
	"bytes"
	"context"
	"crypto/sha256"
	"fmt"
	"io"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"starling/node/data/tree"
	"starling/node/data/tree/treetest"
)

// forTrees runs a test on some random trees.
func forTrees(t *testing.T, test func(t *testing.T, dir string, entries []tree.Entry, open tree.Opener)) {
	for seed := range uint64(6) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			dir := scratch(t)
			treetest.Fill(t, dir, seed, 40)
			var entries []tree.Entry
			require.NoError(t, tree.Walk(dir, tree.Visitor{Enter: func(n *tree.Node) error {
				e, err := n.Entry()
				if e.Kind == tree.File {
					content, _ := os.ReadFile(filepath.Join(dir, e.Path))
					e.SHA256 = fmt.Sprintf("%x", sha256.Sum256(content))
				}
				entries = append(entries, e)
				return err
			}}))
			root, err := tree.OpenRoot(dir)
			require.NoError(t, err)
			defer root.Close()
			test(t, dir, entries, func(e tree.Entry) (io.ReadSeekCloser, error) { return root.Open(e.Path) })
		})
	}
}

func scratch(t *testing.T) string {
	dir := filepath.Join(t.TempDir(), "tree")
	require.NoError(t, os.Mkdir(dir, 0o755))
	t.Cleanup(func() { assert.NoError(t, tree.RemoveAll(dir)) })
	return dir
}

func TestAnArchiveExtractsToTheSameTree(t *testing.T) {
	forTrees(t, func(t *testing.T, dir string, entries []tree.Entry, open tree.Opener) {
		require.True(t, slices.IsSortedFunc(entries, func(a, b tree.Entry) int { return tree.Compare(a.Path, b.Path) }))
		archive, err := tree.NewArchive(entries, open)
		require.NoError(t, err)
		to := scratch(t)
		_, err = tree.Extract(t.Context(), archive, to, math.MaxInt64)
		require.NoError(t, err)
		assert.Equal(t, treetest.Read(t, dir), treetest.Read(t, to))

		bound := int64(1024)
		for _, e := range entries {
			bound += tree.ArchivedSize(e)
		}
		assert.LessOrEqual(t, archive.Size(), bound)
	})
}

func TestTheSystemsTarReadsAnArchive(t *testing.T) {
	forTrees(t, func(t *testing.T, dir string, entries []tree.Entry, open tree.Opener) {
		archive, err := tree.NewArchive(entries, open)
		require.NoError(t, err)
		compare := exec.Command("tar", "--extract", "--same-permissions", "--directory", scratch(t))
		compare.Stdin = archive
		out, err := compare.CombinedOutput()
		require.NoError(t, err, "%s", out)
		want := treetest.Read(t, dir)
		for path := range want {
			want[path] = strings.TrimSuffix(want[path], " sparse") // tar fills holes
		}
		assert.Equal(t, want, treetest.Read(t, compare.Args[len(compare.Args)-1]))
	})
}

// readsAnywhere checks that a stream gives the same bytes from wherever it is resumed.
func readsAnywhere(t *testing.T, stream io.ReadSeeker) []byte {
	whole, err := io.ReadAll(stream)
	require.NoError(t, err)
	for at := len(whole); at > 0; at = at * 6 / 7 {
		_, err := stream.Seek(int64(at), io.SeekStart)
		require.NoError(t, err)
		rest, err := io.ReadAll(io.LimitReader(stream, 3000))
		require.NoError(t, err)
		require.Equal(t, whole[at:min(at+3000, len(whole))], rest, "from byte %d", at)
	}
	return whole
}

func TestAnArchiveResumesAtAnyByte(t *testing.T) {
	forTrees(t, func(t *testing.T, _ string, entries []tree.Entry, open tree.Opener) {
		archive, err := tree.NewArchive(entries, open)
		require.NoError(t, err)
		assert.EqualValues(t, archive.Size(), len(readsAnywhere(t, archive)))
	})
}

func TestAManifestFindsEveryEntryAndItsContentInThePack(t *testing.T) {
	forTrees(t, func(t *testing.T, dir string, entries []tree.Entry, open tree.Opener) {
		var text bytes.Buffer
		w := tree.NewManifestWriter(&text)
		for _, e := range entries {
			require.NoError(t, w.Add(e))
		}
		require.NoError(t, w.Flush())
		m := tree.Manifest{File: bytes.NewReader(text.Bytes()), Size: int64(text.Len())}
		totals, err := m.Check()
		require.NoError(t, err)
		require.Equal(t, w.Totals, totals)

		pack := readsAnywhere(t, m.Pack(totals.Packed, open))
		for _, want := range entries {
			got, found, err := m.Find(want.Path)
			require.NoError(t, err)
			require.True(t, found, want.Path)
			want.Offset = got.Offset
			assert.Equal(t, want, got)
			if got.Packed() {
				assert.Equal(t, got.SHA256, fmt.Sprintf("%x", sha256.Sum256(pack[got.Offset:][:got.Size])))
			}
			_, found, err = m.Find(want.Path + "!")
			assert.NoError(t, err)
			assert.False(t, found)
		}
	})
}

func TestAManifestThatIsNoTreeIsRefused(t *testing.T) {
	sum := strings.Repeat("a", 64)
	for text, why := range map[string]string{
		"f 644 - 1 - 0 ../up\n":                         "leads out",
		"f 644 - 1 - 0 /etc/passwd\n":                   "leads out",
		"f 644 - 1 - 0 b\nf 644 - 1 - 0 a\n":            "out of order",
		"l 777 - 0 - 0 a target=/\nf 644 - 1 - 0 a/b\n": "no directory",
		"f 644 - 1 " + sum + " 0 a\nd 755 - 0 - 0 b\n":  "should be 1",
		"f 4755 - 1 - 0 a\n":                            "out of range",
		"f 644 - 1 - 0 a":                               "unexpected EOF",
		strings.Repeat("f", 1<<20):                      "more than",
	} {
		_, err := tree.Manifest{File: strings.NewReader(text), Size: int64(len(text))}.Check()
		assert.ErrorContains(t, err, why, "%.80s", text)
	}
}

// What is read from a manifest is written and read back as the same.
func FuzzManifest(f *testing.F) {
	f.Add("d 755 1700000000.5 0 - 0 a partial=true\nl 777 - 0 - 0 a/b%20c target=..%FF\no 0 -1.000000001 0 - 0 p reason=x\n")
	f.Fuzz(func(t *testing.T, text string) {
		var again bytes.Buffer
		var entries []tree.Entry
		w := tree.NewManifestWriter(&again)
		for e, err := range tree.ReadManifest(strings.NewReader(text)) {
			if err != nil || len(text) > tree.MaxPath {
				return
			}
			require.NoError(t, tree.CheckPath(e.Path))
			require.NoError(t, w.Add(e))
			entries = append(entries, e)
		}
		require.NoError(t, w.Flush())
		for e, err := range tree.ReadManifest(&again) {
			require.NoError(t, err)
			require.True(t, e.Modified.Equal(entries[0].Modified))
			e.Modified = entries[0].Modified
			require.Equal(t, entries[0], e)
			entries = entries[1:]
		}
		require.Empty(t, entries)
	})
}

func TestNothingIsWrittenThroughALink(t *testing.T) {
	outside := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(outside, "file"), []byte("mine"), 0o600))
	before := treetest.Read(t, outside)
	for _, headers := range [][]tar.Header{
		{{Name: "a", Typeflag: tar.TypeSymlink, Linkname: outside}, {Name: "a/file"}},
		{{Name: "a", Typeflag: tar.TypeSymlink, Linkname: outside}, {Name: "a/", Typeflag: tar.TypeDir, Mode: 0o777}},
		{{Name: "a", Typeflag: tar.TypeSymlink, Linkname: outside + "/file"}, {Name: "a", Mode: 0o777}},
		{{Name: "../" + filepath.Base(outside) + "/file"}},
		{{Name: outside + "/file"}},
		{{Name: "a", Typeflag: tar.TypeLink, Linkname: outside + "/file"}},
	} {
		var archive bytes.Buffer
		w := tar.NewWriter(&archive)
		for _, h := range headers {
			require.NoError(t, w.WriteHeader(&h))
		}
		require.NoError(t, w.Close())
		_, _ = tree.Extract(context.Background(), &archive, t.TempDir(), 1<<20)
		assert.Equal(t, before, treetest.Read(t, outside), "%v", headers)
	}
}

func TestAFileThatBreaksOffLeavesTheOldOne(t *testing.T) {
	dir := t.TempDir()
	w, err := tree.NewWriter(dir)
	require.NoError(t, err)
	defer w.Close()
	require.NoError(t, w.Put(tree.Entry{Path: "a", Kind: tree.File, Mode: 0o600, Size: 3}, strings.NewReader("old")))
	before := treetest.Read(t, dir)
	for _, path := range []string{"a", "b"} {
		assert.ErrorIs(t, w.Put(tree.Entry{Path: path, Kind: tree.File, Size: 9}, strings.NewReader("new")), io.ErrUnexpectedEOF)
	}
	assert.Equal(t, before, treetest.Read(t, dir))
}

func TestAVeryDeepDirectoryIsWalkedAndRemovedWithFewDescriptors(t *testing.T) {
	const depth = 5000
	dir := scratch(t)
	fd, err := unix.Open(dir, unix.O_DIRECTORY, 0)
	require.NoError(t, err)
	for range depth {
		require.NoError(t, unix.Mkdirat(fd, "d", 0o755))
		require.NoError(t, unix.Symlinkat("d", fd, "e"))
		below, err := unix.Openat(fd, "d", unix.O_DIRECTORY, 0)
		require.NoError(t, err)
		require.NoError(t, unix.Fchmod(fd, 0o555))
		unix.Close(fd)
		fd = below
	}
	unix.Close(fd)

	seen, left := 0, 0
	require.NoError(t, tree.Walk(dir, tree.Visitor{
		Enter: func(n *tree.Node) error {
			if seen++; n.Depth == depth-1 {
				open, err := os.ReadDir("/proc/self/fd")
				require.NoError(t, err)
				assert.Less(t, len(open), 100)
			}
			return nil
		},
		Leave: func(n *tree.Node) error {
			left++
			assert.Equal(t, 2*n.Depth+1, n.PathLength())
			return nil
		},
	}))
	assert.Equal(t, []int{2 * depth, depth}, []int{seen, left})
	require.NoError(t, tree.RemoveAll(dir))
	assert.NoDirExists(t, dir)
}

func TestASparseFileIsCopiedWithoutItsHoles(t *testing.T) {
	const size = 1 << 40
	from, err := os.Create(filepath.Join(t.TempDir(), "from"))
	require.NoError(t, err)
	defer from.Close()
	_, err = from.WriteAt([]byte("middle"), size/2)
	require.NoError(t, err)
	require.NoError(t, from.Truncate(size))
	to, err := os.Create(filepath.Join(t.TempDir(), "to"))
	require.NoError(t, err)
	defer to.Close()

	require.NoError(t, tree.CopySparse(to, from))

	got := make([]byte, 8)
	_, err = to.ReadAt(got, size/2-1)
	require.NoError(t, err)
	assert.Equal(t, "\x00middle\x00", string(got))
	info, err := to.Stat()
	require.NoError(t, err)
	assert.EqualValues(t, size, info.Size())
	assert.Less(t, info.Sys().(*syscall.Stat_t).Blocks, int64(100))
}
