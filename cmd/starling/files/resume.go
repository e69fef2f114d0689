package files

import (
	"context"
	"crypto/sha256"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"strings"
	"time"

	"starling/cmd/starling/internal/cli"
	"starling/node/data/tree"
)

// `cp -r a b` makes b, but b/a once b exists. So a repeated command resumes only if it knows that it has made b itself
// and not finished. An empty file on this machine says so: a mark at the target would be among the data that jobs read.

// markRetention is how long a mark lasts. Later the target is more likely in use than half copied.
const markRetention = 30 * 24 * time.Hour

// resumeDirectory makes the target of an unfinished copy its name again, instead of a directory to copy into. The
// caller reports to ended whether the copy is whole.
func (k *copier) resumeDirectory(ctx context.Context, from *source, to *target) (ended func(whole bool)) {
	if from.top.Kind != tree.Directory || from.name == "" || !k.recursive || to.stream || to.endsWithSlash() {
		return func(bool) {}
	}
	mark := k.markOf(from, *to)
	switch {
	case !to.directory:
		k.setMark(mark)
	case k.hasMark(mark):
		to.directory = false
		k.setMark(mark)
		cli.Say(k.app.Err, "resuming the unfinished copy of %s to %s", from.label, tree.Printable(to.typed))
	case to.lastName() == from.name:
		cli.Say(k.app.Err, "%s exists, so the copy is %[1]s/%s; to copy onto it, write the source as %s/.",
			tree.Printable(to.typed), tree.Printable(from.name), strings.TrimSuffix(from.label, "/"))
		fallthrough
	default:
		return func(bool) {}
	}
	return func(whole bool) {
		if whole || k.madeNoDirectory(ctx, to.operand) {
			_ = os.Remove(mark) // at worst the same command copies onto the target once more, and says so
		}
	}
}

func (k *copier) madeNoDirectory(ctx context.Context, o operand) bool {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Second) // the node may be why the copy has failed
	defer cancel()
	now, err := k.findTarget(ctx, o)
	return err == nil && !now.directory
}

func (o operand) endsWithSlash() bool {
	return o.remote && o.at.Directory() || !o.remote && strings.HasSuffix(o.typed, "/")
}

func (o operand) lastName() string {
	if o.remote {
		return path.Base(o.at.Path)
	}
	return filepath.Base(o.typed)
}

// markOf returns the file that marks a copy as unfinished; "" if this machine has no place for it.
func (k *copier) markOf(from *source, to target) string {
	dir := k.app.StateDir()
	if dir == "" {
		return ""
	}
	ends := []string{from.remote.Location(), to.at.Location(), k.client.Proposal}
	if from.local != "" {
		ends[0], _ = filepath.Abs(from.local)
	}
	if !to.remote {
		ends[1], _ = filepath.Abs(to.typed)
	}
	return filepath.Join(dir, "copies", fmt.Sprintf("%x", sha256.Sum256([]byte(strings.Join(ends, "\x00")))))
}

func (k *copier) hasMark(mark string) bool {
	info, err := os.Stat(mark)
	return err == nil && k.app.Now().Sub(info.ModTime()) < markRetention
}

// setMark also removes the marks that have expired. A copy goes ahead without one.
func (k *copier) setMark(mark string) {
	if mark == "" {
		return
	}
	dir := filepath.Dir(mark)
	others, _ := os.ReadDir(dir)
	for _, other := range others {
		if name := filepath.Join(dir, other.Name()); !k.hasMark(name) {
			_ = os.Remove(name)
		}
	}
	if os.MkdirAll(dir, 0o700) == nil {
		_ = os.WriteFile(mark, nil, 0o600)
	}
}
