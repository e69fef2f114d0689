package filestore

import (
	"context"
	"io"
	"io/fs"
	"os"
	"time"

	"starling/api/despatch"
	"starling/node/data/tree"
)

// Store is a place with files by name. Paths are those of ivoa.Stored: names with slashes
// between them, and "" for the store itself. Errors are problems in words for users; of code
// not-found where there is no such file, and unavailable where trying again may help.
type Store interface {
	// Stat says what is at a path.
	Stat(ctx context.Context, path string) (Info, error)
	// Open opens a file. The caller closes it.
	Open(ctx context.Context, path string) (io.ReadSeekCloser, Info, error)
	// List returns what a directory has behind a name, in the order of names, and at most
	// so many.
	List(ctx context.Context, path, after string, limit int) ([]Info, error)
	// Write makes a file, or replaces it, and makes the directories above it. Whoever reads
	// meanwhile has the old one or the new one whole; an error leaves what was there. size is
	// how many bytes there must be, -1 where that isn't known. An error of the body comes
	// back as it is.
	Write(ctx context.Context, path string, body io.Reader, size int64) (Info, error)
	// Unpack writes the entries of a tar archive, whose paths are those in the store. They are
	// on disk when it returns nil; after an error some may have been written. An error of the
	// archive's reader comes back as it is.
	Unpack(ctx context.Context, b Batch, archive io.Reader) error
	// MakeDirectory makes a directory, and those above it, unless it is there.
	MakeDirectory(ctx context.Context, path string) error
	// Remove removes a file; or, where the path ends with a slash, a directory with all that
	// is in it.
	Remove(ctx context.Context, path string) error
}

// receiver is a store that takes entries from anywhere, and not only from an archive.
type receiver interface {
	receive(ctx context.Context, b Batch, entries feed) error
}

// directory is a store in a file system: a Tree, or one in another process.
type directory interface {
	Store
	receiver
	Received(Resume) int64
	describe(ctx context.Context, path string) (Info, error)
	prepare(ctx context.Context, u Upload) (received int64, err error)
	scan(ctx context.Context, dir string, keepLinks bool) (scanned, error)
	opener(ctx context.Context) (open func(path string) (*os.File, error), release func() error, err error)
	locate(ctx context.Context, path string) (despatch.InputPart, error)
	admit(ctx context.Context) error
	dates(ctx context.Context, dir string, names []string) ([]time.Time, error)
	mount(ctx context.Context, path string, forProcess bool) (despatch.Live, error)
}

// Info is what is known of a file or a directory.
type Info struct {
	Name      string // within its directory
	Directory bool
	Bytes     int64 // 0 for a directory
	Modified  time.Time
	// Expires is the earliest time at which it leaves its home or its trash. Only AddDates sets it.
	Expires time.Time
	// Link is the target of a symbolic link. The other fields describe what it leads to, if that
	// is in the store.
	Link string
	// Inode tells a file from one that has replaced it with the same size and time.
	Inode   uint64
	Mode    fs.FileMode
	HasMode bool // else the store keeps none
}

// Permissions are the permission bits, or the usual ones where the store keeps none.
func (i Info) Permissions() fs.FileMode {
	switch {
	case i.HasMode:
		return i.Mode
	case i.Directory:
		return 0o755
	}
	return 0o644
}

// Batch describes an archive that is unpacked into a store.
type Batch struct {
	// Dir is the directory in which all entries lie; it may be one of them. Links in its own
	// path are followed, and none below it.
	Dir string
	// Resume is set for an archive with one large file, which is kept if the transfer breaks.
	Resume Resume
	// check may refuse an entry; nil: all within Dir are taken.
	check func(tree.Entry) error
}

// Resume says where the transfer of a large file goes on.
type Resume struct {
	// Transfer names it among all transfers to the store.
	Transfer string
	// SHA256 is that of the whole file. Without it, a transfer that has resumed keeps its part and is pending.
	SHA256 string
	// BlockSize, if not 0, says that SHA256 is that of checksum.NewBlockHasher.
	BlockSize int64
	// Version tells the part from those of other files with that name; "": SHA256 does.
	Version string
	// Offset is how many bytes the store has already. The archive has the rest.
	Offset int64
}
