package filestore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"starling/api/ivoa"
	"starling/node/data/atomicfile"
	"starling/node/data/tree"
	"starling/node/owner"
	"starling/node/problem"
	"starling/node/site"
	"starling/node/store"
	"starling/node/worker"
)

// A site that adds a shared directory has its homes moved there. One that can't be renamed is copied to home.incoming
// in the shared directory. The original's move to .copied, beside it, then says that the copy is whole: before it the copy is
// made again after a crash, and after it only the last two steps are repeated, to adopt the copy and remove the original.
const (
	incomingSuffix = ".incoming"
	// leftSuffix marks an original that stays, since not all of it could be read.
	leftSuffix = ".left"
)

// copiedDir and leftDir lie among the former homes, whose directory may be a mount point.
func (svc *Service) copiedDir() string { return filepath.Join(svc.node.FormerHome, ".copied") }
func (svc *Service) leftDir() string   { return filepath.Join(svc.node.FormerHome, leftSuffix) }

// formerHomes lists the homes and trashes that have yet to be copied.
func (svc *Service) formerHomes() ([]string, error) {
	all, err := names(svc.node.FormerHome)
	return slices.DeleteFunc(all, func(name string) bool {
		return strings.HasPrefix(name, ".") && !isTrash(name) || name == "lost+found"
	}), err
}

func (h *homes) ready() error {
	if h.moving.Load() {
		return &problem.Problem{Code: problem.CodeUnavailable, RetryAfter: 5 * time.Second,
			Detail: "this site's homes have yet to be moved to its shared directory; try again"}
	}
	return nil
}

// Warnings says what keeps users from their homes.
func (svc *Service) Warnings() []string {
	if svc.homes != nil && svc.homes.moving.Load() {
		return []string{"homes can't be used until they have been moved to shared.directory; the log says if that fails"}
	}
	return nil
}

// beginMove moves the homes before the node starts. Behind a socket, which may come later, Run goes on trying.
func (svc *Service) beginMove() error {
	h := svc.homes
	if svc.node.FormerHome == "" {
		return nil
	}
	all, err := svc.formerHomes()
	if _, finished := os.Stat(svc.copiedDir()); err != nil || len(all) == 0 && finished != nil {
		return err
	}
	job, err := svc.mounting(func(_ *store.Session, at ivoa.Stored) bool { return svc.configured(at.Store) == nil })
	if job != nil { // what it wrote after the copy would be lost
		err = fmt.Errorf("the homes can't move to shared.directory while job %s has a home mounted: remove that key, and shared.marker from the data directory, until the job has ended", job.ID)
	}
	if err != nil {
		return err
	}
	h.moving.Store(true)
	if err := svc.moveHomes(context.Background(), none{}); h.owner == nil {
		return err
	}
	return nil
}

// Run does the background work on homes until ctx ends.
func (svc *Service) Run(ctx context.Context) {
	switch h := svc.homes; {
	case h == nil || !h.large:
	case h.owner == nil:
		h.runCounter(ctx)
	case h.moving.Load():
		mover := site.NewWorker(svc.node, svc.moveHomes, worker.Options[none]{Name: "homes-move"})
		mover.Add(none{})
		mover.Run(ctx)
	}
}

func (svc *Service) moveHomes(ctx context.Context, _ none) error {
	if err := owner.Check(svc.homes.monitor); err != nil {
		return err
	}
	from := svc.node.FormerHome
	svc.node.Log.Info("homes are being moved to the shared directory", "from", from, "to", svc.homes.dir)
	all, err := svc.formerHomes()
	err = cmp.Or(err, svc.finishCopied(ctx))
	for i := 0; i < len(all) && err == nil; i++ {
		err = svc.moveHome(ctx, all[i])
	}
	if err != nil {
		err = fmt.Errorf("move the homes in %s to shared.directory: %w", from, err)
		svc.node.Log.Warn("homes can't be moved at present", "error", err)
		return err
	}
	_, _ = os.Remove(svc.copiedDir()), os.Remove(from) // unless it is a mount point, or something is left
	svc.homes.moving.Store(false)
	return nil
}

func (svc *Service) moveHome(ctx context.Context, name string) error {
	_ = os.Remove(useMark(filepath.Join(svc.node.FormerHome, name)))
	if h := svc.homes; h.owner == nil {
		left, err := h.merge(filepath.Join(svc.node.FormerHome, name), name)
		if svc.noteTaken(name, left); !errors.Is(err, unix.EXDEV) {
			return err
		}
	}
	return svc.copyHome(ctx, name)
}

