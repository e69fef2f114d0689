package request

import (
	"slices"

	"starling/api/despatch"
	"starling/node/data/cache"
	"starling/scheduling/bandwidth"
)

// What a site's cache has counts as lying there. Executors read it from their node, which also
// fetches for them what the cache takes.

// andCached adds to the copies of a file the one that the site's cache has. No replica is called
// as that is.
func (r *reader) andCached(found []copied, stage despatch.Stage) []copied {
	found = slices.DeleteFunc(found, func(c copied) bool { return c.source == bandwidth.Cache })
	for _, c := range found {
		stage.Location = c.location.Unredacted()
		if r.cache.Has(cache.WantOf(stage)) {
			return append(found, copied{source: bandwidth.Cache, location: c.location, place: c.place})
		}
	}
	return found
}
