package daemon

import (
	"cmp"
	"path/filepath"

	"github.com/prometheus/client_golang/prometheus"

	"starling/node/config"
	"starling/node/data/cache"
	"starling/node/data/transfer"
)

// openCache opens the cache of the data that sessions read; nil where the site has none.
func openCache(c config.Config, metrics prometheus.Registerer, stops *stack) (*cache.Cache, error) {
	if c.Cache.Space == 0 {
		return nil, nil
	}
	dir := cmp.Or(c.Cache.Dir, filepath.Join(c.Data, cacheDir))
	stager := transfer.New(transfer.Options{
		Allow: c.Outbound.Ranges(), AllowPrivate: c.Executor.Staging.AllowPrivate, Overall: c.Executor.Staging.Timeout, MaxBytes: c.Cache.Most(),
		Proxy: c.Outbound.Route(),
		Tries: 30, // a quarter of an hour: what has come of a large file is worth waiting for
	})
	kept, err := cache.Open(cache.Options{
		Dir: dir, Space: int64(c.Cache.Space), Largest: c.Cache.Most(), Stager: stager,
		// A cache that took all but the reserve would keep the node from making offers.
		Reserve: 2 * config.DiskReserve(dir), Free: func() (uint64, error) { return config.FreeSpace(dir) },
	})
	if err != nil {
		stager.Close()
		return nil, err
	}
	stops.push(func() error { kept.Close(); stager.Close(); return nil })
	metrics.MustRegister(
		prometheus.NewGaugeFunc(prometheus.GaugeOpts{
			Name: "starling_cache_bytes", Help: "Bytes of the data that the cache keeps, or is getting.",
		}, func() float64 { return float64(kept.Counts().Used) }),
		prometheus.NewCounterFunc(prometheus.CounterOpts{
			Name: "starling_cache_hits_total", Help: "Files that sessions asked for and that the cache had, or was getting.",
		}, func() float64 { return float64(kept.Counts().Hits) }),
		prometheus.NewCounterFunc(prometheus.CounterOpts{
			Name: "starling_cache_misses_total", Help: "Files that sessions asked for and that the cache had to get.",
		}, func() float64 { return float64(kept.Counts().Misses) }),
	)
	return kept, nil
}
