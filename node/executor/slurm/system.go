//go:build linux

package slurm

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"
	"time"

	"starling/api/despatch"
	"starling/node/executor/batch"
	"starling/node/executor/container"
)

// System is a batch.System, a batch.Watcher, a batch.Extender and a batch.Connecter.
type System struct {
	Options
	environment []string // of Slurm's commands
	longest     longest
}

// longest is the most time that a job may have in the partition, as Slurm has said last; 0:
// any.
type longest struct{ nanoseconds atomic.Int64 }

func (l *longest) get() time.Duration  { return time.Duration(l.nanoseconds.Load()) }
func (l *longest) set(d time.Duration) { l.nanoseconds.Store(int64(d)) }

var (
	_ batch.Connecter = (*System)(nil)
	_ batch.Watcher   = (*System)(nil)
	_ batch.Extender  = (*System)(nil)
)

// New doesn't ask Slurm anything yet.
func New(o Options) (*System, error) {
	o.GPUs = cmp.Or(o.GPUs, "--gres=gpu:{gpus}")
	o.Logger = cmp.Or(o.Logger, slog.Default())
	o.Process.Logger = o.Logger
	if !filepath.IsAbs(o.Program) {
		return nil, errors.New("slurm needs the path of starling on the machines that run jobs")
	}
	if _, err := os.Stat(o.Program); err != nil {
		return nil, fmt.Errorf("find starling for Slurm's machines: %w", err)
	}
	return &System{Options: o, environment: environment(o.Config)}, nil
}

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
