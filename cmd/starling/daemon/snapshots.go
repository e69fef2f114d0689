package daemon

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"time"

	"go.etcd.io/bbolt"

	"starling/consensus/statedb"
	"starling/federation/sockets"
	"starling/node/store"
)

// snapshotSocket is where a node that runs gives copies of its databases, each as it is at one
// moment: nobody else can read them, since it has locked them. Only who may read the data
// directory gets there.
const snapshotSocket = "snapshots.sock"

// serveSnapshots answers `starling backup` until the node stops. A node works without it, too.
func serveSnapshots(o Options, sessions *store.Store, shared *record, stops *stack) {
	databases := map[string]func(io.Writer) error{sessionsFile: copied(sessions.DB().View), statedb.FileName: copied(shared.log.Snapshot)}
	socket, err := listenIn(o.Network.Host, o.Config.Data)
	if err != nil {
		o.Log.Warn("no backup can be made while this node runs", "error", err)
		return
	}
	mux := http.NewServeMux()
	for name, write := range databases {
		mux.HandleFunc("GET /"+name, func(w http.ResponseWriter, _ *http.Request) {
			if err := write(w); err != nil {
				o.Log.Warn("a backup was broken off", "file", name, "error", err)
				panic(http.ErrAbortHandler) // so that nobody takes a part for the whole
			}
		})
	}
	server := &http.Server{Handler: mux, ReadHeaderTimeout: 10 * time.Second}
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		_ = server.Serve(socket)
	}()
	stops.push(func() error {
		err := server.Close()
		<-ended
		return err
	})
}

// copied writes a database as a transaction sees it.
func copied(view func(func(*bbolt.Tx) error) error) func(io.Writer) error {
	return func(w io.Writer) error {
		return view(func(tx *bbolt.Tx) error {
			_, err := tx.WriteTo(w)
			return err
		})
	}
}

// inDirectory is a path of a file in a directory that is short enough for a socket, wherever that
// lies. It is good until the directory is closed.
func inDirectory(dir *os.File, name string) string {
	return fmt.Sprintf("/proc/self/fd/%d/%s", dir.Fd(), name)
}

func listenIn(host sockets.Host, data string) (net.Listener, error) {
	dir, err := os.Open(data)
	if err != nil {
		return nil, err
	}
	path := inDirectory(dir, snapshotSocket)
	if err := os.Remove(path); err != nil && !errors.Is(err, os.ErrNotExist) { // of a node that was killed
		return nil, errors.Join(err, dir.Close())
	}
	socket, err := host.Listen(context.Background(), net.ListenConfig{}, "unix", path)
	if err != nil {
		return nil, errors.Join(err, dir.Close())
	}
	held := heldIn{socket, dir}
	if err := os.Chmod(path, 0o600); err != nil {
		return nil, errors.Join(err, held.Close())
	}
	return held, nil
}

// heldIn is a socket in a directory that is open for as long as it is.
type heldIn struct {
	net.Listener
	dir *os.File
}

// Close implements net.Listener.
func (h heldIn) Close() error { return errors.Join(h.Listener.Close(), h.dir.Close()) }
