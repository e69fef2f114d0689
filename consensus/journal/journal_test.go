package journal

import (
	"bytes"
	"encoding/binary"
	"errors"
	"maps"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.etcd.io/bbolt"
	"golang.org/x/sys/unix"
	"pgregory.net/rapid"

	"starling/consensus/boltfile"
)

var bucket = []byte("rows")

// room is how much address space the databases of these tests have.
const room = 2 << 30

// machine is a database on a disk that keeps what was flushed, and of what was written since then
// anything.
type machine struct {
	t        require.TestingT
	path     string
	db       *bbolt.DB
	journal  *Journal
	rows     map[string]string // that must be there
	versions [][]byte          // of the file, since it was last flushed
	flush    chan error        // lets a checkpoint go on, or fail
	refused  bool              // the disk has refused one
}

var errRefused = errors.New("input/output error")

// start opens the database, which may have been left by a crash.
func start(t require.TestingT, dir string, rows map[string]string) *machine {
	m := &machine{t: t, path: filepath.Join(dir, "db"), rows: rows, flush: make(chan error, 1)}
	var err error
	m.journal, err = Open(m.path)
	require.NoError(t, err)
	m.db, err = bbolt.Open(m.path, 0o600, &bbolt.Options{NoFreelistSync: true, InitialMmapSize: room})
	require.NoError(t, err)
	m.db.AllocSize = 1 << 15 // by which it grows: all of it is copied again and again
	require.NoError(t, m.journal.Serve(m.db, room))
	require.NoError(t, m.db.Update(func(tx *bbolt.Tx) error {
		_, err := tx.CreateBucketIfNotExists(bucket)
		return err
	}))
	m.journal.full = 3000
	m.journal.sync = func() error {
		if err := <-m.flush; err != nil {
			return err
		}
		return m.db.Sync()
	}
	m.flushed()
	return m
}

func (m *machine) stop() {
	close(m.flush)
	err := m.journal.Close()
	require.True(m.t, m.refused || err == nil, "%v", err)
	require.NoError(m.t, m.db.Close())
}

// flushed forgets what the disk had before.
func (m *machine) flushed() {
	m.versions = nil
	m.written()
}

func (m *machine) written() {
	text, err := os.ReadFile(m.path)
	require.NoError(m.t, err)
	m.versions = append(m.versions, text)
}

// write commits one transaction.
func (m *machine) write(change func(Bucket)) {
	tx, err := m.db.Begin(true)
	require.NoError(m.t, err)
	var changes Changes
	change(BucketIn(tx, bucket, &changes))
	require.NoError(m.t, m.journal.Commit(tx, changes, (*bbolt.Tx).Commit))
	m.written()
}

// settle lets a checkpoint end that was begun.
func (m *machine) settle() {
	if m.journal.checkpoint != nil {
		m.flush <- nil
		require.NoError(m.t, m.journal.await())
		m.flushed()
	}
}

// refuse has the disk refuse the checkpoint that is being made, or the next.
func (m *machine) refuse() {
	m.flush <- errRefused
	if being := m.journal.checkpoint; being != nil {
		being <- <-being
	}
	m.refused = true
}

// crash cuts the power, and returns what is on the disk.
func (m *machine) crash(t *rapid.T, dir string) {
	disk := mixed(t, m.versions)
	if len(m.versions) > 2 && rapid.Bool().Draw(t, "torn") { // both heads were being written
		clear(disk[64:page])
		clear(disk[page+64 : 2*page])
	}
	require.NoError(t, os.WriteFile(filepath.Join(dir, "db"), disk, 0o600))
	for i, path := range Paths(m.path) {
		text, err := os.ReadFile(path)
		require.NoError(t, err)
		// A part of the next record may be there.
		if f := m.journal.files[0]; f.Name() == path && f.valid && f.end < f.size {
			copy(text[f.end:], rapid.SliceOfN(rapid.Byte(), 0, 40).Draw(t, "part"))
		}
		require.NoError(t, os.WriteFile(Paths(filepath.Join(dir, "db"))[i], text, 0o600))
	}
}

const page = 4096

// mixed has each page as it is in any version of a file, which has grown.
func mixed(t *rapid.T, versions [][]byte) []byte {
	disk := make([]byte, len(versions[len(versions)-1]))
	for at := 0; at < len(disk); at += page {
		version := versions[rapid.IntRange(0, len(versions)-1).Draw(t, "version")]
		if at < len(version) {
			copy(disk[at:], version[at:min(at+page, len(version))])
		}
	}
	return disk
}

