package work

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	jsonv1 "encoding/json"
	"encoding/json/v2"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"starling/api/despatch"
	"starling/node/data/atomicfile"
	"starling/node/data/shared"
	"starling/node/data/tree"
)

// Names within an attempt's directory.
const (
	StdoutFile  = "stdout"
	StderrFile  = "stderr"
	stateFile   = "state.json"
	settledFile = "settled.json"
	workDir     = "work"
	tmpDir      = "tmp"
)

// State is what must be known of an attempt to take it up again.
type State struct {
	Despatch despatch.Despatch `json:"despatch"`
	Began    time.Time         `json:"began"`
	// Run says that the program was started, or is about to be.
	Run         bool     `json:"run,omitempty"`
	Staged      []string `json:"staged,omitempty"` // files, relative to work/
	BytesStaged int64    `json:"bytesStaged,omitempty"`
	Placed      []Placed `json:"placed,omitempty"`
	// Sums are the SHA-256 that staged files had, by their names.
	Sums map[string]string `json:"sums,omitempty"`
	// Inputs are those of despatch.Provenance.
	Inputs map[string]string `json:"inputs,omitempty"`
	// Unpacked are directories that the user has sent, likewise. What was changed in them
	// from Sealed on is the program's.
	Unpacked []string  `json:"unpacked,omitempty"`
	Sealed   time.Time `json:"sealed,omitzero"`

	// Packages is the directory of the program's environment, and Project that of its user's own packages. The installer
	// also gets Wheels, and the Previous environment, which it may find to be still good.
	Packages string `json:"packages,omitempty"`
	Project  string `json:"project,omitempty"`
	Wheels   string `json:"wheels,omitempty"`
	Previous string `json:"previous,omitempty"`
	// Projects stands for the source code of those packages.
	Projects string `json:"projects,omitempty"`
	// Variables and Platform are those of the environment's manifest.
	Variables map[string]string `json:"variables,omitempty"`
	Platform  string            `json:"platform,omitempty"`

	// WaitedSeconds is how long the attempt was idle: for Despatch.RunAfterSeconds, or for another's installation.
	WaitedSeconds float64 `json:"waitedSeconds,omitzero"`

	// Action is the run that was started last, and Steps are those of a task that had ended
	// before it.
	Action string `json:"action,omitempty"`
	Steps  Steps  `json:"steps,omitempty"`

	saved   bool // it has a file
	durable bool // which is to outlive a crash of this machine
}

func newState(d *despatch.Despatch) *State {
	return &State{Despatch: *d, Began: time.Now().UTC()}
}

// Walltime is how many seconds the program may run in all; 0: for ever.
func (s *State) Walltime() float64 { return s.Despatch.WalltimeSeconds }

// SetWalltime lets the program run for so many seconds, also in the executor's next life. That
// is told again by the node where it can't be noted.
func (s *State) SetWalltime(in Dir, seconds float64) {
	s.Despatch.WalltimeSeconds = seconds
	_ = in.save(s)
}

// Dir is an attempt's directory.
type Dir string

// Join is a path within the directory.
func (d Dir) Join(names ...string) string {
	return filepath.Join(append([]string{string(d)}, names...)...)
}

// Work is where volumes and data lie.
func (d Dir) Work() string { return d.Join(workDir) }

// Tmp is where what is not kept lies.
func (d Dir) Tmp() string { return d.Join(tmpDir) }

// link finds the first link on a path below the work directory, "" if there is none.
// Programs may put links where directories were, and others' files lie next door.
func (d Dir) link(name string) string {
	at := ""
	for part := range strings.SplitSeq(name, "/") {
		at = path.Join(at, part)
		if info, err := os.Lstat(filepath.Join(d.Work(), at)); err == nil && info.Mode()&fs.ModeSymlink != 0 {
			return at
		}
	}
	return ""
}

// Open reports whether the attempt may have begun without being settled. Callers end or remove one that isn't, so
// only a file that is missing from a mounted area counts.
func (d Dir) Open() bool {
	isMounted := func() bool { _, err := os.Lstat(filepath.Dir(string(d))); return err == nil }
	wasMounted := isMounted()
	_, err := os.Lstat(d.Join(stateFile))
	return !wasMounted || !errors.Is(err, fs.ErrNotExist) || !isMounted()
}

// Refresh shows the files that another machine has just made in the directory.
func (d Dir) Refresh() { shared.Refresh(string(d), "") }

