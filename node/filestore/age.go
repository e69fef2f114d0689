package filestore

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"slices"
	"time"

	"starling/federation/identity"
	"starling/node/data/tree"
)

// runsDirectory is where the runs of workflows have directories in a home, each called as its
// session.
const runsDirectory = ".runs"

// Sweep removes from homes the files that nobody has written or read for long enough, and
// directories that are left empty. Those of runs go earlier, but none while live says that its
// session has not ended. It also removes what broken writes have left in any store.
func (svc *Service) Sweep(ctx context.Context, now time.Time, live func(run identity.UUID) bool) error {
	homes, err := svc.homes.all()
	errs := []error{err}
	for _, n := range svc.named {
		if t, ok := n.Place.(*Tree); ok && !t.ReadOnly {
			errs = append(errs, t.sweepScratch(now))
		}
	}
	retention := svc.node.UserFileLimits.HomeRetention
	for _, home := range homes {
		errs = append(errs, home.sweepScratch(now))
		if retention == 0 {
			continue
		}
		errs = append(errs, sweep(ctx, home.Dir, "", now.Add(-retention), func(name string) bool {
			return name == runsDirectory || name == scratch
		}), sweep(ctx, home.Dir, runsDirectory, now.Add(-cmp.Or(svc.node.RunRetention, retention)), func(name string) bool {
			id, err := identity.ParseUUID(name)
			return err == nil && live(id)
		}))
	}
	return errors.Join(errs...)
}

// sweep removes what was last used before a time from a directory of a home, except the names
// directly in it that are spared.
func sweep(ctx context.Context, home, dir string, before time.Time, spared func(name string) bool) error {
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
