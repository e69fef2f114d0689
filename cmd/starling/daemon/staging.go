package daemon

import (
	"log/slog"
	"os"
	"slices"

	"starling/api/despatch"
	"starling/node/config"
	"starling/node/data/transfer"
	"starling/node/executor/container/rootless"
)

// registerStaging adds to a backend's registration how it stages data.
func registerStaging(r *despatch.Registration, backend string, c config.Config, log *slog.Logger) {
	r.Kinds = append(r.Kinds, despatch.KindListing, despatch.KindChanges)
	if r.Simulated {
		return
	}
	if backend != "skaha" && !r.OtherPaths {
		r.Kinds = append(r.Kinds, despatch.KindAlias)
	}
	r.MaxFileBytes, r.MaxFileSeconds = int64(c.Executor.Staging.MaxBytes), int64(c.Executor.Staging.Timeout.Seconds())
	for _, dir := range directories(c).All() {
		if why := whyCopied(dir, backend, *r, c); why != "" {
			log.Warn("data are copied, not read in place", "executor", backend, "directory", dir, "why", why)
			continue
		}
		r.InPlace = append(r.InPlace, dir)
	}
}

// whyCopied says why a backend can't mount what lies in a directory; "" if it can.
func whyCopied(dir, backend string, r despatch.Registration, c config.Config) string {
	runtime := rootless.Runtime(c.Executor.Slurm.Containers)
	byName := backend == "docker" || backend == "slurm" && runtime != ""
	_, missing := os.Stat(dir)
	switch {
	case backend == "skaha" || r.OtherPaths:
		return "it can't mount files"
	case backend == "slurm" && c.Executor.Slurm.UserDirectory != "":
		return "jobs run under their users' logins"
	case missing != nil:
		return missing.Error()
	case backend == "kubernetes" && dataClaims(c)[dir] == "":
		return "executor.kubernetes.dataClaims has no claim for it"
	case backend == "slurm" && runtime == rootless.Charliecloud:
		return "Charliecloud can't mount single files read-only"
	case byName && slices.ContainsFunc(c.Stores, func(s config.Store) bool { return s.Directory == dir && !s.ReadOnly }):
		return "users can write there, and a container runtime would follow their links"
	}
	return ""
}

// directories are those whose data are to be read in place.
func directories(c config.Config) (d transfer.Directories) {
	d.Shared, d.AsUser = c.Shared.Directory, config.Directories(c.AsUserStores())
	for _, e := range c.StorageElements {
		if e.Directory != "" {
			d.Elements = append(d.Elements, e.Directory)
		}
	}
	for _, s := range c.Stores {
		if s.InPlace {
			d.Stores = append(d.Stores, s.Directory)
		}
	}
	return d
}

// guardInPlace turns off inPlace for stores that contain the data directory. The node refuses to open them, but a job
// that is already accepted would read in place without opening its store.
func guardInPlace(stores []config.Store, data string) []config.Store {
	stores = slices.Clone(stores)
	for i, s := range stores {
		stores[i].InPlace = s.InPlace && !s.Contains(data)
	}
	return stores
}

// dataClaims are the claims of Kubernetes by the directories that they hold.
func dataClaims(c config.Config) map[string]string {
	claims := map[string]string{}
	for _, d := range c.Executor.Kubernetes.DataClaims {
		claims[d.Directory] = d.Claim
	}
	return claims
}
