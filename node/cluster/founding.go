package cluster

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"starling/consensus/boltfile"
	"starling/federation/backoff"
	"starling/federation/membership"
)

// unclaimed refuses to begin a federation while members of another one know this node: it
// belonged to them, and has lost its data. Their log calls its members, and those that it
// misses, more often than twice an election.
func unclaimed(ctx context.Context, c *Cluster) error {
	listening, cancel := context.WithTimeout(ctx, 2*timingOf(c.config).Election+foundingMargin)
	defer cancel()
	c.slog.Info("listening whether this node already belongs to a federation")
	for backoff.Sleep(listening, foundingPause) {
		if federation, node := c.port.Promised(); federation != "" {
			return fmt.Errorf("this node is to begin a new federation (federation.bootstrap), but it is a member of federation %s, whose node %s is calling it: has it lost its data? "+
				"To return, replace bootstrap by join, with the gossip address of %s, or restore a backup of %s. "+
				"To begin another federation all the same, first run `starling nodes remove %s` there", federation, node, node, c.name, c.name)
		}
	}
	return ctx.Err()
}

const (
	// foundingMargin is for the way of a call, and a busy machine.
	foundingMargin = 250 * time.Millisecond
	foundingPause  = 20 * time.Millisecond
)

// RestoredDir has the state and the log of a node that was the only member when its backup was made, until it has started.
const RestoredDir = "restored-record"

// takeUpRestored continues from that record, unless sites have joined since: they have a newer one.
func (c *Cluster) takeUpRestored(ctx context.Context, o Options) error {
	dir := filepath.Join(o.Dir, RestoredDir)
	files, err := os.ReadDir(dir)
	if errors.Is(err, fs.ErrNotExist) || len(o.Config.Join) > 0 || HasPeers(o.Dir) {
		return nil
	}
	if err == nil {
		err = unclaimed(ctx, c)
	}
	for i := 0; err == nil && i < len(files); i++ {
		err = boltfile.ReplaceFile(filepath.Join(dir, files[i].Name()), filepath.Join(o.Dir, files[i].Name()))
	}
	return err
}

// HasPeers reports whether the node of a data directory knew other members. It is true if that can't be told.
func HasPeers(dir string) bool { return membership.HasPeers(filepath.Join(dir, PeersFile)) }
