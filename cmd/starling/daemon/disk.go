package daemon

import (
	"go.etcd.io/bbolt"

	"starling/node/config"
)

// Disk lets tests fill a node's disk. Its zero value is the real one.
type Disk struct {
	// Free returns the free bytes of a directory's file system.
	Free func(dir string) (uint64, error)
	// ReadMarker reads that of the shared directory.
	ReadMarker func(dir string) (string, error)
	// Commit commits a transaction of the session store.
	Commit func(*bbolt.Tx) error
}

// freeIn returns a function that measures the free bytes of a directory's file system.
func (d Disk) freeIn(dir string) func() (uint64, error) {
	if d.Free == nil {
		d.Free = config.FreeSpace
	}
	return func() (uint64, error) { return d.Free(dir) }
}

// freeForJobs measures what jobs may take of a directory's file system.
func (d Disk) freeForJobs(dir string) (uint64, error) {
	free, err := d.freeIn(dir)()
	return free - min(free, config.DiskReserve(dir)), err
}
