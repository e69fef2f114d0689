package consensus

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
	"go.etcd.io/bbolt"

	"starling/consensus/boltfile"
)

// logFile is raft.db: a LogDisk that can be replaced by a smaller copy while raft uses it.
type logFile struct {
	path   string
	noSync bool

	writing sync.Mutex // held while the file is written or copied
	renamed bool       // the directory must be flushed before the next write; guarded by writing

	reading sync.RWMutex
	store   *raftboltdb.BoltStore // replaced under both locks
}

func openLogStore(dir string, noSync bool) (*logFile, error) {
	f := &logFile{path: filepath.Join(dir, LogFile), noSync: noSync}
	err := boltfile.Guard(func() (err error) {
		if _, err := boltfile.ReadWhole(f.path, func(boltfile.Row) {}); err != nil { // which raft-boltdb does not
			return err
		}
		f.store, err = f.open(f.path)
		return boltfile.Explain(err)
	})
	if err != nil {
		return nil, fmt.Errorf("open %s: %w", f.path, err)
	}
	// A crash may have interrupted shrink, before the rename or after it.
	_ = os.Remove(f.copyPath())
	f.renamed = !noSync
	return f, nil
}

func (f *logFile) open(path string) (*raftboltdb.BoltStore, error) {
	return raftboltdb.New(raftboltdb.Options{Path: path, BoltOptions: LogOptions(), NoSync: f.noSync})
}

// LogOptions are bbolt's for the log. It is trimmed, so that it needs less room.
func LogOptions() *bbolt.Options {
	options := boltfile.BoltOptions()
	options.InitialMmapSize = logMmapSize
	return options
}

// logMmapSize is address space for a log that is trimmed.
const logMmapSize = 64 << 20

func (f *logFile) copyPath() string { return f.path + ".copy" }

// space returns the bytes of the file's pages.
func (f *logFile) space() (used, free int64, err error) {
	f.writing.Lock()
	defer f.writing.Unlock()
	size, err := boltfile.Size(f.path)
	free = int64(f.store.Stats().FreeAlloc)
	return size - free, free, err
}

// shrink replaces the file by a copy without its free pages. Reads go on meanwhile, and writes wait. Both files have
// the same entries and votes until the rename is durable, so a crash may leave either.
func (f *logFile) shrink() error {
	old, err := f.replaceByCopy()
	if err != nil {
		return err
	}
	return old.Close() // without the locks: freeing a large file takes time
}

func (f *logFile) replaceByCopy() (old *raftboltdb.BoltStore, err error) {
	f.writing.Lock()
	defer f.writing.Unlock()
	defer os.Remove(f.copyPath())
	if err := boltfile.CopyFile(f.path, f.copyPath()); err != nil {
		return nil, err
	}
	copied, err := f.open(f.copyPath())
	if err != nil {
		return nil, err
	}
	if err := os.Rename(f.copyPath(), f.path); err != nil {
		return nil, errors.Join(err, copied.Close())
	}
	f.reading.Lock()
	defer f.reading.Unlock()
	old, f.store, f.renamed = f.store, copied, true
	return old, nil
}

func (f *logFile) write(change func() error) error {
	f.writing.Lock()
	defer f.writing.Unlock()
	if f.renamed {
		if err := boltfile.FlushDirectory(filepath.Dir(f.path)); err != nil {
			return err
		}
		f.renamed = false
	}
	return change()
}

func (f *logFile) StoreLog(log *raft.Log) error { return f.StoreLogs([]*raft.Log{log}) }

func (f *logFile) StoreLogs(logs []*raft.Log) error {
	return f.write(func() error { return f.store.StoreLogs(logs) })
}

func (f *logFile) DeleteRange(low, high uint64) error {
	return f.write(func() error { return f.store.DeleteRange(low, high) })
}

func (f *logFile) Set(key, value []byte) error {
	return f.write(func() error { return f.store.Set(key, value) })
}

func (f *logFile) SetUint64(key []byte, value uint64) error {
	return f.write(func() error { return f.store.SetUint64(key, value) })
}

func (f *logFile) FirstIndex() (uint64, error) {
	f.reading.RLock()
	defer f.reading.RUnlock()
	return f.store.FirstIndex()
}

func (f *logFile) LastIndex() (uint64, error) {
	f.reading.RLock()
	defer f.reading.RUnlock()
	return f.store.LastIndex()
}

func (f *logFile) GetLog(index uint64, log *raft.Log) error {
	f.reading.RLock()
	defer f.reading.RUnlock()
	return f.store.GetLog(index, log)
}

func (f *logFile) Get(key []byte) ([]byte, error) {
	f.reading.RLock()
	defer f.reading.RUnlock()
	return f.store.Get(key)
}

func (f *logFile) GetUint64(key []byte) (uint64, error) {
	f.reading.RLock()
	defer f.reading.RUnlock()
	return f.store.GetUint64(key)
}

func (f *logFile) Close() error {
	f.reading.RLock()
	defer f.reading.RUnlock()
	return f.store.Close()
}
