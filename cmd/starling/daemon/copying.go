package daemon

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"syscall"
	"time"

	"go.etcd.io/bbolt"

	"starling/consensus"
	"starling/consensus/statedb"
	"starling/node/cluster"
	"starling/node/store"
)

// copying is one backup on its way.
type copying struct {
	ctx      context.Context
	from, to string
	record   bool // a federation's record is copied, too
	done     *Backup
}

// federated reports whether the source is of a node in a federation.
func (c copying) federated() bool {
	if _, err := os.Stat(filepath.Join(c.from, consensus.LogFile)); err == nil {
		return true
	}
	_, err := os.Stat(filepath.Join(c.from, cluster.PeersFile)) // a backup has no log
	return err == nil
}

// databases copies them, in an order that leaves no gap between the outbox and the record. A node by
// itself keeps its whole outbox, so the record comes first. In a federation the outbox drops what the
// record has, so the record comes last.
func (c copying) databases() error {
	names := []string{statedb.FileName, sessionsFile}
	if c.federated() {
		names = []string{sessionsFile}
		if c.record {
			names = append(names, statedb.FileName)
		}
	}
	dir, err := os.Open(c.from)
	if err != nil {
		return err
	}
	defer dir.Close()
	node := &http.Client{Transport: &http.Transport{DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, "unix", inDirectory(dir, snapshotSocket))
	}}}
	defer node.CloseIdleConnections()
	for _, name := range names {
		if err := c.database(node, name); err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
	}
	return nil
}

// database copies one: by the node, or, where none runs, from the file.
func (c copying) database(node *http.Client, name string) error {
	r, err := http.NewRequestWithContext(c.ctx, http.MethodGet, "http://node/"+name, nil)
	if err != nil {
		return err
	}
	answer, err := node.Do(r)
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ECONNREFUSED) {
		return c.closed(name)
	}
	if err != nil {
		return err
	}
	defer answer.Body.Close()
	if answer.StatusCode == http.StatusNotFound {
		return errors.New("the node runs an older program, which can't copy the record: upgrade it, or stop it first")
	}
	if answer.StatusCode != http.StatusOK {
		return fmt.Errorf("the node answers %s", answer.Status)
	}
	c.done.Running = true
	return c.write(name, 0o600, answer.Body)
}

// closed copies the database of a node that is stopped, and keeps it from starting meanwhile.
func (c copying) closed(name string) error {
	path := filepath.Join(c.from, name)
	if err := store.Settle(path); err != nil {
		return err
	}
	db, err := bbolt.Open(path, 0o600, &bbolt.Options{ReadOnly: true, Timeout: time.Second})
	if errors.Is(err, fs.ErrNotExist) && name == statedb.FileName && !c.federated() {
		return nil // it is made again, from the sessions' outbox
	}
	if err != nil {
		return fmt.Errorf("%w; is the node starting or stopping? Try again", err)
	}
	defer db.Close()
	from, to := io.Pipe()
	go func() { to.CloseWithError(copied(db.View)(to)) }()
	defer from.Close()
	return c.write(name, 0o600, from)
}

// write makes a file of the backup, and is sure of it.
func (c copying) write(path string, mode fs.FileMode, content io.Reader) error {
	f, err := os.OpenFile(filepath.Join(c.to, path), os.O_WRONLY|os.O_CREATE|os.O_EXCL, mode.Perm())
	if err != nil {
		return err
	}
	n, err := io.Copy(f, content)
	c.done.Files, c.done.Bytes = c.done.Files+1, c.done.Bytes+n
	return errors.Join(err, f.Sync(), f.Close(), c.owned(path))
}

// owned has a copy belong to whom the original does, if this program may say so.
func (c copying) owned(path string) error { return c.ownedLike(path, path) }

func (c copying) ownedLike(path, original string) error {
	info, err := os.Lstat(filepath.Join(c.from, original))
	if err != nil || os.Geteuid() != 0 {
		return nil
	}
	if owner, ok := info.Sys().(*syscall.Stat_t); ok {
		return os.Lchown(filepath.Join(c.to, path), int(owner.Uid), int(owner.Gid))
	}
	return nil
}