// crashAgain cuts the power once more, while a recovery writes its pages.
func crashAgain(t *rapid.T, dir string) {
	path := filepath.Join(dir, "db")
	opened, err := Open(path)
	require.NoError(t, err)
	require.NoError(t, opened.Close())
	files := map[string][]byte{path: nil, Paths(path)[0]: nil, Paths(path)[1]: nil}
	for name := range files {
		files[name], err = os.ReadFile(name)
		require.NoError(t, err)
	}
	require.NoError(t, Settle(path))
	recovered, err := os.ReadFile(path)
	require.NoError(t, err)
	disk := mixed(t, [][]byte{files[path], recovered})
	copy(disk, files[path][:2*page]) // its head comes last
	files[path] = disk
	for name, text := range files {
		require.NoError(t, os.WriteFile(name, text, 0o600))
	}
}

// copyJournal copies the journal's files beside another database.
func (m *machine) copyJournal(dir string) {
	for i, path := range Paths(m.path) {
		text, err := os.ReadFile(path)
		require.NoError(m.t, err)
		require.NoError(m.t, os.WriteFile(Paths(filepath.Join(dir, "db"))[i], text, 0o600))
	}
}

func (m *machine) check() {
	found := map[string]string{}
	require.NoError(m.t, m.db.View(func(tx *bbolt.Tx) error {
		for err := range tx.Check() {
			require.NoError(m.t, err)
		}
		return tx.Bucket(bucket).ForEach(func(k, v []byte) error { found[string(k)] = string(v); return nil })
	}))
	require.Equal(m.t, m.rows, found)
}

// Promise 2: what was committed survives a power cut, whatever the disk has made of the file since
// it was last flushed.
func TestWhatWasCommittedSurvivesAPowerCut(t *testing.T) {
	t.Parallel()
	root := t.TempDir()
	rapid.Check(t, func(t *rapid.T) {
		dir, err := os.MkdirTemp(root, "")
		require.NoError(t, err)
		m := start(t, dir, map[string]string{})
		for range rapid.IntRange(1, 2).Draw(t, "crashes") {
			for range rapid.IntRange(0, 12).Draw(t, "transactions") {
				rows := maps.Clone(m.rows)
				m.write(func(b Bucket) {
					for range rapid.IntRange(0, 5).Draw(t, "changes") {
						key := rapid.SampledFrom([]string{"a", "b", "c", "d", "e", "f", "g", "h"}).Draw(t, "key")
						if rapid.IntRange(0, 3).Draw(t, "remove") == 0 {
							require.NoError(t, b.Delete([]byte(key)))
							delete(rows, key)
							continue
						}
						value := string(bytes.Repeat([]byte(key), rapid.SampledFrom([]int{0, 1, 500, 5000}).Draw(t, "size")))
						require.NoError(t, b.Put([]byte(key), []byte(value)))
						rows[key] = value
					}
				})
				m.rows = rows
				full := m.journal.files[0].end > m.journal.full
				switch {
				case m.refused:
				case m.journal.checkpoint != nil && rapid.IntRange(0, 5).Draw(t, "refuse") == 0:
					m.refuse()
				case full || rapid.Bool().Draw(t, "settle"):
					m.settle()
				}
				if m.refused && full { // it would say so
					break
				}
			}
			next, err := os.MkdirTemp(root, "")
			require.NoError(t, err)
			m.crash(t, next)
			m.stop()
			if rapid.Bool().Draw(t, "again") {
				crashAgain(t, next)
			}
			m = start(t, next, m.rows)
			m.check()
		}
		m.stop()
		require.NoError(t, os.RemoveAll(m.path))
	})
}

// A bucket that numbers its keys goes on with the right number.
func TestABucketThatGrowsIsJournaled(t *testing.T) {
	t.Parallel()
	m := start(t, t.TempDir(), nil)
	tx, err := m.db.Begin(true)
	require.NoError(t, err)
	b, changes := tx.Bucket(bucket), Changes{}
	note := changes.Follow(tx, bucket)
	for range 3 {
		n, err := b.NextSequence()
		require.NoError(t, err)
		require.NoError(t, b.Put(binary.BigEndian.AppendUint64(nil, n), []byte{byte(n)}))
	}
	note()
	require.NoError(t, m.journal.Commit(tx, changes, (*bbolt.Tx).Commit))

	dir := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(dir, "db"), m.versions[0], 0o600)) // nothing has reached the disk
	m.copyJournal(dir)
	m.stop()
	m = start(t, dir, map[string]string{"\x00\x00\x00\x00\x00\x00\x00\x01": "\x01", "\x00\x00\x00\x00\x00\x00\x00\x02": "\x02", "\x00\x00\x00\x00\x00\x00\x00\x03": "\x03"})
	m.check()
	require.NoError(t, m.db.View(func(tx *bbolt.Tx) error {
		assert.EqualValues(t, 3, tx.Bucket(bucket).Sequence())
		return nil
	}))
	m.stop()
}

