package node

import (
	"context"

	"starling/node/data/shared"
	"starling/node/site"
	"starling/node/worker"
)

// Monitor is that of site.Options.
func (b *Broker) Monitor() *shared.Monitor { return b.site.Monitor }

// watchShared follows the outages of the shared directory until ctx ends.
func (b *Broker) watchShared(ctx context.Context) {
	var watcher *worker.Worker[struct{}]
	var logged shared.Outage
	watcher = site.NewWorker(b.site, func(context.Context, struct{}) error {
		defer watcher.AddAfter(struct{}{}, shared.CheckEvery)
		_ = b.site.SharedUnreachable() // which notes an outage
		b.site.Engine.Decide(b.booking.NoteOutages)
		if outage := b.site.SharedOutage(); outage != logged {
			b.site.Log.Warn("the state of the shared directory has changed", "outage", string(outage))
			logged = outage
		}
		return nil
	}, worker.Options[struct{}]{Name: "shared-directory"})
	watcher.Add(struct{}{})
	watcher.Run(ctx)
}
