package daemon

import (
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"

	"starling/api/despatch"
	"starling/node/config"
	"starling/node/data/atomicfile"
	"starling/node/data/shared"
	"starling/node/executor"
	"starling/node/executor/container/rootless"
)

// markerFile, in the data directory, has the marker that the shared directory had when the node first saw it.
const markerFile = "shared.marker"

// openShared returns the site's shared directory; zero if it has none. It refuses another than at the last start, such as
// the bare mount point: homes and results would seem to be gone.
func openShared(c config.Config) (despatch.Shared, error) {
	dir, noted := c.Shared.Directory, filepath.Join(c.Data, markerFile)
	known, err := os.ReadFile(noted)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return despatch.Shared{}, err
	}
	marker := ""
	if dir != "" {
		if marker, err = shared.Open(dir); err != nil {
			return despatch.Shared{}, err
		}
	}
	switch {
	case marker == string(known):
		err = nil
	case len(known) == 0:
		err = atomicfile.Write(noted, []byte(marker), 0o600)
	default:
		err = fmt.Errorf("shared.directory is %q, and not the directory that has this node's homes and results; is its file system mounted? To go on without those files, remove %s", dir, noted)
	}
	return despatch.Shared{Directory: dir, Marker: marker}, err
}

// sharedArea returns where an executor makes its attempts in the shared directory; "" if there is none.
func sharedArea(backend string, c config.Config) (string, error) {
	if c.Shared.Directory == "" {
		return "", nil
	}
	if _, err := shared.Open(c.Shared.Directory); err != nil {
		return "", err
	}
	instance, err := "node", error(nil)
	if c.Shared.Separate() {
		instance, err = executor.Instance(c.Data)
	}
	return filepath.Join(c.Shared.Directory, shared.Jobs, backend+"-"+instance), err
}

// sharing is for a registration, which registerShared completes.
func sharing(area string) *despatch.Shared {
	if area == "" {
		return nil
	}
	return &despatch.Shared{}
}

// registerShared adds what an executor can do that works in the shared directory, if it does.
func registerShared(r *despatch.Registration, backend string, c config.Config, log *slog.Logger) (err error) {
	if r.Shared == nil {
		if c.Shared.Directory != "" && !r.Simulated {
			needs := "a sandbox or containers on machines that have it"
			if backend == "kubernetes" {
				needs = "a claim for it in executor.kubernetes.dataClaims, and another user than root"
			}
			log.Warn("this executor doesn't use shared.directory; its data are copied", "executor", backend, "needs", needs)
		}
		return nil
	}
	r.Shared.Directory = c.Shared.Directory
	if r.Shared.Marker, err = shared.Open(c.Shared.Directory); err != nil {
		return err
	}
	r.Kinds, r.Live = append(r.Kinds, despatch.KindKeptStorage), []string{c.Shared.Directory}
	for _, s := range c.Stores {
		if _, missing := os.Stat(s.Directory); s.Mount && missing == nil && (backend != "kubernetes" || dataClaims(c)[s.Directory] != "") {
			r.Live = append(r.Live, s.Directory)
		}
	}
	switch {
	case backend == "slurm" && rootless.Runtime(c.Executor.Slurm.Containers) == rootless.Charliecloud:
		log.Warn("homes and results are copied, not read in place", "executor", backend, "why", "Charliecloud has no read-only mounts")
	case backend == "docker" && os.Geteuid() == 0:
		log.Warn("homes and results are copied, not read in place", "executor", backend, "why", "root's containers run as their images' users, who may not be able to read them")
	default:
		r.InPlace = append(r.InPlace, c.Shared.Directory)
	}
	return nil
}
