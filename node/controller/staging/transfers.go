package staging

import (
	"context"
	"errors"
	"fmt"
	"math"
	"os"
	"strconv"
	"sync"
	"time"

	"starling/api/ivoa"
	"starling/federation/fanout"
	"starling/federation/identity"
	"starling/node/broker/request"
	"starling/node/data/blob"
	"starling/node/engine"
	"starling/node/problem"
	"starling/node/store"
	"starling/node/worker"
)

const (
	// maxTransfers come here at a time. Each takes two round trips, so between continents that is 50 small files a second.
	maxTransfers = 32
	// patience is how long an executor's request waits for a file to come. It asks
	// again.
	patience = 25 * time.Second
	// longest is how long one transfer may take. Another goes on where it ended.
	longest = time.Hour
)

// transfers are the files that are on their way here from other nodes.
type transfers struct {
	fetcher *worker.Worker[transferKey]
	mu      sync.Mutex
	under   map[blob.File]*borrowing
}

// transferKey puts the files that somebody waits for into a group of their own, so that they don't queue behind
// all that is fetched ahead. A file may be in both groups: the first call fetches it.
type transferKey struct {
	file    blob.File
	awaited bool
}

type borrowing struct {
	file       blob.File // as it is kept here
	name, from string    // of the file for users, and the node that has it
	get        func(context.Context) error
	started    bool          // guarded by transfers.mu
	done       chan struct{} // once it is queued
	err        error         // once it is done
}

// sentFiles are the data of a session that its user has sent, each at its place; those of
// other data are zero. Its checkpoint, if it has one, comes last.
func sentFiles(s *store.Session) []ivoa.SentFile {
	files := make([]ivoa.SentFile, len(s.Staging))
	for i, staging := range s.Staging {
		files[i], _ = staging.Location.Upload()
	}
	if f, found := s.Checkpoint.Upload(); found {
		files = append(files, f)
	}
	return files
}

func actionOf(i int) string { return request.StagePrefix + strconv.Itoa(i+1) }

// FetchUpload makes sure that a session's file is here, and waits a while for it.
func (svc *Service) FetchUpload(ctx context.Context, s *store.Session, f ivoa.SentFile) error {
	file := blob.OfUser(string(s.Owners.User.ID), f.SHA256)
	if _, found := svc.node.UserFiles.Touch(file, f.SHA256); found {
		return nil
	}
	if identity.NodeName(f.Node) == svc.node.Name && !s.Custody.Kept || svc.node.Network == nil { // no other node has a copy
		return problem.New(problem.CodeGone, "file %q is not at node %s any more: it was sent too long before the job was accepted", f.Name, f.Node)
	}
	return svc.await(ctx, svc.transferOf(s, f))
}

// transferOf gets a file that a session's user has sent to another node.
func (svc *Service) transferOf(s *store.Session, f ivoa.SentFile) *borrowing {
	file := blob.OfUser(string(s.Owners.User.ID), f.SHA256)
	return &borrowing{file: file, name: f.Name, from: f.Node, get: func(ctx context.Context) error { return svc.fetchAnywhere(ctx, file, f, s) }}
}

// await has a file fetched, and waits a while for it.
func (svc *Service) await(ctx context.Context, wanted *borrowing) error {
	t := svc.begin(wanted, true)
	late := time.NewTimer(patience)
	defer late.Stop()
	select {
	case <-t.done:
		return t.err
	case <-ctx.Done():
		return ctx.Err()
	case <-late.C:
		return &problem.Problem{Code: problem.CodeUnavailable, RetryAfter: time.Second, Detail: "the file is on its way here from " + t.from}
	}
}

// begin queues a transfer, unless the file has one already, and returns the file's transfer.
func (svc *Service) begin(wanted *borrowing, awaited bool) *borrowing {
	svc.mu.Lock()
	defer svc.mu.Unlock()
	t := svc.under[wanted.file]
	switch {
	case t == nil:
		t, wanted.done = wanted, make(chan struct{})
		svc.under[t.file] = t
	case t.started:
		return t
	case awaited: // the session that queued it may have ended, and peers lend nothing for that
		t.get = wanted.get
	}
	svc.fetcher.Add(transferKey{t.file, awaited})
	return t
}

// runTransfer passes a failure to those who wait, and doesn't retry: whoever still needs the file asks again.
func (svc *Service) runTransfer(ctx context.Context, k transferKey) error {
	t := svc.claimTransfer(k.file)
	if t == nil {
		return nil
	}
	defer svc.endTransfer(t)
	t.err = problem.New(problem.CodeUnavailable, "file %q can't be fetched from node %s at present", t.name, t.from) // if it panics
	t.err = svc.work(ctx, t)
	return nil
}

