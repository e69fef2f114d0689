package filestore

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"starling/api/despatch"
	"starling/node/config"
	"starling/node/data/tree"
	"starling/node/problem"
)

// homes are the trees of all users, each a directory of its own below one.
type homes struct {
	dir     string
	limits  config.UserFiles
	mu      sync.Mutex
	used    map[string]counted // by directory
	free    func(dir string) (uint64, error)
	reserve uint64 // bytes of the disk that homes leave
}

// usage is what counts against a quota.
type usage struct{ bytes, entries int64 }

// counted is how much a home had when it was last looked through. Programs write there, too.
type counted struct {
	usage
	at time.Time
}

// countAgain is how long a count is believed, corrected by what is written meanwhile by way of
// the store.
const countAgain = time.Minute

func newHomes(dir string, limits config.UserFiles) *homes {
	return &homes{dir: dir, limits: limits, used: map[string]counted{}, free: config.FreeSpace, reserve: config.DiskReserve(dir)}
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

// of is a user's tree, which is made if need be.
func (h *homes) of(user string) (*Tree, error) {
	return h.open(h.userDir(user), quota{h.limits.PerUser, "your home", "userFiles.perUser"})
}

// ofProposal is the tree that the members of a proposal share.
func (h *homes) ofProposal(proposal string) (*Tree, error) {
	return h.open(h.proposalDir(proposal), quota{h.proposalQuota(), "the home of proposal " + proposal, "userFiles.perProposal"})
}

func (h *homes) userDir(user string) string { return filepath.Join(h.dir, nameOf(user)) }

// proposalDir is no user's directory, whose name has only one dot.
func (h *homes) proposalDir(proposal string) string {
	return filepath.Join(h.dir, "proposal."+nameOf(proposal))
}

func (h *homes) proposalQuota() config.Size { return cmp.Or(h.limits.PerProposal, h.limits.PerUser) }

// quota is the room in a home, with what messages call the home and the key that sets it.
type quota struct {
	room      config.Size
	home, key string
}

func (h *homes) open(dir string, q quota) (*Tree, error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, failure("", err)
	}
	return &Tree{
		Dir: dir, Quota: int64(q.room),
		Take:        func(n, file int64) error { return h.take(dir, q, n, file) },
		takeEntries: func(n int64) error { return h.takeEntries(dir, q, n) },
	}, nil
}

// usedIfAny is usedBy for a home that may not have been made yet.
func (h *homes) usedIfAny(dir string) (int64, error) {
	if _, err := os.Stat(dir); errors.Is(err, fs.ErrNotExist) {
		return 0, nil
	}
	return h.usedBy(dir)
}

// all lists the homes that exist. There are none where h is nil.
func (h *homes) all() (trees []*Tree, err error) {
	if h == nil {
		return nil, nil
	}
	users, err := os.ReadDir(h.dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	for _, user := range users {
		if user.IsDir() {
			trees = append(trees, &Tree{Dir: filepath.Join(h.dir, user.Name())})
		}
	}
	return trees, err
}

// take counts bytes of a home that are about to be written, if they may be.
func (h *homes) take(dir string, q quota, n, file int64) error {
	used, err := h.usedBy(dir)
	if err != nil {
		return err
	}
	if file > int64(h.limits.Largest) {
		return problem.New(problem.CodeTooLarge, "the file has %d bytes or more; this node takes files of up to %s (userFiles.largest)", file, h.limits.Largest)
	}
	if free, err := h.free(h.dir); n > 0 && err == nil && free < h.reserve+uint64(n) {
		return &problem.Problem{Code: problem.CodeUnavailable, Detail: "this node has no space for more files at present", RetryAfter: 30 * time.Second}
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	c := h.used[dir]
	if n >= 0 && n > int64(q.room)-c.bytes {
		left := ""
		if _, err := os.Stat(filepath.Join(dir, runsDirectory)); err == nil {
			left = ", such as the files of workflows that failed, in " + runsDirectory
		}
		return problem.New(problem.CodeTooLarge, "%s here would have more than %s (%s): it has %d bytes already; remove what you don't need%s", q.home, q.room, q.key, used, left)
	}
	c.bytes = max(c.bytes+n, 0)
	h.used[dir] = c
	return nil
}

// takeEntries is take for files, directories and links.
func (h *homes) takeEntries(dir string, q quota, n int64) error {
	if _, err := h.usedBy(dir); err != nil {
		return err
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	c, limit := h.used[dir], despatch.MaxEntries(int64(q.room))
	if n > 0 && c.entries+n > limit {
		return problem.New(problem.CodeTooLarge, "%s here would have more than %d files, directories and links, the most for its %s (%s); remove some, or pack them into an archive",
			q.home, limit, q.room, q.key)
	}
	c.entries = max(c.entries+n, 0)
	h.used[dir] = c
	return nil
}

// usedBy counts the bytes of a home, unless that was done just now.
func (h *homes) usedBy(dir string) (int64, error) {
	h.mu.Lock()
	c, known := h.used[dir]
	h.mu.Unlock()
	if known && time.Since(c.at) < countAgain {
		return c.bytes, nil
	}
	root, err := tree.OpenRoot(dir)
	if err != nil {
		return 0, failure("", err)
	}
	defer root.Close()
	c.usage, err = weigh(root, "")
	if c.at = time.Now(); err != nil {
		return 0, failure("", err)
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	h.used[dir] = c
	return c.bytes, nil
}
