package daemon

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"starling/consensus"
	"starling/consensus/boltfile"
	"starling/consensus/statedb"
	"starling/node/cluster"
	"starling/node/data/tree"
	"starling/node/store"
)

// Backup says what was copied.
type Backup struct {
	Directory string `json:"directory"`
	Running   bool   `json:"running"` // whether the node was
	Files     int    `json:"files"`
	Bytes     int64  `json:"bytes"`
	// Federation says that a federation was restored, with this node as its only member.
	Federation bool `json:"federation,omitempty"`
	// LacksRecord says that the history and the ledger aren't in the copy.
	LacksRecord bool `json:"lacksRecord,omitempty"`
	// OnlyMember says that the node's federation had no other.
	OnlyMember bool `json:"onlyMember,omitempty"`
	// LeftOut is the site's shared directory, if the copy doesn't have it.
	LeftOut string `json:"leftOut,omitempty"`
	// Unreadable names the files and directories that are missing from the copy, with the reason.
	Unreadable []string `json:"unreadable,omitempty"`
}

// unfinishedMarker is the file that distinguishes the remains of a killed backup from an unrelated directory.
const unfinishedMarker = ".unfinished-backup"

// MakeBackup copies a node's data directory to one that isn't there yet, whether the node runs or
// not. The databases come first: what they name is still there when the files are copied. Of a
// node in a federation, the log is left out, and so is the record unless it is asked for or no other node
// has it.
func MakeBackup(ctx context.Context, data, to string, record bool) (b Backup, err error) {
	to = filepath.Clean(to) // DIRECTORY/ is DIRECTORY
	b.Directory = to
	if _, err := os.Lstat(to); !errors.Is(err, os.ErrNotExist) {
		return b, fmt.Errorf("%s is there already; name a directory that isn't", to)
	}
	if _, err := os.Stat(SessionsPath(data)); err != nil {
		return b, fmt.Errorf("%s has no node's data; give the node's data directory with --data DIR: %w", data, err)
	}
	if err := os.MkdirAll(filepath.Dir(to), 0o755); err != nil { // the node's account must reach a backup that root has made
		return b, err
	}
	part := to + ".part"
	marker := filepath.Join(part, unfinishedMarker)
	if _, err := os.Lstat(marker); err == nil {
		if err := tree.RemoveAll(part); err != nil {
			return b, err
		}
	}
	err = os.Mkdir(part, 0o700)
	if errors.Is(err, os.ErrExist) {
		return b, fmt.Errorf("%s is in the way, since the copy is made under that name; move it, or name another directory", part)
	}
	if err != nil {
		return b, err
	}
	defer func() {
		if err != nil { // half a backup is no use, and has users' secrets
			err = errors.Join(err, tree.RemoveAll(part))
		}
	}()
	if err := os.WriteFile(marker, nil, 0o600); err != nil {
		return b, err
	}
	c := copying{ctx: ctx, from: data, to: part, done: &b}
	b.OnlyMember = c.federated() && !cluster.HasPeers(data)
	c.record = record || b.OnlyMember
	b.LacksRecord = c.federated() && !c.record
	if err := errors.Join(c.databases(), ctx.Err()); err != nil {
		return b, fmt.Errorf("copy the databases: %w", err)
	}
	if err := c.files(); err != nil {
		return b, fmt.Errorf("copy the files: %w", err)
	}
	if err := errors.Join(c.owned("."), os.Remove(marker)); err != nil {
		return b, err
	}
	return b, os.Rename(part, to)
}

// Restore copies a backup into a data directory that is empty or doesn't exist. That may be a mount
// point, so the copy can't be renamed into place. The databases come last instead: no node finds
// sessions there whose files are missing. With record, the node becomes the only member of its
// federation, whose record is the backup's.
func Restore(ctx context.Context, backup, data string, record bool) (b Backup, err error) {
	b.Directory = filepath.Clean(data)
	if _, err := os.Stat(SessionsPath(backup)); err != nil {
		return b, fmt.Errorf("%s is not a backup of a node: %w", backup, err)
	}
	c := copying{ctx: ctx, from: backup, to: data, done: &b}
	_, missing := os.Stat(filepath.Join(backup, statedb.FileName))
	b.Federation, b.OnlyMember = record && c.federated(), c.federated() && !cluster.HasPeers(backup)
	c.record = b.Federation || b.OnlyMember && missing == nil
	b.LacksRecord = c.federated() && !c.record
	if missing != nil && b.Federation {
		return b, fmt.Errorf("%s doesn't contain the record: it was made without --record", backup)
	}
	if err := os.MkdirAll(data, 0o700); err != nil {
		return b, err
	}
	entries, err := os.ReadDir(data)
	if err != nil {
		return b, err
	}
	for _, entry := range entries {
		if entry.Name() != lostAndFound {
			return b, fmt.Errorf("%s is not empty: stop the node, and move its old data away first", data)
		}
	}
	if err = c.files(); err == nil {
		err = errors.Join(c.databases(), c.owned("."))
	}
	if err == nil {
		err = store.ForgetLastWrite(SessionsPath(data))
	}
	if err == nil && c.record {
		err = errors.Join(consensus.Restore(data, rand.Reader), c.ownedLike(consensus.LogFile, statedb.FileName))
	}
	if err == nil && c.record && !b.Federation {
		err = c.leaveRecordToNode()
	}
	if err != nil {
		return b, fmt.Errorf("%w; %s is incomplete: empty it and try again", err, data)
	}
	return b, nil
}

// leaveRecordToNode lets the node decide about a restored record, since only it can tell whether sites have joined since.
func (c copying) leaveRecordToNode() error {
	dir := filepath.Join(c.to, cluster.RestoredDir)
	err := errors.Join(os.MkdirAll(dir, 0o700), c.ownedLike(cluster.RestoredDir, "."))
	for _, name := range []string{statedb.FileName, consensus.LogFile} {
		err = errors.Join(err, boltfile.ReplaceFile(filepath.Join(c.to, name), filepath.Join(dir, name)))
	}
	return err
}

// Rejoin moves a stopped node's part of the log aside, and returns where the files are now.
func Rejoin(data string) (moved []string, err error) {
	if !cluster.HasPeers(data) {
		return nil, errors.New("this node is the only member of its federation, so no other node has its record; restore it from a backup (starling restore)")
	}
	sessions := SessionsPath(data)
	moved, err = consensus.Rejoin(data, sessions)
	if _, missing := os.Stat(sessions); err != nil || missing != nil {
		return moved, err
	}
	if err := store.Settle(sessions); err != nil {
		return moved, err
	}
	return moved, store.ForgetLastWrite(sessions) // so the node compares all of the record that it gets, which may be older
}
