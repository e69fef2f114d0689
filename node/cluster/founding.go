package cluster

import (
	"context"
	"fmt"
	"time"

	"starling/federation/backoff"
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