// Who writes without a journal, as programs of earlier releases do, is not undone by what is left of
// one.
func TestWhatWasWrittenWithoutAJournalCountsMore(t *testing.T) {
	t.Parallel()
	m := start(t, t.TempDir(), map[string]string{"a": "1"})
	m.write(func(b Bucket) { require.NoError(t, b.Put([]byte("a"), []byte("1"))) })
	dir := t.TempDir()
	left := filepath.Join(dir, "db")
	require.NoError(t, os.WriteFile(left, m.versions[len(m.versions)-1], 0o600)) // as after kill -9
	m.copyJournal(dir)
	m.stop()

	earlier, err := bbolt.Open(left, 0o600, nil)
	require.NoError(t, err)
	require.NoError(t, earlier.Update(func(tx *bbolt.Tx) error { return tx.Bucket(bucket).Put([]byte("a"), []byte("2")) }))
	require.NoError(t, earlier.Close())
	m = start(t, dir, map[string]string{"a": "2"})
	m.check()
	m.stop()
}

// left is a machine whose checkpoint is still being made: both files of its journal count.
func left(t *testing.T) *machine {
	m := start(t, t.TempDir(), map[string]string{"a": "3"})
	m.journal.full = 0 // a journal for each transaction
	for _, value := range []string{"1", "2", "3"} {
		m.write(func(b Bucket) { require.NoError(t, b.Put([]byte("a"), []byte(value))) })
		if value != "3" {
			m.settle()
		}
	}
	require.True(t, m.journal.files[0].valid && m.journal.files[1].valid)
	return m
}

// A recovery has done again what the journal has, and the power fails when one of its files counts no
// more, and the other still does.
func TestAPowerCutAtTheEndOfARecoveryLosesNothing(t *testing.T) {
	t.Parallel()
	for i := range 2 {
		m := left(t)
		dir := t.TempDir()
		path := filepath.Join(dir, "db")
		require.NoError(t, os.WriteFile(path, m.versions[len(m.versions)-1], 0o600))
		m.copyJournal(dir)
		m.stop()
		other, err := os.ReadFile(Paths(path)[i])
		require.NoError(t, err)
		require.NoError(t, Settle(path))
		require.NoError(t, os.WriteFile(Paths(path)[i], other, 0o600))
		m = start(t, dir, map[string]string{"a": "3"})
		m.check()
		m.stop()
	}
}

// The disk refuses the database's pages at the end, and nobody knows which of them it has.
func TestWhatADiskHasRefusedIsInTheJournal(t *testing.T) {
	t.Parallel()
	m := start(t, t.TempDir(), map[string]string{"a": "1"})
	m.write(func(b Bucket) { require.NoError(t, b.Put([]byte("a"), []byte("1"))) })
	m.refuse()
	require.ErrorIs(t, m.journal.Close(), errRefused)
	require.NoError(t, m.db.Close())

	dir := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(dir, "db"), m.versions[0], 0o600))
	m.copyJournal(dir)
	m = start(t, dir, m.rows)
	m.check()
	m.stop()
}

// crashed is a database with the journal that a crash has left, in which "a" is "1".
func crashed(t *testing.T) (path string) {
	m := start(t, t.TempDir(), nil)
	m.write(func(b Bucket) { require.NoError(t, b.Put([]byte("a"), []byte("1"))) })
	path = filepath.Join(t.TempDir(), "db")
	require.NoError(t, os.WriteFile(path, m.versions[0], 0o600))
	m.copyJournal(filepath.Dir(path))
	m.stop()
	return path
}