func (svc *Service) endTransfer(t *borrowing) {
	svc.mu.Lock()
	defer svc.mu.Unlock()
	delete(svc.under, t.file)
	close(t.done)
}

func (svc *Service) claimTransfer(file blob.File) *borrowing {
	svc.mu.Lock()
	defer svc.mu.Unlock()
	t := svc.under[file]
	if t == nil || t.started {
		return nil
	}
	t.started = true
	return t
}

// Run fetches what is wanted, until ctx ends.
func (svc *Service) Run(ctx context.Context) { svc.fetcher.Run(ctx) }

// work gets a file from the node that has it. The error is for users.
func (svc *Service) work(ctx context.Context, t *borrowing) error {
	ctx, cancel := context.WithTimeout(ctx, longest)
	defer cancel()
	err := svc.awaitRecord(ctx)
	if err == nil {
		err = t.get(ctx)
	}
	if errors.As(err, new(fanout.Final)) {
		return problem.New(problem.CodeGone, "file %q can't be fetched from node %s: %v", t.name, t.from, err)
	}
	if err != nil {
		svc.node.Log.InfoContext(ctx, "a user's file can't be had from another node at present", "node", t.from, "file", t.name, "error", err)
		return svc.notYet(string(t.from), err, fmt.Sprintf("file %q can't be fetched from node %s at present: %v", t.name, t.from, err))
	}
	return nil
}

// begun is from where a transfer goes on that has ended early: from the last byte that is here,
// since after a crash there may be all of them, and they were not compared.
func (svc *Service) begun(file blob.File) int64 {
	return max(0, svc.node.UserFiles.Received(file)-1)
}

// fetch gets an upload from another node, from where an earlier transfer ended.
func (svc *Service) fetch(ctx context.Context, file blob.File, node identity.NodeName, f ivoa.SentFile, hold string) error {
	from, began := svc.begun(file), time.Now()
	body, total, err := svc.node.Network.SentFile(ctx, node, fanout.SentFile{Hold: hold, SHA256: f.SHA256, From: from})
	if err != nil {
		return err
	}
	defer body.Close()
	have, err := svc.node.UserFiles.Put(file, blob.Piece{Offset: from, Body: body, Bytes: total, SHA256: f.SHA256, Limit: math.MaxInt64})
	if err == nil && have < total {
		err = fmt.Errorf("%d of %d bytes came", have, total)
	}
	if err == nil {
		svc.dispatch.LearnTransfer(string(node), total-from, time.Since(began))
	}
	return err
}

// Lend opens a file for another node that has a session of its owner's.
func (svc *Service) Lend(ctx context.Context, peer identity.NodeName, wanted fanout.SentFile) (*os.File, error) {
	user, err := svc.borrower(ctx, peer, wanted.Hold)
	if err != nil {
		return nil, err
	}
	file, err := svc.open(user, wanted.SHA256)
	if errors.As(err, new(*problem.Problem)) {
		return nil, fanout.Final("it has expired there, or was deleted")
	}
	return file, err
}

// Sweep removes files that no session has used for long enough, and has those fetched that
// sessions here will want: their nodes may have removed them by then.
func (svc *Service) Sweep(ctx context.Context) {
	if svc.node.UserFiles == nil {
		return
	}
	kept := map[blob.File]bool{}
	coming := map[blob.File]*borrowing{}
	svc.node.Engine.Decide(func(tx *engine.Tx) {
		for _, s := range tx.Resident() {
			for _, f := range sentFiles(s) {
				if f == (ivoa.SentFile{}) {
					continue
				}
				file := blob.OfUser(string(s.Owners.User.ID), f.SHA256)
				if store.Accepted(s) && store.DeferredOf(s) == nil && identity.NodeName(f.Node) != svc.node.Name {
					coming[file] = svc.transferOf(s, f)
				}
				kept[file] = true
			}
		}
	})
	keep := func(s *store.Session, f ivoa.SentFile) { kept[blob.OfUser(string(s.Owners.User.ID), f.SHA256)] = true }
	if err := errors.Join(svc.eachListedFile("", keep), svc.allCopies(ctx, coming)); err != nil {
		svc.node.Log.Error("no uploads are removed: it is unknown which of them jobs need", "error", err)
		return
	}
	for file := range coming {
		kept[file] = true
	}
	svc.fetchMissing(coming)
	// Files bear the system's time, not the broker's.
	before := time.Now().Add(-svc.node.UserFileLimits.Retention)
	if err := svc.node.UserFiles.Expire(before, func(owner identity.UUID, sha256 string) bool {
		return kept[blob.File{Attempt: owner, Role: blob.RoleUser, Name: sha256}]
	}); err != nil {
		svc.node.Log.Error("files of users that nobody uses can't be removed", "error", err)
	}
}
