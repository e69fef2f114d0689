package daemon

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"os/user"
	"path/filepath"
	"strconv"
	"strings"
	"sync"

	"starling/api/despatch"
	"starling/node/config"
	"starling/node/data/atomicfile"
	"starling/node/data/shared"
	"starling/node/executor"
	"starling/node/executor/container/rootless"
	"starling/node/filestore"
	"starling/node/owner"
	"starling/node/site"
)

// markerFile, in the data directory, has the marker that the shared directory had when the node first saw it, and
// in a second line its path.
const markerFile = "shared.marker"

// notedShared returns the shared directory that a node's data belong to; zero if there is none.
func notedShared(data string) (despatch.Shared, error) {
	text, err := os.ReadFile(filepath.Join(data, markerFile))
	if errors.Is(err, fs.ErrNotExist) {
		err = nil
	}
	marker, dir, _ := strings.Cut(strings.TrimSuffix(string(text), "\n"), "\n")
	return despatch.Shared{Directory: dir, Marker: marker}, err
}

func noteShared(data string, found despatch.Shared) error {
	return atomicfile.Write(filepath.Join(data, markerFile), []byte(found.Marker+"\n"+found.Directory+"\n"), 0o600)
}

var errOtherDirectory = errors.New("shared.directory is not the directory that has this node's homes and results; is its file system mounted? " +
	"To go on without those files, remove " + markerFile + " from the node's data directory")

// acceptShared refuses another directory than at the last start, such as the bare mount point: homes and results would seem to be gone.
func acceptShared(data string, found despatch.Shared) error {
	known, err := notedShared(data)
	switch {
	case err != nil || found == known:
		return err
	case known.Marker == "" || known.Marker == found.Marker:
		return noteShared(data, found)
	}
	return errOtherDirectory
}

// sharedDirectory is a node's way to the site's shared directory; zero if it has none.
type sharedDirectory struct {
	despatch.Shared
	owner   *owner.Client   // if it is behind a socket
	monitor *shared.Monitor // if it isn't
}

// openShared makes the directory at the node's first start. Later starts go on if its file system stalls or fails.
func openShared(c config.Config, disk Disk) (d sharedDirectory, err error) {
	d.Directory = c.Shared.Directory
	if c.Shared.BySocket() {
		d.owner = &owner.Client{Site: c.Name, Socket: c.Shared.Socket, Directory: d.Directory, Accept: func(marker string) error {
			return acceptShared(c.Data, despatch.Shared{Directory: c.Shared.Directory, Marker: marker})
		}}
		return d, nil
	}
	if d.Directory == "" {
		return d, acceptShared(c.Data, d.Shared)
	}
	known, err := notedShared(c.Data)
	if err == nil && known.Marker == "" {
		known.Marker, err = shared.Open(d.Directory)
	}
	if err != nil {
		return d, err
	}
	d.Marker, d.monitor = known.Marker, shared.NewMonitor(d.Directory, known.Marker, disk.ReadMarker)
	d.monitor.Site = c.Name
	if outage := d.monitor.Check(); outage == shared.Unmounted || outage == shared.Replaced {
		return d, errOtherDirectory
	}
	return d, acceptShared(c.Data, d.Shared)
}

// makeSharedOnce is for the executor that serves the node. After its first start, a missing marker means a missing mount.
func makeSharedOnce(c config.Config) error {
	known, err := notedShared(c.Data)
	if err != nil || known.Directory == c.Shared.Directory {
		return err
	}
	if _, err := shared.Open(c.Shared.Directory); err != nil {
		return err
	}
	return noteShared(c.Data, despatch.Shared{Directory: c.Shared.Directory})
}

// AwaitShared reports whether a separate executor can use the shared directory before ctx ends, or has none.
func AwaitShared(ctx context.Context, c config.Config, log *slog.Logger) bool {
	if c.Shared.Directory == "" {
		return true
	}
	monitor := shared.NewMonitor(c.Shared.Directory, "", nil)
	if err := monitor.Check(); err != nil {
		log.Warn("the executor waits for shared.directory, which must be mounted, belong to this account, and have the node's marker",
			"directory", c.Shared.Directory, "error", err)
	}
	return monitor.Await(ctx)
}

// ServeShared lets the node on an executor's machine use the shared directory, if the configuration says so.
func ServeShared(c config.Config, log *slog.Logger) (stop func(), err error) {
	if c.Shared.Socket == "" {
		return func() {}, nil
	}
	s := &owner.Server{Directory: c.Shared.Directory, Monitor: shared.NewMonitor(c.Shared.Directory, "", nil)}
	if s.Node, err = userID(c.Shared.NodeUser); err != nil {
		return nil, fmt.Errorf("shared.nodeUser: %w", err)
	}
	if s.Node == os.Geteuid() {
		return nil, errors.New("shared.nodeUser is this executor's own account, which its jobs have too. A node of that account needs no shared.socket: remove it from both configurations")
	}
	if err := makeSharedOnce(c); err != nil {
		return nil, err
	}
	socket, err := owner.Listen(c.Shared.Socket)
	if err != nil {
		return nil, fmt.Errorf("shared.socket: %w; only one executor has this key, on the node's machine", err)
	}
	site.ServeAreas(s, Disk{}.freeForJobs)
	count := filestore.ServeHomes(s)
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() { s.Serve(ctx, socket) })
	running.Go(func() { count(ctx) })
	log.Info("the node is served the shared directory", "socket", c.Shared.Socket, "user", c.Shared.NodeUser)
	return func() {
		cancel()
		running.Wait()
	}, nil
}

func userID(name string) (int, error) {
	if id, err := strconv.Atoi(name); err == nil {
		return id, nil
	}
	found, err := user.Lookup(name)
	if err != nil {
		return 0, fmt.Errorf("%w; give the name or the number of the node's account", err)
	}
	return strconv.Atoi(found.Uid)
}

// sharedArea returns where an executor makes its attempts in the shared directory; "" if there is none.
func sharedArea(backend string, c config.Config) (string, error) {
	if c.Shared.Directory == "" || c.Shared.BySocket() { // a built-in executor has the node's account
		return "", nil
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
			if c.Shared.BySocket() {
				needs = "the account that owns it, which a node with shared.socket doesn't have"
			} else if backend == "kubernetes" {
				needs = "a claim for it in executor.kubernetes.dataClaims, and another user than root"
			}
			log.Warn("this executor doesn't use shared.directory; its data are copied", "executor", backend, "needs", needs)
		}
		return nil
	}
	r.Shared.Directory = c.Shared.Directory
	if r.Shared.Marker, err = shared.ReadMarker(c.Shared.Directory); err != nil {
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
		log.Warn("homes and results are copied, not read in place", "executor", backend, "why", "Charliecloud can't mount single files read-only")
	case backend == "docker" && os.Geteuid() == 0:
		log.Warn("homes and results are copied, not read in place", "executor", backend, "why", "root's containers run as their images' users, who may not be able to read them")
	default:
		r.InPlace = append(r.InPlace, c.Shared.Directory)
	}
	return nil
}
