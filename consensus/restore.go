package consensus

import (
	"errors"
	"fmt"
	"io"
	"log/slog"
	"slices"

	"github.com/hashicorp/raft"
	"go.etcd.io/bbolt"

	"starling/consensus/statedb"
)

// Snapshot reads the whole state as it is at one moment, for a backup.
func (r *Raft) Snapshot(read func(*bbolt.Tx) error) error { return r.state.View(read) }

// Restore continues a federation from a copy of a member's state, in a directory without a log. The
// member becomes the only voter, as a new server. As after Recover, the federation has another lineage,
// so nodes that still have their log are refused until they Rejoin.
func Restore(dir string, random io.Reader) (err error) {
	state, err := statedb.OpenState(statedb.Options{Dir: dir, Log: slog.New(slog.DiscardHandler)})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, state.Close()) }()
	log, err := openLogStore(dir, false)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, log.Close()) }()
	return state.Update(func(c *statedb.Change) error {
		was, err := statedb.CurrentMarker(c.Tx)
		if err != nil {
			return err
		}
		if was == nil {
			return errors.New("the record is empty: its node hadn't joined the federation yet")
		}
		node, servers := nodeOf(statedb.Server(c.Tx)), serversOf(was.Configuration)
		i := slices.IndexFunc(servers, func(s Server) bool { return s.Node == node })
		if i < 0 {
			return fmt.Errorf("%s was no member when the backup was made; use the backup of another node", node)
		}
		id, err := serverID(log, node, random)
		if err != nil {
			return err
		}
		self := raft.Server{ID: raft.ServerID(id), Address: serverAddress(id, servers[i].Address)}
		return errors.Join(log.SetUint64(termKey, was.Term), statedb.SetServer(c, id), continueAlone(c, *was, self, random))
	})
}
