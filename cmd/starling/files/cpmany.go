package files

import (
	"bytes"
	"context"
	"io"

	"starling/api/client"
	"starling/cmd/starling/internal/display"
	"starling/node/data/tree"
)

// copyAll copies the sources, and gives report the outcome of each in their order, until that fails. Small files go
// many at a time, since each waits a round trip or two. The others wait for their turn.
func (k *copier) copyAll(ctx context.Context, sources []*source, to target, report func(*source, error) error) error {
	type outcome struct {
		notes    bytes.Buffer
		failures int
		err      error
	}
	independent := to.directory && areDistinctFiles(sources)
	return client.InOrder(ctx, sources, client.JobsAtOnce, func(ctx context.Context, from *source) *outcome {
		if !independent || from.bytes > tree.MaxPacked {
			return nil
		}
		o := new(outcome)
		own := &copier{app: k.app.WithNotes(&o.notes, 0), client: k.client, written: map[string]bool{}, line: display.NewProgress(io.Discard, false, 0)}
		o.err = own.copy(ctx, from, to)
		o.failures = own.failures
		return o
	}, func(from *source, o *outcome) error {
		if o == nil {
			return report(from, k.copy(ctx, from, to))
		}
		if k.failures += o.failures; o.failures > 0 && k.failures <= maxSaid {
			k.line.Clear()
			_, _ = o.notes.WriteTo(k.app.Err) // nobody is left to tell
		}
		k.line.Show("copied " + from.label)
		return report(from, o.err)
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