// What was answered as failed isn't done by a recovery.
func TestATransactionThatFailedIsNotRepeated(t *testing.T) {
	t.Parallel()
	m := start(t, t.TempDir(), map[string]string{"a": "1"})
	m.write(func(b Bucket) { require.NoError(t, b.Put([]byte("a"), []byte("1"))) })
	tx, err := m.db.Begin(true)
	require.NoError(t, err)
	var changes Changes
	require.NoError(t, BucketIn(tx, bucket, &changes).Put([]byte("a"), []byte("2")))
	require.ErrorIs(t, m.journal.Commit(tx, changes, func(tx *bbolt.Tx) error {
		return errors.Join(errRefused, tx.Rollback())
	}), errRefused)

	dir := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(dir, "db"), m.versions[0], 0o600))
	m.copyJournal(dir)
	m.stop()
	m = start(t, dir, m.rows)
	m.check()
	m.stop()
}

// A node may be started while the one before it still stops.
func TestOpenWaitsForTheOneBefore(t *testing.T) {
	t.Parallel()
	path := crashed(t)
	before, err := os.Open(path)
	require.NoError(t, err)
	require.NoError(t, unix.Flock(int(before.Fd()), unix.LOCK_EX))
	time.AfterFunc(100*time.Millisecond, func() { before.Close() })
	m := start(t, filepath.Dir(path), map[string]string{"a": "1"})
	m.check()
	m.stop()
}

// A child process that is just starting has a copy of each descriptor.
func TestAChildProcessDoesNotKeepTheLock(t *testing.T) {
	t.Parallel()
	path := crashed(t)
	before, err := lock(path, 0)
	require.NoError(t, err)
	opened := make(chan error, 1)
	go func() {
		j, err := open(path, time.Minute)
		if err == nil {
			err = j.closeFiles()
		}
		opened <- err
	}()
	var waiting int
	require.Eventually(t, func() bool { waiting = otherDescriptor(before); return waiting >= 0 }, time.Minute, time.Millisecond)
	inherited, err := unix.Dup(waiting)
	require.NoError(t, err)
	defer unix.Close(inherited)
	unlock(before)
	require.NoError(t, <-opened)
	require.NoError(t, settle(path))
}

// otherDescriptor returns another descriptor that this process has of a file, or -1.
func otherDescriptor(f *os.File) int {
	var want, got unix.Stat_t
	own := int(f.Fd())
	_ = unix.Fstat(own, &want)
	for fd := range own + 1024 { // the lowest free number is given out
		if fd != own && unix.Fstat(fd, &got) == nil && got.Dev == want.Dev && got.Ino == want.Ino {
			return fd
		}
	}
	return -1
}

// Who has moved the database away finds no new one in its place.
func TestSettleMakesNoDatabase(t *testing.T) {
	t.Parallel()
	path := crashed(t)
	require.NoError(t, os.Remove(path))
	require.NoError(t, Settle(path))
	assert.NoFileExists(t, path)
}

// Somebody else was faster, and has written since: that isn't undone.
func TestAJournalIsRepeatedOnce(t *testing.T) {
	t.Parallel()
	path := crashed(t)
	slower, err := Open(path)
	require.NoError(t, err)
	m := start(t, filepath.Dir(path), map[string]string{"a": "2"})
	m.write(func(b Bucket) { require.NoError(t, b.Put([]byte("a"), []byte("2"))) })
	m.stop()

	db, err := bbolt.Open(path, 0o600, &bbolt.Options{NoFreelistSync: true})
	require.NoError(t, err)
	require.ErrorIs(t, slower.Serve(db, 0), errInUse)
	require.NoError(t, slower.Close())
	require.NoError(t, db.Close())
	m = start(t, filepath.Dir(path), map[string]string{"a": "2"})
	m.check()
	m.stop()
}

// Without the list, bbolt walks through the whole file to open it.
func TestEveryCheckpointListsItsFreePages(t *testing.T) {
	t.Parallel()
	m := start(t, t.TempDir(), nil)
	defer m.stop()
	listed := func(h boltfile.Head) bool { return int64(binary.NativeEndian.Uint64(h[48:])) != -1 }
	checkpoints, lists := map[uint64]bool{}, 0
	for i := range 10 {
		m.write(func(b Bucket) { require.NoError(t, b.Put([]byte{byte(i)}, make([]byte, 1000))) })
		m.settle()
		base := m.journal.files[0].base
		require.True(t, listed(base), "write %d", i)
		checkpoints[base.Transaction()] = true
		newest, err := boltfile.HeadOf(m.journal.opened, uint64(m.journal.last))
		require.NoError(t, err)
		if listed(newest) {
			lists++
		}
	}
	require.Len(t, checkpoints, 4)
	require.Equal(t, 3, lists, "other transactions don't pay for a list")
}
