package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/netip"
	"os"
	"path/filepath"
	"syscall"
	"time"

	"starling/deploy/test/far"
	"starling/deploy/test/faults/check"
	"starling/deploy/test/faults/load"
	"starling/deploy/test/launch"
	"starling/federation/identity"
)

// patience is how long any part of a run may take on a busy machine.
const patience = 3 * time.Minute

// federation is five sites in containers, under load.
type federation struct {
	*launch.Cluster
	random *rand.Rand
	load   *load.Load
	cuts   []check.Cut  // what the check must know of
	small  *launch.Site // whose data are on a disk of their own
	lost   *launch.Site // that was killed for good
	images launch.Images
	wan    *far.Switch  // nil: the nodes are near each other
	weigh  func() error // gives the machine's processors back
}

// begin builds the program and its images, and starts the sites.
func begin(ctx context.Context, random *rand.Rand, distance far.Distance) (_ *federation, err error) {
	ctx, cancel := context.WithTimeout(ctx, 2*patience)
	defer cancel()
	dir, err := os.MkdirTemp("", "starling-faults-")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	program := filepath.Join(dir, "starling")
	if err := launch.Build(ctx, program); err != nil {
		return nil, err
	}
	f := &federation{random: random, weigh: func() error { return nil }}
	if f.images, err = launch.BuildImages(ctx, program); err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, f.end(context.WithoutCancel(ctx), false))
		}
	}()
	const programs = 11 // five nodes, as many executors, the issuer
	if f.weigh, err = launch.Favour(programs); err != nil {
		return nil, err
	}
	f.Cluster, err = launch.NewCluster(ctx, launch.ClusterOptions{
		Images: f.images, HealthEvery: time.Hour, // nobody heeds it here
		Set: map[string]string{"offers.holdTime": "10s", "sessions.lease": "15s", "sessions.takeover": "20s"},
	})
	if err != nil {
		return nil, err
	}
	for _, s := range f.Sites { // the load brings executors of its own
		s.Set["auth.roles"] = fmt.Sprintf(`[{role: user, user: "*"}, {role: operator, group: %q}, {role: auditor, group: %q},
			{role: accountant, group: %q}, {role: executor, user: %q}, {role: executor, user: %q}]`,
			launch.Operators, launch.Auditors, launch.Accountants, s.Name+"-executor", load.Executor.Name)
	}
	small := f.Sites[random.IntN(len(f.Sites))]
	if err := mountSmallDisk(small.Data); err != nil {
		return nil, err
	}
	f.small = small
	if distance != (far.Distance{}) {
		f.wan = far.NewSwitch(distance)
	}
	if err := f.Up(ctx); err != nil {
		return nil, err
	}
	return f, f.keepDistance(ctx)
}

// keepDistance puts the nodes far apart, if they are to be. One that starts is near the others until this is called.
func (f *federation) keepDistance(ctx context.Context) error {
	if f.wan == nil {
		return nil
	}
	nodes := map[netip.Addr]int{}
	for _, s := range f.living() {
		address, err := s.Node.Address(ctx, launch.WAN)
		if err != nil {
			return err
		}
		if nodes[address], err = s.Node.PID(ctx); err != nil {
			return err
		}
	}
	return f.wan.Connect(nodes)
}

// dropDistance brings the nodes near each other.
func (f *federation) dropDistance() error {
	wan := f.wan
	if f.wan = nil; wan == nil {
		return nil
	}
	return wan.Close()
}

// mountSmallDisk has a directory be a file system that is soon full.
func mountSmallDisk(dir string) error {
	var owner syscall.Stat_t
	if err := syscall.Stat(dir, &owner); err != nil {
		return err
	}
	options := fmt.Sprintf("size=1300m,mode=700,uid=%d,gid=%d", owner.Uid, owner.Gid)
	if err := syscall.Mount("starling-faults", dir, "tmpfs", 0, options); err != nil {
		return fmt.Errorf("mount a small disk at %s: %w", dir, err)
	}
	return nil
}

