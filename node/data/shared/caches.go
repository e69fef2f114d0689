package shared

import (
	"context"
	"os"
	"path"
	"strings"
	"syscall"
	"time"

	"starling/federation/backoff"
	"starling/node/data/tree"
)

// NFS and FUSE cache what a name leads to, and that a name is missing, whatever other machines do meanwhile.

// CacheTime is more than NFS caches a name by default.
const CacheTime = 65 * time.Second

// maxRefreshed bounds the names that are read of one directory.
const maxRefreshed = 1000

// Refresh has this machine ask again for the names on a path below a directory, and for those in it. NFS does that when a
// directory is opened, and FUSE for the names that are read.
func Refresh(dir, below string) {
	if !cachesNames(dir) {
		return
	}
	root, err := os.OpenRoot(dir)
	if err != nil {
		return
	}
	defer root.Close()
	at := "."
	for name := range strings.SplitSeq(strings.TrimSuffix("./"+below, "/"), "/") {
		at = path.Join(at, name)
		opened, err := root.OpenFile(at, os.O_RDONLY|syscall.O_DIRECTORY, 0)
		if err != nil {
			return
		}
		_, _ = opened.Readdirnames(maxRefreshed)
		opened.Close()
	}
}

// Inode tells what is at a path from what was there before; 0 if there is nothing.
func Inode(dir, below string) uint64 {
	Refresh(dir, below)
	var found syscall.Stat_t
	if syscall.Lstat(path.Join(dir, below), &found) != nil {
		return 0
	}
	return found.Ino
}

// AwaitInode waits until a path leads to the inode that another machine found there at some time; 0: to any. If it doesn't
// when all caches from before have expired, the path has changed since, and this machine is right.
func AwaitInode(ctx context.Context, dir, below string, inode uint64, seen time.Time) {
	ctx, cancel := context.WithTimeout(ctx, min(CacheTime, time.Until(seen.Add(CacheTime))))
	defer cancel()
	for cachesNames(dir) && Inode(dir, below) != inode && inode != 0 {
		if !backoff.Sleep(ctx, time.Second) {
			return
		}
	}
}

// RefreshTree has this machine ask again for the sizes and times of all files below a path of a directory.
func RefreshTree(ctx context.Context, dir, below string) {
	if !cachesNames(dir) {
		return
	}
	root, err := tree.OpenRoot(dir)
	if err != nil {
		return
	}
	defer root.Close()
	_ = root.Walk(below, tree.Visitor{ // whoever reads the files next meets the same errors
		Enter:  func(n *tree.Node) error { n.Revalidate(); return ctx.Err() },
		Failed: func(*tree.Node, error) error { return nil },
	})
}
