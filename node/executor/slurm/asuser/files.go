//go:build linux

package asuser

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"path/filepath"
	"strconv"
	"syscall"
	"time"

	"starling/node/data/tree"
	"starling/node/executor/slurm/jobscript"
)

// putFiles replaces a copy that isn't complete. A complete one may have results by now, and stays.
func (c *call) putFiles(ctx context.Context) error {
	if _, err := os.Lstat(filepath.Join(c.dir, sealFile)); !errors.Is(err, os.ErrNotExist) {
		return err
	}
	if err := ctx.Err(); err != nil { // after a stall, a later process may have made the copy
		return err
	}
	if err := tree.RemoveAll(c.dir); err != nil {
		return err
	}
	if err := os.Mkdir(c.dir, 0o700); err != nil {
		return err
	}
	if err := c.extract(ctx); err != nil {
		return err
	}
	return seal(ctx, c.dir)
}

func (c *call) putControl(ctx context.Context) error {
	if err := c.checkCopy(); err != nil {
		return err
	}
	return c.extract(ctx)
}

func (c *call) checkCopy() error {
	_, err := os.Lstat(c.dir)
	if errors.Is(err, os.ErrNotExist) {
		return finalError{fmt.Errorf("%s: %w", c.dir, errMissing)}
	}
	return err
}

// extract counts the bytes, since an archive that is cut between two entries looks whole.
func (c *call) extract(ctx context.Context) error {
	archive := &io.LimitedReader{R: c.conn, N: c.Bytes}
	if _, err := tree.Extract(ctx, archive, c.dir, math.MaxInt64); err != nil {
		return err
	}
	if _, err := io.Copy(io.Discard, archive); err != nil || archive.N > 0 {
		return errors.Join(io.ErrUnexpectedEOF, err)
	}
	return nil
}

func (c *call) getFile() error {
	dir := ""
	if c.Rank > 0 {
		dir = jobscript.MemberPrefix + strconv.Itoa(c.Rank)
	}
	_, _ = os.ReadDir(filepath.Join(c.dir, dir)) // a network file system then sees what another machine has made
	root, err := tree.OpenRoot(c.Directory)
	if err != nil {
		return err
	}
	defer root.Close()
	file, err := root.OpenBelow(filepath.Join(c.Name, dir), c.File)
	if tree.IsAbsent(err) || errors.Is(err, tree.ErrNoFile) || errors.Is(err, syscall.ELOOP) || errors.Is(err, syscall.ENXIO) || errors.Is(err, os.ErrPermission) {
		return errMissing // as far as the executor cares, also if its user has put something else there
	}
	if err != nil {
		return err
	}
	defer file.Close()
	info, err := tree.CurrentInfo(file)
	if err != nil {
		return err
	}
	size := min(max(0, info.Size()-c.Offset), c.Bytes)
	if err := c.reply(Reply{Bytes: size}); err != nil {
		return err
	}
	_, err = io.Copy(c.conn, io.NewSectionReader(file, c.Offset, size))
	return err
}

// measure leaves out holes, and counts hard links once. The executor measures exactly when it has the files back.
func (c *call) measure(ctx context.Context) error {
	var bytes int64
	var links tree.HardLinks
	err := tree.Walk(c.dir, tree.Visitor{
		Failed: func(*tree.Node, error) error { return nil },
		Enter: func(n *tree.Node) error {
			if n.Kind() != tree.File {
				return ctx.Err()
			}
			if first, _ := links.Visit(n); first {
				bytes += min(n.Stat.Size, n.Stat.Blocks*512)
			}
			return ctx.Err()
		},
	})
	if err != nil {
		return err
	}
	return c.reply(Reply{Bytes: bytes})
}

// remove takes the seal first, so that the rest of a removal that was killed is never taken for the job's changes.
func (c *call) remove() error {
	if err := os.Remove(filepath.Join(c.dir, sealFile)); err != nil && !errors.Is(err, os.ErrNotExist) {
		return err
	}
	return tree.RemoveAll(c.dir)
}

// EnvironmentsDir is work.EnvironmentsDir.
const EnvironmentsDir = "environments"

func (c *call) use() error {
	dir := filepath.Join(c.Directory, EnvironmentsDir)
	_, _ = os.ReadDir(dir) // as in getFile
	now := time.Now()
	if _, err := os.Lstat(filepath.Join(dir, c.File, "manifest.json")); err != nil { // a purge of old files may leave the directory
		return err
	}
	return os.Chtimes(filepath.Join(dir, c.File), now, now)
}
