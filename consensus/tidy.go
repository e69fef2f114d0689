package consensus

import "context"

// Tidy compresses this node's copy of the record and gives its free space back, as far as either is due.
func (l *Local) Tidy(ctx context.Context) error { return l.state.Tidy(ctx) }

// Tidy is described at Local.Tidy.
func (r *Raft) Tidy(ctx context.Context) error { return r.state.Tidy(ctx) }
