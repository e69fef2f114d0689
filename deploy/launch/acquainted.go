package launch

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"time"
)

// Acquainted waits until each node knows what all others run.
func (f *Federation) Acquainted(ctx context.Context) error {
	for _, m := range f.Nodes {
		for {
			known, err := m.sitesKnown(ctx)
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

func (m *Member) sitesKnown(ctx context.Context) (known int, err error) {
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, m.URL+"/federation/nodes", nil)
	if err != nil {
		return 0, err
	}
	response, err := http.DefaultClient.Do(r)
	if err != nil {
		return 0, err
	}
	defer response.Body.Close()
	var answer struct {
		Nodes []struct {
			Alive bool
			Kinds []string
		}
	}
	err = json.NewDecoder(response.Body).Decode(&answer)
	for _, n := range answer.Nodes {
		if n.Alive && len(n.Kinds) > 0 {
			known++
		}
	}
	return known, err
}
