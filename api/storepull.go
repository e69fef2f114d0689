package api

import (
	"cmp"
	"fmt"
	"io/fs"
	"sync/atomic"
	"time"

	"starling/api/internal/proxy"
	"starling/api/internal/web"
	"starling/api/ivoa"
	"starling/api/wire"
	"starling/federation/identity"
	"starling/node/data/tree"
	"starling/node/filestore"
)

// pullStored answers POST /store-copies with a body: it fetches one file from a store of another node.
func (s *Server) pullStored(v *web.Context, from ivoa.Stored) error {
	q := v.Query(proxy.NodeParameter, "from", "to", "progress")
	to := placeIn(v, "to")
	if to.Node != string(s.Node) || to.Directory() || from.Directory() {
		q.Wrong("to", "want a file's name at this node, and a file as the source: starling://"+string(s.Node)+"/STORE/PATH")
	}
	withProgress := q.Flag("progress")
	var file wire.PulledFile
	if err := cmp.Or(v.OnlyJSON(), s.mayUseStores(v), q.Err, v.DecodeJSON(&file)); err != nil {
		return err
	}
	if !tree.IsChecksum(file.SHA256) && file.SHA256 != wire.ChecksumFollows || file.Bytes <= 0 || file.Modified.IsZero() {
		return web.Invalid("", "want the file's sha256, its bytes (at least 1) and when it was modified")
	}
	store, err := s.Stores.OpenDirectly(v.Caller, to, filestore.ToWrite)
	if err != nil {
		return err
	}
	leave, err := s.proxy.ReserveTransfer(v, identity.NodeName(from.Node))
	if err != nil {
		return err
	}
	defer leave()
	u := filestore.Upload{User: v.Caller.User, Entry: tree.Entry{
		Path: to.Path, Kind: tree.File, Mode: fs.FileMode(file.Mode).Perm(), Modified: file.Modified, Size: file.Bytes, SHA256: file.SHA256,
	}}
	if u.SHA256 == wire.ChecksumFollows {
		u.SHA256 = ""
	}
	var arrived atomic.Int64
	beat := spaces()
	if withProgress {
		beat = heartbeat{progressInterval, func() string { return fmt.Sprintln(min(arrived.Load(), u.Size)) }}
	}
	return s.answerCopy(v, beat, func() (wire.Copied, error) {
		if err := s.Stores.Pull(v.Request().Context(), from, file.Grant, store, u, arrived.Store); err != nil {
			return wire.Copied{}, err
		}
		return wire.Copied{Files: 1, Bytes: file.Bytes}, nil
	})
}

// progressInterval is how often a client that asks is told how many bytes have arrived.
const progressInterval = 250 * time.Millisecond
