package filestore

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io"
	"os"
	"time"

	"starling/api/ivoa"
	"starling/node/data/transfer"
	"starling/node/data/tree"
	"starling/node/problem"
)

// Content is a file of a store, or a directory with all that is in it, as a tar archive.
type Content struct {
	io.ReadSeekCloser
	Info
	// Bytes is how many there are to read.
	Bytes int64
	// Version is 64 hexadecimal digits: others, once the content has changed.
	Version string
	// followed says that it has files in the place of links, which would lead nowhere in a mount.
	followed bool
}

// Read opens what is at a path of a store.
func Read(ctx context.Context, s Store, path string) (*Content, error) {
	return read(ctx, s, path, func(e tree.Entry) tree.Entry { return e })
}

// Size is how many bytes Read would give.
func Size(ctx context.Context, s Store, path string) (int64, error) {
	content, err := Read(ctx, s, path)
	if err != nil {
		return 0, err
	}
	return content.Bytes, content.Close()
}

// ReadForExecutor is Read with archives that executors of earlier releases take, too.
func ReadForExecutor(ctx context.Context, s Store, path string) (*Content, error) {
	return read(ctx, s, path, tree.WithFallback)
}

func read(ctx context.Context, s Store, path string, prepare func(tree.Entry) tree.Entry) (*Content, error) {
	if (ivoa.Stored{Path: path}).Directory() {
		return pack(ctx, s, path, prepare)
	}
	file, info, err := s.Open(ctx, path)
	if err != nil {
		return nil, err
	}
	return &Content{file, info, info.Bytes, versionOf(info), false}, nil
}

// stamp is Version without the inodes, so that it outlasts a restore.
func (c *Content) stamp() string {
	if directory, is := c.ReadSeekCloser.(*archive); is {
		return directory.Version()
	}
	return versionOf(Info{Bytes: c.Info.Bytes, Modified: c.Modified})
}

// versionOf tells versions of a file apart, by its size, its time and its inode.
func versionOf(info Info) string {
	sum := sha256.Sum256(fmt.Appendf(nil, "%q %d %s %d", info.Name, info.Bytes, info.Modified.UTC().Format(time.RFC3339Nano), info.Inode))
	return hex.EncodeToString(sum[:])
}

// WithTrailer has a file's checksum follow its content, if the file is still as it was listed.
func (c *Content) WithTrailer(ctx context.Context, listed tree.Entry) (io.ReadSeekCloser, error) {
	changed := watch(c.ReadSeekCloser)
	if c.Bytes != listed.Size || !tree.SameTime(c.Modified, listed.Modified) || c.Directory {
		return nil, problem.New(problem.CodeConflict, "%s has changed since it was listed", quoted(c.Name))
	}
	trailed, err := transfer.ServeWithTrailer(ctx, c, c.Bytes, changed)
	return struct {
		io.ReadSeeker
		io.Closer
	}{trailed, c}, err
}

// watch is tree.Watch for a file of any store. That of a bucket can't be read once it has changed.
func watch(file io.Reader) (changed func() bool) {
	switch f := file.(type) {
	case *os.File:
		return tree.Watch(f)
	case resultFile:
		return watch(f.ReadSeekCloser)
	}
	return func() bool { return false }
}
