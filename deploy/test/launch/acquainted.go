package launch

import (
	"context"
	"fmt"
	"time"

	"starling/api/client"
)

// Acquainted waits until each node knows what all others run.
func (f *Federation) Acquainted(ctx context.Context) error {
	for _, m := range f.Nodes {
		for {
			known, err := sitesKnown(ctx, m.Get)
			if known == len(f.Nodes) {
				break
			}
			select {
			case <-ctx.Done():
				return fmt.Errorf("%s knows %d of %d sites (last error: %v): %w", m.Name, known, len(f.Nodes), err, ctx.Err())
			case <-time.After(50 * time.Millisecond):
			}
		}
	}
	return nil
}

// sitesKnown counts the living sites of which a node knows what they run.
func sitesKnown(ctx context.Context, get func(context.Context, string, any) error) (known int, err error) {
	var list client.NodeList
	err = get(ctx, "/federation/nodes", &list)
	for _, n := range list.Nodes {
		if n.Alive && n.Availability != nil && len(n.Kinds) > 0 {
			known++
		}
	}
	return known, err
}