// Remove removes the directory.
func (d Dir) Remove() error { return tree.RemoveAll(string(d)) }

var errBadSession = errors.New("the job's UUID is not a valid name for a directory")

// maxSession bounds a session's UUID, in bytes.
const maxSession = 100

// directory is an attempt's directory.
func (a *Area) directory(d *despatch.Despatch) (Dir, error) {
	dir, err := a.DirOf(d.Session.UUID, d.Attempt)
	if err == nil && slices.ContainsFunc(d.Storage, func(s despatch.Storage) bool { return s.Existing && a.inRoot(filepath.Join(storageDir, s.ID)) }) {
		dir = Dir(filepath.Join(a.Root, filepath.Base(string(dir)))) // storage is moved into it, which needs one file system
	}
	return dir, err
}

// DirOf is the directory of a session's attempt, whether there is one or not.
func (a *Area) DirOf(session string, attempt int) (Dir, error) {
	if session == "" || len(session) > maxSession || strings.ContainsFunc(session, notInUUID) {
		return "", fmt.Errorf("%w: %q", errBadSession, session)
	}
	name := session + "." + strconv.Itoa(attempt)
	if a.Secret != "" {
		sum := hmac.New(sha256.New, []byte(a.Secret))
		sum.Write([]byte(name))
		name += "." + hex.EncodeToString(sum.Sum(nil)[:16])
	}
	return a.Named(name), nil
}

// Named is the attempt's directory of a name.
func (a *Area) Named(name string) Dir {
	if a.inRoot(name) {
		return Dir(filepath.Join(a.Root, name))
	}
	return Dir(filepath.Join(a.Shared, name))
}

func (a *Area) inRoot(name string) bool {
	if len(a.Roots()) == 1 {
		return true
	}
	_, err := os.Lstat(filepath.Join(a.Root, name))
	return err == nil
}

func notInUUID(r rune) bool {
	return !(r >= '0' && r <= '9' || r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z' || r == '-')
}

// create makes the directory.
func (d Dir) create() error {
	for _, name := range []string{"", workDir, tmpDir} {
		if err := os.Mkdir(d.Join(name), 0o700); err != nil && !errors.Is(err, fs.ErrExist) {
			return err
		}
	}
	return nil
}

// load reads the state; fs.ErrNotExist where there is none.
func (d Dir) load() (*State, error) {
	s := &State{saved: true}
	return s, d.Read(stateFile, s)
}

// save replaces the state, whole or not at all; the first is simply written,
// since before it nothing was done. It isn't synced: a machine that crashes
// takes the program with it, and the attempt is lost either way. Storage that
// outlives the session must not be, and only the state tells that there is some.
func (d Dir) save(s *State) error {
	if s.durable || slices.ContainsFunc(s.Despatch.Storage, despatch.Storage.Kept) {
		s.saved = true
		return d.replace(stateFile, s, true)
	}
	if s.saved {
		return d.Write(stateFile, s)
	}
	s.saved = true
	text, err := json.Marshal(s)
	if err != nil {
		return err
	}
	return os.WriteFile(d.Join(stateFile), text, 0o600)
}

// durations are nanoseconds.
var durations = jsonv1.FormatDurationAsNano(true)

// Read reads a JSON file of the directory.
func (d Dir) Read(name string, into any) error {
	text, err := os.ReadFile(d.Join(name))
	if err != nil {
		return err
	}
	return json.Unmarshal(text, into, durations)
}

// Write replaces a JSON file of the directory, whole or not at all.
func (d Dir) Write(name string, value any) error { return d.replace(name, value, false) }

// WriteDurably is Write, and has it on the disk before it returns.
func (d Dir) WriteDurably(name string, value any) error { return d.replace(name, value, true) }

// replace is Write; what is durable is on the disk before it returns.
func (d Dir) replace(name string, value any, durable bool) error {
	text, err := json.Marshal(value, durations)
	if err != nil {
		return err
	}
	if durable {
		return atomicfile.Write(d.Join(name), text, 0o600)
	}
	return atomicfile.WriteUnsynced(d.Join(name), text, 0o600)
}

// settle marks the attempt as done with. Its directory's age counts from now.
func (d Dir) settle() error {
	return os.Rename(d.Join(stateFile), d.Join(settledFile))
}

// empty removes everything in a directory.
func empty(dir string) {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return
	}
	for _, entry := range entries {
		tree.RemoveAll(filepath.Join(dir, entry.Name()))
	}
}
