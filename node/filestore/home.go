package filestore

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/singleflight"

	"starling/node/config"
	"starling/node/data/shared"
	"starling/node/data/tree"
	"starling/node/owner"
	"starling/node/worker"
)

// homes are the trees of all users, each a directory of its own below one.
type homes struct {
	dir    string
	limits config.UserFiles
	quotas config.Shared
	// large homes lie in the shared directory. They may have terabytes, so nobody waits until one is counted.
	large bool
	// owner reaches the process that has the files; nil: this one has.
	owner *owner.Client
	// monitor watches the shared directory, if this process has it.
	monitor *shared.Monitor
	// moving is set until the homes from before the shared directory are in it.
	moving atomic.Bool

	mu       sync.Mutex
	used     map[string]counted     // by name
	counter  *worker.Worker[string] // of large homes
	counting singleflight.Group     // of small ones
	free     func(dir string) (uint64, error)
	reserve  func() uint64 // bytes of the disk that homes leave

	turns     chan none // has an element for each count of a large home whose turn it is
	weighHome func(name string, progress func(usage) error) (usage, error)
	rename    mover
	copyTime  time.Duration // of a sweep; see maxCopyTime
	// partsGiveWay is after how long a pause an unfinished upload is deleted if its home needs the room.
	partsGiveWay time.Duration
	tidied       sync.Map // of *sync.Once, by name; see removeOrphans

	// beside is held while the files beside any home are changed: its stored count, its trash, the state of its expiry.
	beside sync.Mutex
	states sync.Map // of expiryState, by name

	// Only the node uses these.
	swept    time.Time // when the last sweep ended
	metrics  expiryMetrics
	ruleOf   func(home string) expiryRule
	warnings warnings
}

func newHomes(dir string, large bool) *homes {
	h := &homes{dir: dir, large: large, used: map[string]counted{}, free: config.FreeSpace, rename: tree.Rename, copyTime: maxCopyTime}
	h.reserve = sync.OnceValue(func() uint64 { return config.DiskReserve(dir) })
	h.counter = worker.New(h.recount, worker.Options[string]{MaxCalls: maxCounts})
	h.turns, h.weighHome, h.partsGiveWay = make(chan none, countsAtOnce), h.weighDirectory, maxPause
	return h
}

// nameOf is what a user's directory is called: so that operators recognise it, and no two
// users have the same, however alike their names are.
func nameOf(user string) string {
	plain := strings.Map(func(r rune) rune {
		if r >= 'a' && r <= 'z' || r >= '0' && r <= '9' || r >= 'A' && r <= 'Z' || r == '-' || r == '_' {
			return r
		}
		return '_'
	}, user)
	sum := sha256.Sum256([]byte(user))
	return plain[:min(len(plain), 40)] + "." + hex.EncodeToString(sum[:12])
}

// nameOfOwner is the name of the home of "user:NAME" or "proposal:ID"; "" for any other owner. A proposal's is no
// user's, whose name has only one dot.
func nameOfOwner(owner string) string {
	switch kind, id, _ := strings.Cut(owner, ":"); kind {
	case "user":
		return nameOf(id)
	case "proposal":
		return "proposal." + nameOf(id)
	}
	return ""
}

// homeSpec is the name of a home's directory and its quota, with what messages call the home and the key that sets the quota.
type homeSpec struct {
	Name        string
	Quota       config.Size
	Called, Key string
	Rule        expiryRule
	// Largest bounds a file of a large home; 0: nothing does. The directory's owner doesn't know the node's limits.
	Largest config.Size
}

func (h *homes) ofUser(user string) homeSpec {
	return h.withSharedQuota("user:"+user, homeSpec{
		Name: nameOf(user), Quota: h.limits.PerUser, Called: "your home", Key: "userFiles.perUser",
	})
}

// ofProposal is the home that the members of a proposal share.
func (h *homes) ofProposal(proposal string) homeSpec {
	return h.withSharedQuota("proposal:"+proposal, homeSpec{
		Name: nameOfOwner("proposal:" + proposal), Quota: cmp.Or(h.limits.PerProposal, h.limits.PerUser),
		Called: "the home of proposal " + proposal, Key: "userFiles.perProposal",
	})
}

func (h *homes) withSharedQuota(whose string, spec homeSpec) homeSpec {
	if quota, key := h.quotas.QuotaOf(whose); h.large && key != "" {
		spec.Quota, spec.Key = quota, key
	}
	if h.limits.LargestBindsSharedHomes() {
		spec.Largest = h.limits.Largest
	}
	return spec
}

// open returns a home, wherever its files are.
func (h *homes) open(spec homeSpec) (Store, error) {
	if err := h.ready(); err != nil {
		return nil, err
	}
	spec.Rule = h.ruleOf(spec.Name)
	h.warnings.opened(spec.Name)
	if h.owner != nil {
		return &remoteTree{h.owner, spec}, nil
	}
	if err := owner.Check(h.monitor); err != nil {
		return nil, err
	}
	t, err := h.tree(spec)
	if err != nil {
		return nil, owner.Doubt(h.monitor, err)
	}
	return t, nil
}

// tree returns a home or a trash of this process, which is made if need be.
func (h *homes) tree(spec homeSpec) (*Tree, error) {
	dir := filepath.Join(h.dir, spec.Name)
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, failure("", err)
	}
	if home, is := homeOfTrash(spec.Name); is {
		return &Tree{Dir: dir, monitor: h.monitor, expiry: func() (expiryState, error) { return h.stateOf(home) }}, nil
	}
	unlockHome(dir)
	h.removeOrphans(spec.Name)
	return &Tree{
		Dir: dir, Quota: int64(spec.Quota), large: h.large, rule: spec.Rule, monitor: h.monitor,
		expiry:      func() (expiryState, error) { return h.stateOf(spec.Name) },
		Take:        func(n, file int64) error { return h.take(spec, n, file) },
		takeEntries: func(n int64) error { return h.takeEntries(spec, n) },
		countBack:   func(n int64) { h.add(homeSpec{Name: spec.Name, Quota: math.MaxInt64}, n) },
		changed:     func() { h.changed(spec.Name) },
	}, nil
}

// onHomes runs an operation in the process that has the homes. ServeHomes lists them.
func onHomes[In, Out any](ctx context.Context, h *homes, name string, local func(context.Context, In) (Out, error), in In) (out Out, err error) {
	if err := h.ready(); err != nil {
		return out, err
	}
	return owner.Run(ctx, h.owner, h.monitor, name, local, in)
}

// none is the argument or the result of an operation that has none.
type none = struct{}

func (h *homes) exists(_ context.Context, name string) (bool, error) {
	_, err := os.Stat(filepath.Join(h.dir, name))
	return err == nil, unlessMissing(err)
}

// names lists the directories in a directory, in order.
func names(dir string) (all []string, err error) {
	entries, err := os.ReadDir(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	for _, e := range entries {
		if e.IsDir() {
			all = append(all, e.Name())
		}
	}
	return all, err
}
