package filestore

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/data/tree"
	"starling/node/store"
)

// runsDirectory is where the runs of workflows have directories in a home, each called as its
// session.
const runsDirectory = ".runs"

// sweeping says what is removed from homes.
type sweeping struct {
	Now time.Time
	// Before and RunsBefore are zero if nothing expires.
	Before, RunsBefore time.Time
	Ended              map[string]bool     // runs, by the names of their directories
	InUse              map[string][]string // the paths that jobs name, by home
}

// Sweep removes from homes the files that nobody has written or read for long enough, and
// directories that are left empty, but nothing that one of some jobs names. Those of runs go earlier, but none while live says that its
// session has not ended. It also removes what broken writes have left in any store.
func (svc *Service) Sweep(ctx context.Context, now time.Time, live func(run identity.UUID) bool, jobs ...*store.Session) error {
	var errs []error
	for _, n := range svc.named {
		if t, ok := n.Place.(*Tree); ok && !t.ReadOnly {
			errs = append(errs, t.sweepScratch(now))
		}
	}
	if h := svc.homes; h != nil {
		s, err := svc.planSweep(ctx, now, live, jobs)
		if err == nil {
			_, err = onHomes(ctx, h, "sweep homes", h.sweep, s)
		}
		errs = append(errs, err)
	}
	return errors.Join(errs...)
}

func (svc *Service) planSweep(ctx context.Context, now time.Time, live func(identity.UUID) bool, jobs []*store.Session) (sweeping, error) {
	h, s := svc.homes, sweeping{Now: now, Ended: map[string]bool{}, InUse: map[string][]string{}}
	retention := svc.node.UserFileLimits.HomeRetention
	if retention == 0 {
		return s, nil
	}
	s.Before, s.RunsBefore = now.Add(-retention), now.Add(-cmp.Or(svc.node.RunRetention, retention))
	for _, job := range jobs {
		asked, err := svc.node.RequestOf(job)
		if err != nil {
			return s, err
		}
		homes := map[string]string{ivoa.StoreHome: nameOf(string(job.Owners.User.ID)), ivoa.StoreProposal: h.ofProposal(string(job.Owners.Proposal.ID)).Name}
		for _, p := range InputsOf(asked) {
			if at := p.At(); identity.NodeName(at.Node) == svc.node.Name && homes[at.Store] != "" && !slices.Contains(s.InUse[homes[at.Store]], at.Path) {
				s.InUse[homes[at.Store]] = append(s.InUse[homes[at.Store]], at.Path)
			}
		}
	}
	runs, err := onHomes(ctx, h, "list runs", h.runs, none{})
	for _, name := range runs {
		id, err := identity.ParseUUID(name)
		s.Ended[name] = err != nil || !live(id)
	}
	return s, err
}

// runs lists what the homes have in their directories of runs.
func (h *homes) runs(context.Context, none) (runs []string, err error) {
	all, err := names(h.dir)
	for _, name := range all {
		if root, err := tree.OpenRoot(filepath.Join(h.dir, name)); err == nil {
			_ = root.Walk(runsDirectory, tree.Visitor{Enter: func(n *tree.Node) error { // what isn't listed stays
				runs = append(runs, n.Name)
				return fs.SkipDir
			}})
			root.Close()
		}
	}
	return runs, err
}

func (h *homes) sweep(ctx context.Context, s sweeping) (none, error) {
	all, err := names(h.dir)
	errs, remove := []error{err}, sweepFiles
	if h.large {
		remove = sweepWhole
	}
	for _, name := range all {
		home := &Tree{Dir: filepath.Join(h.dir, name), large: h.large}
		if errs = append(errs, home.sweepScratch(s.Now)); s.Before.IsZero() {
			continue
		}
		spared := map[string]bool{runsDirectory: true, scratch: true}
		for _, at := range s.InUse[name] {
			for _, top := range home.markUsed(at) {
				spared[top] = true
			}
		}
		if mark, err := os.Stat(useMark(home.Dir)); !spared[""] && (err != nil || mark.ModTime().Before(s.Before)) {
			errs = append(errs, remove(ctx, home.Dir, "", s.Before, func(name string) bool { return spared[name] }))
		}
		if !spared[""] && !spared[runsDirectory+"/"] {
			errs = append(errs, remove(ctx, home.Dir, runsDirectory, s.RunsBefore, func(name string) bool { return !s.Ended[name] || spared[runsDirectory+"/"+name] }))
		}
	}
	return none{}, errors.Join(errs...)
}

