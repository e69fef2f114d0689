//go:build linux

package slurm

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"

	lru "github.com/hashicorp/golang-lru/v2"
	"golang.org/x/time/rate"

	"starling/api/despatch"
	"starling/node/executor/batch"
	"starling/node/executor/container"
)

// System runs jobs with Slurm's commands.
type System struct {
	Options
	environment []string // of Slurm's commands
	// calls limits all commands, and estimates the part of them that users cause by asking.
	calls, estimates *rate.Limiter
	last             atomic.Pointer[cluster] // nil before the first survey
	listings         batcher[[]listed]
	listed           atomic.Int64 // when the last listing began, in Unix nanoseconds
	kills, signals   batcher[string]
	following        following
	helpers          *helpers
	associations     *lru.Cache[string, knownAssociations] // by login
	unusable         *lru.Cache[string, unusableLogin]     // by login
	addresses        *lru.Cache[string, []netip.Addr]      // of machines, by the names of their jobs
}

var (
	_ batch.Connecter = (*System)(nil)
	_ batch.Carrier   = (*System)(nil)
	_ batch.Follower  = (*System)(nil)
	_ batch.Watcher   = (*System)(nil)
	_ batch.Extender  = (*System)(nil)
	_ batch.Limited   = (*System)(nil)
	_ batch.Estimator = (*System)(nil)

	_ batch.ShellRunner = (*System)(nil)
)

// New doesn't ask Slurm anything yet.
func New(o Options) (*System, error) {
	o.GPUs = cmp.Or(o.GPUs, "--gres=gpu:{gpus}")
	o.Logger = cmp.Or(o.Logger, slog.Default())
	o.Process.Logger = o.Logger
	switch _, err := os.Stat(o.Program); {
	case o.AsUser != nil:
		o.AsUser = o.AsUser.withDefaults()
	case !filepath.IsAbs(o.Program):
		return nil, errors.New("slurm needs the path of starling on the machines that run jobs")
	case err != nil:
		return nil, fmt.Errorf("find starling for Slurm's machines: %w", err)
	}
	o.CallsPerMinute = cmp.Or(o.CallsPerMinute, DefaultCallsPerMinute)
	s := &System{Options: o, environment: environment(o.Config), calls: newLimiter(o.CallsPerMinute), estimates: newLimiter(o.CallsPerMinute / 2)}
	s.helpers = newHelpers(&s.Options)
	s.associations, _ = lru.New[string, knownAssociations](maxRemembered) // it refuses only a size below 1
	s.unusable, _ = lru.New[string, unusableLogin](maxRemembered)
	s.addresses, _ = lru.New[string, []netip.Addr](maxRemembered)
	return s, nil
}

// maxRemembered bounds the logins and the jobs of which something is kept that Slurm can be asked for again.
const maxRemembered = 10_000

// Close implements io.Closer. Jobs go on.
func (s *System) Close() error {
	s.helpers.close()
	return nil
}

// KeepsTime implements batch.Timekeeper. Only a job's shim knows when its program began, and for how long it was suspended.
func (s *System) KeepsTime() {}

// MayRunAsOtherUser implements batch.Impersonator: an image may name a user.
func (s *System) MayRunAsOtherUser(d *despatch.Despatch) bool {
	return slices.ContainsFunc(d.Sequence, func(a despatch.Action) bool {
		if a.Run == nil {
			return false
		}
		_, err := container.Parse(a.Run.Executable)
		return err == nil
	})
}