// end removes all that was made, but for what explains a failure.
func (f *federation) end(ctx context.Context, keep bool) error {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	errs := []error{f.dropDistance()}
	if f.Cluster != nil {
		for _, s := range f.Sites {
			_ = s.Node.Unpause(ctx) // or it couldn't be ended
			if keep {
				errs = append(errs, os.WriteFile(filepath.Join(f.Dir, s.Name+".log"), []byte(s.Node.Said(0)), 0o600))
			}
		}
		errs = append(errs, f.Down(ctx))
		if keep && f.small != nil {
			errs = append(errs, os.CopyFS(f.small.Data+".copy", os.DirFS(f.small.Data)))
		}
		if f.small != nil {
			errs = append(errs, syscall.Unmount(f.small.Data, 0))
		}
		if keep {
			fmt.Fprintln(os.Stderr, "faults: logs, data and the record are in", f.Dir)
		} else {
			errs = append(errs, os.RemoveAll(f.Dir))
		}
		errs = append(errs, f.Close())
	}
	return errors.Join(append(errs, f.images.Remove(ctx), f.weigh())...)
}

// asUsersSeeThem are the sites as the load and the check reach them.
func (f *federation) asUsersSeeThem() (sites []load.Site) {
	groups := map[identity.Role]string{
		identity.RoleOperator: launch.Operators, identity.RoleAuditor: launch.Auditors, identity.RoleAccountant: launch.Accountants,
	}
	for _, s := range f.living() {
		sites = append(sites, load.Site{Name: s.Name, URL: s.URL, Client: s.Client(), Token: func(who load.Person) (string, error) {
			var in []string
			for _, role := range who.Roles {
				if group := groups[role]; group != "" {
					in = append(in, group)
				}
			}
			return f.Token(who.Name, in...)
		}})
	}
	return sites
}

// until waits for a condition, and says what is missing if it never comes true.
func until(ctx context.Context, holds func() error) error {
	for {
		err := holds()
		if err == nil {
			return nil
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("%w: %w", context.Cause(ctx), err)
		case <-time.After(50 * time.Millisecond):
		}
	}
}

// log is a node's view of the log that all share.
type log struct {
	Leader                string
	Term, Applied, Commit uint64
}

func (f *federation) logOf(ctx context.Context, s *launch.Site) (l log, err error) {
	token, err := f.Token("faults", launch.Operators)
	if err != nil {
		return l, err
	}
	err = s.API(token, 5*time.Second).Get(ctx, "/federation/log", &l)
	return l, err
}

// leader waits until some sites follow the same one, which isn't old, and returns it.
func (f *federation) leader(ctx context.Context, of []*launch.Site, old *launch.Site) (leader *launch.Site, err error) {
	return leader, until(ctx, func() error {
		named := map[string]bool{}
		for _, s := range of {
			l, err := f.logOf(ctx, s)
			if err != nil {
				return err
			}
			named[l.Leader], leader = true, f.Site(l.Leader)
		}
		if len(named) > 1 || leader == nil || leader == old {
			return fmt.Errorf("no new leader: %v", named)
		}
		return nil
	})
}

// settled waits until the sites are one federation again: all take work and know each other,
// follow one leader, and have applied what any of them had.
func (f *federation) settled(ctx context.Context) error {
	if f.lost == nil {
		if err := f.Ready(ctx); err != nil {
			return err
		}
	}
	if _, err := f.leader(ctx, f.living(), f.lost); err != nil {
		return err
	}
	var last uint64
	for _, s := range f.living() {
		l, err := f.logOf(ctx, s)
		if err != nil {
			return err
		}
		last = max(last, l.Commit)
	}
	for _, s := range f.living() {
		if err := until(ctx, func() error {
			l, err := f.logOf(ctx, s)
			if err == nil && l.Applied < last {
				err = fmt.Errorf("%s has applied %d of %d entries", s.Name, l.Applied, last)
			}
			return err
		}); err != nil {
			return err
		}
	}
	return nil
}