// useMark is the file whose time says when a job last had all of a home. It lies beside that, out of jobs' reach.
func useMark(home string) string {
	return filepath.Join(filepath.Dir(home), "."+filepath.Base(home)+".used")
}

// markUsed notes that a job uses a path of a large home, since the file system may note no reading. It returns the
// entries by which the path is reached, at the top of the home or of its runs. An empty name is all of them.
func (t *Tree) markUsed(at string) (tops []string) {
	_ = t.in(at, func(root *os.Root, name string) error {
		paths := []string{at}
		if real, err := t.resolveAny(root, name); err == nil {
			paths = append(paths, real)
		}
		for _, p := range paths {
			top, below, _ := strings.Cut(p, "/")
			if run, _, _ := strings.Cut(below, "/"); top == runsDirectory {
				top += "/" + run
			}
			switch tops = append(tops, top); {
			case !t.large:
			case top == "":
				_ = os.WriteFile(useMark(t.Dir), []byte("\n"), 0o600)
			default:
				_ = root.Chtimes(top, time.Now(), time.Time{})
			}
		}
		return nil
	})
	return tops
}

var errInUse = errors.New("it was used")

// sweepWhole is sweepFiles for a large home. An entry of the directory goes only when nothing in it was used, and at
// one stroke: a Measurement Set without its unread columns is destroyed.
func sweepWhole(ctx context.Context, home, dir string, before time.Time, spared func(name string) bool) error {
	root, err := tree.OpenRoot(home)
	if err != nil {
		return err
	}
	defer root.Close()
	var old []string
	err = root.Walk(dir, tree.Visitor{Enter: func(n *tree.Node) error {
		if !spared(n.Name) && lastUse(n).Before(before) {
			old = append(old, n.Path())
		}
		return fs.SkipDir
	}})
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, tree.ErrNoDirectory) {
		return nil
	}
	unused := tree.Visitor{
		Enter: func(n *tree.Node) error {
			if !lastUse(n).Before(before) {
				return errInUse
			}
			return ctx.Err()
		},
		Failed: func(_ *tree.Node, err error) error {
			if errors.Is(err, fs.ErrPermission) { // it was locked as long ago as its own time says
				return nil
			}
			return err
		},
	}
	for _, name := range old {
		if used := root.Walk(name, unused); used != nil && !errors.Is(used, tree.ErrNoDirectory) && !errors.Is(used, fs.ErrPermission) {
			continue
		}
		top, gone := root.Lookup(name)
		if gone != nil || unused.Enter(top) != nil { // a job has begun meanwhile
			continue
		}
		if top.Kind() == tree.Directory {
			_ = top.Chmod(0o700) // else it can't get another parent
		}
		trash := path.Join(scratch, rand.Text())
		err = cmp.Or(err, tree.Rename(home, name, home, trash), root.RemoveAll(trash))
	}
	return cmp.Or(err, ctx.Err())
}

// sweepFiles removes what was last used before a time from a directory of a home, except the names
// directly in it that are spared.
func sweepFiles(ctx context.Context, home, dir string, before time.Time, spared func(name string) bool) error {
	root, err := tree.OpenRoot(home)
	if err != nil {
		return err
	}
	defer root.Close()
	locked := func(n *tree.Node) bool { return n.Mode()&0o700 != 0o700 }
	err = root.Walk(dir, tree.Visitor{
		Enter: func(n *tree.Node) error {
			switch {
			case n.Depth == 0 && spared(n.Name):
				return fs.SkipDir
			case !lastUse(n).Before(before):
			case n.Kind() != tree.Directory:
				_ = n.Remove()
			case locked(n): // else nothing in it could go
				_ = n.Chmod(n.Mode() | 0o700)
			}
			return ctx.Err()
		},
		Leave: func(n *tree.Node) error {
			if lastUse(n).Before(before) && n.Remove() != nil && locked(n) { // it stays unless it is empty
				_ = n.Chmod(n.Mode())
			}
			return nil
		},
		Failed: func(*tree.Node, error) error { return nil },
	})
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, tree.ErrNoDirectory) {
		return nil
	}
	return err
}

// lastUse is when a file was last written, read, moved or made; of a directory, when anything
// in it was made or removed.
func lastUse(n *tree.Node) time.Time {
	times := []time.Time{n.Changed(), time.Unix(n.Stat.Mtim.Unix())}
	if n.Kind() != tree.Directory { // which the sweep reads itself
		times = append(times, time.Unix(n.Stat.Atim.Unix()))
	}
	return slices.MaxFunc(times, time.Time.Compare)
}
