package files

import (
	"context"
	"io"

	"starling/api/client"
	"starling/cmd/starling/internal/display"
	"starling/node/data/transfer"
	"starling/node/data/tree"
)

// copyAll copies the sources, and gives report the outcome of each in their order, until that fails. Files go
// many at a time, since each waits a round trip or two. Those that fill the link wait for their turn, and so do those that
// fail: on a busy link, a user gets few transfers at a time.
func (k *copier) copyAll(ctx context.Context, sources []*source, to target, report func(*source, error) error) error {
	independent := to.directory && areDistinctFiles(sources)
	return client.InOrder(ctx, sources, client.JobsAtOnce, func(ctx context.Context, from *source) (copied bool) {
		if !independent || from.bytes >= transfer.WindowBytes {
			return false
		}
		own := &copier{app: k.app.WithNotes(io.Discard, 0), client: k.client, written: map[string]bool{}, line: display.NewProgress(io.Discard, false, 0)}
		early := *from // copy keeps its state there
		return own.copy(ctx, &early, to) == nil && own.failures == 0
	}, func(from *source, copied bool) error {
		if !copied {
			return report(from, k.copy(ctx, from, to))
		}
		k.line.Show("copied " + from.label)
		return report(from, nil)
	})
}

// areDistinctFiles reports whether there are several sources, and their order makes no difference.
func areDistinctFiles(sources []*source) bool {
	names := map[string]bool{}
	for _, s := range sources {
		if s.top.Kind != tree.File || names[s.name] {
			return false
		}
		names[s.name] = true
	}
	return len(sources) > 1
}