func (svc *Service) copyHome(ctx context.Context, name string) (err error) {
	h, from := svc.homes, svc.node.FormerHome
	var unread []string
	entries := entriesOf(ctx, filepath.Join(from, name), &unread)
	if h.owner == nil {
		err = h.copyIn(ctx, name, entries)
	} else {
		_, err = owner.Call[none](ctx, h.owner, "copy home", name, sending(entries))
	}
	if err != nil {
		return err
	}
	done := name
	if len(unread) > 0 {
		done += leftSuffix
		svc.node.Log.Warn("some files of a home can't be copied, so the original stays", "at", filepath.Join(svc.leftDir(), name), "files", tree.Some(unread))
	}
	if err := os.MkdirAll(svc.copiedDir(), 0o700); err != nil {
		return err
	}
	if err := os.Rename(filepath.Join(from, name), filepath.Join(svc.copiedDir(), done)); err != nil {
		return err
	}
	if err := errors.Join(atomicfile.SyncDirectory(svc.copiedDir()), atomicfile.SyncDirectory(from)); err != nil {
		return err
	}
	return svc.finishCopied(ctx)
}

// finishCopied adopts the copies that are whole, and removes their originals.
func (svc *Service) finishCopied(ctx context.Context) error {
	h := svc.homes
	all, err := names(svc.copiedDir())
	if err != nil {
		return err
	}
	for _, done := range all {
		old := filepath.Join(svc.copiedDir(), done)
		name, stays := strings.CutSuffix(done, leftSuffix)
		left, err := owner.Run(ctx, h.owner, h.monitor, "adopt home", h.adopt, name)
		if err != nil {
			return err
		}
		if svc.noteTaken(name, left); !stays && tree.RemoveAll(old) == nil {
			continue
		}
		if err := cmp.Or(os.MkdirAll(svc.leftDir(), 0o700), os.Rename(old, filepath.Join(svc.leftDir(), name))); err != nil {
			return err
		}
	}
	return nil
}

func (svc *Service) noteTaken(name, left string) {
	if left != "" {
		svc.node.Log.Warn("a home in the shared directory had the same paths; the older files are in a directory of it", "home", name, "directory", left)
	}
}

// entriesOf feeds all that is in a directory, and notes what can't be read. Named pipes and sockets hold nothing.
func entriesOf(ctx context.Context, dir string, unread *[]string) feed {
	failed := func(n *tree.Node, _ error) error {
		*unread = append(*unread, n.Path())
		return nil
	}
	return func(put putFunc) error {
		return tree.Walk(dir, tree.Visitor{Failed: failed, Enter: func(n *tree.Node) error {
			if isScratch(n) || n.Kind() == tree.Omitted {
				return fs.SkipDir
			}
			e, err := n.Entry()
			if err != nil || n.PathLength() > tree.MaxPath {
				return cmp.Or(failed(n, err), fs.SkipDir)
			}
			if e.Kind != tree.File {
				return cmp.Or(ctx.Err(), put(e, nil))
			}
			file, err := n.Open()
			if err != nil {
				return failed(n, err)
			}
			defer file.Close()
			return put(e, wholeFile{file})
		}})
	}
}

// copyIn writes a home beside the others, in place of an unfinished copy.
func (h *homes) copyIn(ctx context.Context, name string, entries feed) error {
	dir := filepath.Join(h.dir+incomingSuffix, name)
	if err := cmp.Or(tree.RemoveAll(dir), os.MkdirAll(dir, 0o700)); err != nil {
		return err
	}
	w, err := tree.NewWriter(dir)
	if err != nil {
		return err
	}
	if err := cmp.Or(entries(func(e tree.Entry, content io.Reader) error {
		if whole, is := content.(wholeFile); is {
			return w.Clone(ctx, e, whole.File)
		}
		return w.Put(e, content)
	}), w.Close()); err != nil {
		return err
	}
	root, err := os.OpenRoot(dir)
	if err != nil {
		return err
	}
	defer root.Close()
	return syncFileSystem(root)
}

// adopt makes a whole copy part of the home of its name, unless that was done before.
func (h *homes) adopt(_ context.Context, name string) (left string, err error) {
	defer os.Remove(h.dir + incomingSuffix)
	dir := filepath.Join(h.dir+incomingSuffix, name)
	if _, err := os.Lstat(dir); errors.Is(err, fs.ErrNotExist) {
		return "", nil
	}
	return h.merge(dir, name)
}
