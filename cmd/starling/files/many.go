package files

import (
	"context"
	"errors"
	"net/http"
	"path"
	"slices"

	"starling/api/client"
	"starling/api/ivoa"
	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/place"
)

// finder is find for the places of a command, which it has looked up many at a time.
type finder func(place.Place) ([]found, error)

func findAll(ctx context.Context, a *cli.App, c *client.Client, places []place.Place) finder {
	type finding struct {
		all []found
		err error
	}
	known := map[place.Place]finding{}
	_ = client.InOrder(ctx, places, client.JobsAtOnce, func(ctx context.Context, p place.Place) (f finding) {
		if !isJob(p) { // finding a job may print
			f.all, f.err = find(ctx, a, c, p)
		}
		return f
	}, func(p place.Place, f finding) error {
		if !isJob(p) && !isBusy(f.err) {
			known[p] = f
		}
		return nil
	})
	return func(p place.Place) ([]found, error) {
		if f, is := known[p]; is {
			return f.all, f.err
		}
		return find(ctx, a, c, p)
	}
}

// isBusy reports whether a call was refused since its user had too many under way.
func isBusy(err error) bool {
	refused, is := errors.AsType[*client.Problem](err)
	return is && refused.Status == http.StatusTooManyRequests
}

// callEach makes a call for each item, and returns the errors in their order. The calls go many at a time, unless one of
// the places that they touch lies in another.
func callEach[T any](ctx context.Context, items []T, touched []ivoa.Stored, call func(context.Context, T) error) (failed []error) {
	limit := client.JobsAtOnce
	if overlap(touched) {
		limit = 1
	}
	if err := client.InOrder(ctx, items, limit, call, func(item T, err error) error {
		if isBusy(err) {
			err = call(ctx, item)
		}
		failed = append(failed, err)
		return ctx.Err()
	}); err != nil {
		return []error{err}
	}
	return failed
}

func overlap(places []ivoa.Stored) bool {
	all := placeSet{}
	for _, at := range places {
		all.add(at)
	}
	return slices.ContainsFunc(places, func(at ivoa.Stored) bool { return all.holders(at) > 1 })
}

// placeSet counts places, with or without a slash at their end.
type placeSet map[ivoa.Stored]int

func (s placeSet) add(at ivoa.Stored) {
	at.Path = path.Clean(at.Path)
	s[at]++
}

// holders counts those that are a place, or a directory above it.
func (s placeSet) holders(at ivoa.Stored) int {
	at.Path = path.Clean(at.Path)
	n := s[at]
	for at.Path != path.Dir(at.Path) {
		at.Path = path.Dir(at.Path)
		n += s[at]
	}
	return n
}
