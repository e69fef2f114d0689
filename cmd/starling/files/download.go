package files

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"starling/api/client"
	"starling/cmd/starling/internal/display"
	"starling/node/data/checksum"
	"starling/node/data/transfer"
	"starling/node/data/tree"
)

// isOutage reports whether an error would hit the remaining files too.
func isOutage(err error) bool {
	var refused *client.Problem
	return errors.As(err, new(*client.Unreachable)) || errors.Is(err, transfer.ErrStalled) || errors.As(err, &refused) && refused.Status >= 500
}

// note reports an entry that has failed, or returns why the others aren't worth trying.
func (k *copier) note(ctx context.Context, from *source, e tree.Entry, failure error) error {
	if ctx.Err() != nil || isOutage(failure) {
		return cmp.Or(ctx.Err(), failure)
	}
	if failure != nil {
		k.failEntry(from, e, failure)
	}
	return nil
}

// download makes a local file or directory of a source in a store.
func (k *copier) download(ctx context.Context, from *source, to string) error {
	if there, err := os.Lstat(to); err == nil && !there.IsDir() && from.top.Kind == tree.Directory && from.name != "" {
		return errNoDirectory(from, to)
	}
	if real, err := filepath.EvalSymlinks(to); err == nil { // cp writes through a link
		to = real
	}
	dir, name := to, ""
	if from.top.Kind == tree.File {
		dir, name = filepath.Split(to)
	}
	_, missing := os.Stat(to)
	into, err := tree.NewWriter(cmp.Or(dir, "."))
	if err != nil {
		return err
	}
	if k.overwrite != tree.OverwriteAll {
		k.skipExisting(from, existingIn(into, from.entries, name))
	}
	from.fetcher.Into, from.fetcher.Progress = into, k.progress
	err = from.fetcher.FetchAll(ctx, func(yield func(tree.Entry, string) bool) {
		for _, e := range from.entries {
			if !yield(e, cmp.Or(name, e.Path)) {
				return
			}
		}
	}, func(e tree.Entry, _ string, failure error) error { return k.note(ctx, from, e, failure) })
	if err := cmp.Or(err, into.Close()); err != nil || name != "" || from.name == "" && missing == nil { // one that only got content keeps its mode
		return err
	}
	return errors.Join(os.Chmod(to, from.top.Mode), os.Chtimes(to, from.top.Modified, from.top.Modified))
}

// errNoDirectory refuses a directory whose name is taken at the target, as GNU's cp does.
func errNoDirectory(from *source, to string) error {
	refusal := fmt.Sprintf("%s is a link or a file, and can't be replaced by a directory", tree.Printable(to))
	if linked, err := os.Stat(to); err == nil && linked.IsDir() {
		contents := strings.TrimSuffix(from.label, "/") + "/."
		refusal += fmt.Sprintf("; to copy into the directory that it leads to, type `starling cp -r %s %s`",
			display.ShellWord(contents), display.ShellWord(tree.Printable(to)))
	}
	return errors.New(refusal)
}

// existingIn returns what a directory has at the paths of some entries, or at the name that a single file gets.
func existingIn(dir *tree.Writer, entries []tree.Entry, name string) (there []tree.Entry) {
	for _, e := range entries {
		if found := dir.EntryAt(cmp.Or(name, e.Path)); found.Kind != 0 {
			there = append(there, found)
		}
	}
	return there
}

// print writes a file of a store to the standard output, a device or a pipe.
func (k *copier) print(ctx context.Context, from *source, to string) error {
	k.line.Clear()
	out, e := k.app.Out, from.entries[0]
	if e.Kind != tree.File {
		return errors.New(e.Reason)
	}
	if to != "-" && to != "/dev/stdout" {
		device, err := os.OpenFile(to, os.O_WRONLY, 0)
		if err != nil {
			return err
		}
		defer device.Close()
		out = device
	}
	if isRegularFile(out) { // the reader of a pipe may be using the terminal
		from.fetcher.Progress = k.progress
	}
	_, err := from.fetcher.Stream(ctx, e, out, checksum.NewHasher())
	return err
}

func isRegularFile(w io.Writer) bool {
	file, isFile := w.(*os.File)
	if !isFile {
		return false
	}
	info, err := file.Stat()
	return err == nil && info.Mode().IsRegular()
}
