package files

import (
	"context"
	"io"
	"time"

	"starling/api/client"
	"starling/cmd/starling/internal/display"
	"starling/node/data/transfer"
	"starling/node/data/tree"
)

// copyAll copies the sources, and gives report the outcome of each in their order, until that fails. Files go
// many at a time, since each waits a round trip or two. The largest wait for their turn, and so do those that
// fail: on a busy link, a user gets few transfers at a time.
func (k *copier) copyAll(ctx context.Context, sources []*source, to target, report func(*source, error) error) error {
	independent := to.directory && areDistinctFiles(sources, to)
	goesEarly := func(from *source) bool { return independent && from.bytes <= transfer.WindowShare }
	var earlyBytes int64
	for _, from := range sources {
		if goesEarly(from) {
			earlyBytes += from.bytes
		}
	}
	together := display.NewTransfer(k.line, time.Now, "copying", earlyBytes)
	copying, stop := context.WithCancel(ctx) // in an outage, each would use up its tries
	defer stop()
	return client.InOrder(ctx, sources, client.JobsAtOnce, func(_ context.Context, from *source) (copied bool) {
		if !goesEarly(from) || copying.Err() != nil {
			return false
		}
		own := &copier{
			app: k.app.WithNotes(io.Discard, 0), client: k.client, overwrite: k.overwrite, written: map[string]bool{},
			line: display.NewProgress(io.Discard, false, 0), shared: together,
		}
		early := *from // copy keeps its state there
		err := own.copy(copying, &early, to)
		if isOutage(err) {
			stop()
		}
		k.kept.Add(own.kept.Load())
		return err == nil && own.failures == 0
	}, func(from *source, copied bool) error {
		var err error
		if !copied {
			err = k.copy(ctx, from, to)
		}
		if err = report(from, err); err != nil {
			stop()
		}
		return err
	})
}

// areDistinctFiles reports whether there are several sources, and their order makes no difference. It does for a link
// at the target's site, which may lead to a file that another source replaces.
func areDistinctFiles(sources []*source, to target) bool {
	names := map[string]bool{}
	for _, s := range sources {
		if s.top.Kind != tree.File || names[s.name] || s.isLink && to.remote && s.remote.Node == to.at.Node {
			return false
		}
		names[s.name] = true
	}
	return len(sources) > 1
}
