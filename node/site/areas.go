package site

import (
	"context"
	"errors"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"starling/federation/identity"
	"starling/node/data/shared"
	"starling/node/data/tree"
	"starling/node/owner"
	"starling/node/problem"
	"starling/node/store"
)

// Areas are the directories in which built-in executors keep the files of all sessions. No link
// in them is followed: a program may have put one to another user's file where its own was listed.

// Elsewhere is the error of a file that this node doesn't have.
func Elsewhere() error {
	return problem.OfNode(problem.CodeNotFound, "doesn't have the file; the executor keeps it elsewhere")
}

// Believed returns a location that an attempt's executor has reported, or "" if its files can't lie there. A separate
// executor may name only what it can read itself.
func (n *Node) Believed(by store.AttemptRef, location string) string {
	if _, is := n.SharedPath(location); !by.BuiltIn && !is {
		return ""
	}
	return location
}

// SharedPath returns the path of a location in the shared directory, if it is among the attempts there.
func (n *Node) SharedPath(location string) (path string, is bool) {
	u, err := url.Parse(location)
	if err != nil || u.Scheme != "file" {
		return "", false
	}
	path, is = shared.Below(n.Shared.Directory, u.Path)
	return path, is && tree.Within(path, shared.Jobs)
}

// Area is an open directory of an area. It is not safe for concurrent use.
type Area struct {
	root    *tree.Root // nil: it is behind the socket
	path    string     // in the root; else the location
	node    *Node
	monitor *shared.Monitor
}

// OpenArea opens the directory of a file: URL.
func (n *Node) OpenArea(location string) (*Area, error) {
	u, err := url.Parse(location)
	if err != nil || u.Scheme != "file" || u.Host != "" {
		return nil, Elsewhere()
	}
	if n.ownerOf(u.Path) != nil {
		return &Area{path: location, node: n}, nil
	}
	monitor := n.monitorOf(u.Path)
	if err := owner.Check(monitor); err != nil {
		return nil, err
	}
	for _, area := range n.Areas {
		if path, inside := insideOf(area, filepath.Clean(u.Path)); inside {
			root, err := tree.OpenRoot(area)
			if err != nil {
				return nil, owner.Doubt(monitor, unreadable(err))
			}
			return &Area{root: root, path: path, monitor: monitor}, nil
		}
	}
	return nil, Elsewhere()
}

// Open opens a file below the directory; for "", what the location itself names.
func (a *Area) Open(below string) (file *os.File, err error) {
	switch {
	case a.root == nil:
		return owner.Call[*os.File](context.Background(), a.node.Owner, "open result", areaFile{a.path, below}, nil)
	case below == "":
		file, err = a.root.Open(a.path)
	default:
		file, err = a.root.OpenBelow(a.path, below)
	}
	return file, owner.Doubt(a.monitor, unreadable(err))
}

// Close releases the directory.
func (a *Area) Close() {
	if a.root != nil {
		a.root.Close()
	}
}

// OpenLocation opens a file of an area.
func (n *Node) OpenLocation(location string) (*os.File, error) {
	return n.openFile(context.Background(), areaFile{Location: location})
}

type areaFile struct{ Location, Below string }

func (n *Node) openFile(_ context.Context, f areaFile) (*os.File, error) {
	area, err := n.OpenArea(f.Location)
	if err != nil {
		return nil, err
	}
	defer area.Close()
	return area.Open(f.Below)
}

// unreadable tells users why a file of an area can't be opened, without a path of this machine.
func unreadable(err error) error {
	switch {
	case err == nil || shared.IsTransient(err):
		return err
	case errors.Is(err, fs.ErrNotExist):
		return problem.New(problem.CodeGone, "this file was deleted")
	case errors.Is(err, tree.ErrNoFile):
		return problem.New(problem.CodeNotFound, "this is not a regular file")
	}
	return problem.New(problem.CodeNotFound, "this file can't be read")
}

// insideOf is the path of a file within an area. Locations are recorded as they were: where the data
// directory has been moved since, they end with the area's own name and the path within it.
func insideOf(area, path string) (inside string, is bool) {
	area = filepath.Clean(area)
	if inside, is = strings.CutPrefix(path, area+string(filepath.Separator)); is {
		return inside, true
	}
	name := string(filepath.Separator) + filepath.Base(area) + string(filepath.Separator)
	for {
		if _, inside, is = strings.Cut(path, name); !is {
			return "", false
		}
		if _, err := os.Lstat(filepath.Join(area, inside)); err == nil {
			return inside, true
		}
		path = string(filepath.Separator) + inside
	}
}

// resultsDir has the results in an attempt's directory. Its logs and its manifest lie beside it.
const resultsDir = "work"

// AttemptDir is the directory of a session's attempt, given the location of its manifest or of a log. It is "" if that
// lies in none of the session's: an executor's word must not get another job's results deleted.
func AttemptDir(session identity.UUID, location string) string {
	u, err := url.Parse(location)
	if err != nil || u.Scheme != "file" || !strings.HasPrefix(filepath.Base(filepath.Dir(u.Path)), session.String()+".") {
		return ""
	}
	return filepath.Dir(u.Path)
}

// ListsAttempt reports whether AttemptDirs would list the directory that AttemptDir finds.
func (n *Node) ListsAttempt(session identity.UUID, location string) bool {
	dir := AttemptDir(session, location)
	_, isShared := n.SharedPath(location)
	return dir != "" && (isShared || slices.Contains(n.Areas, filepath.Dir(dir)))
}

// AreaAttempt is the directory of an attempt in an area.
type AreaAttempt struct {
	Session identity.UUID
	Number  int
	Disk    Disk
	Path    string
}

// AttemptDirs lists the attempts in all areas, by the names of their directories: SESSION.NUMBER, and perhaps more.
func (n *Node) AttemptDirs() (all []AreaAttempt, err error) {
	areas := slices.Clone(n.Areas)
	if n.Owner != nil {
		all, err = owner.Call[[]AreaAttempt](context.Background(), n.Owner, "list attempts", none{}, nil)
		for i := range all {
			all[i].Disk = n.diskOfArea(n.Shared.Directory)
		}
	} else if outage := owner.Check(n.Monitor); outage != nil {
		err, areas = outage, slices.DeleteFunc(areas, func(area string) bool { return n.monitorOf(area) == n.Monitor })
	} else if jobs := filepath.Join(n.Shared.Directory, shared.Jobs); n.Shared.Directory != "" { // each executor has a directory there
		executors, unlisted := os.ReadDir(jobs)
		err = unlessMissing(unlisted)
		for _, e := range executors {
			if e.IsDir() {
				areas = append(areas, filepath.Join(jobs, e.Name()))
			}
		}
	}
	for _, area := range areas {
		if outage := owner.Check(n.monitorOf(area)); outage != nil {
			err = errors.Join(err, outage)
			continue
		}
		dirs, unlisted := os.ReadDir(area)
		err = errors.Join(err, unlessMissing(unlisted))
		for _, dir := range dirs {
			session, rest, _ := strings.Cut(dir.Name(), ".")
			digits, _, _ := strings.Cut(rest, ".")
			number, _ := strconv.Atoi(digits)
			if id, err := identity.ParseUUID(session); err == nil && number > 0 {
				all = append(all, AreaAttempt{id, number, n.diskOfArea(area), filepath.Join(area, dir.Name())})
			}
		}
	}
	return all, err
}

// inAttempt calls use with the area of an attempt's directory, its path there, and its time. That it is gone is no error.
func (n *Node) inAttempt(dir string, use func(root *tree.Root, path string, modified time.Time, setTime func(time.Time) error) error) error {
	for _, area := range n.Areas {
		path, inside := insideOf(area, filepath.Clean(dir))
		if !inside {
			continue
		}
		root, err := tree.OpenRoot(area)
		if err != nil {
			return unlessMissing(err)
		}
		defer root.Close()
		found, err := root.Lookup(path)
		if err != nil {
			return unlessMissing(err)
		}
		return unlessMissing(use(root, path, time.Unix(found.Stat.Mtim.Unix()), func(at time.Time) error {
			t := unix.NsecToTimespec(at.UnixNano())
			return unix.UtimesNanoAt(unix.AT_FDCWD, filepath.Join(area, path), []unix.Timespec{t, t}, unix.AT_SYMLINK_NOFOLLOW)
		}))
	}
	return nil
}

// HasResults reports whether the results in an attempt's directory are still there.
func (n *Node) HasResults(dir string) (bool, error) {
	return onPath(n, dir, "has results", n.hasResults, dir)
}

func (n *Node) hasResults(_ context.Context, dir string) (has bool, _ error) {
	err := n.inAttempt(dir, func(root *tree.Root, path string, _ time.Time, _ func(time.Time) error) error {
		_, err := root.Lookup(tree.Join(path, resultsDir))
		has = err == nil
		return err
	})
	if shared.IsTransient(err) {
		return false, err
	}
	return has, nil
}

// RemoveResults removes them. What stays expires no later for it.
func (n *Node) RemoveResults(dir string) error {
	_, err := onPath(n, dir, "remove results", n.removeResults, dir)
	return err
}

func (n *Node) removeResults(_ context.Context, dir string) (none, error) {
	return none{}, n.inAttempt(dir, func(root *tree.Root, path string, modified time.Time, setTime func(time.Time) error) error {
		if err := root.RemoveAll(tree.Join(path, resultsDir)); err != nil {
			return err
		}
		return setTime(modified)
	})
}

// RemoveAttempt removes all of an attempt's directory.
func (n *Node) RemoveAttempt(dir string) error {
	_, err := onPath(n, dir, "remove attempt", n.removeAttempt, dir)
	return err
}

func (n *Node) removeAttempt(_ context.Context, dir string) (none, error) {
	return none{}, n.inAttempt(dir, func(root *tree.Root, path string, _ time.Time, _ func(time.Time) error) error {
		return root.RemoveAll(path)
	})
}

// RenewResults keeps results from expiring: their executor counts their age from the time of the directory.
func (n *Node) RenewResults(dir string, at time.Time) error {
	_, err := onPath(n, dir, "renew results", n.renewResults, renewal{dir, at})
	return err
}

type renewal struct {
	Dir string
	At  time.Time
}

func (n *Node) renewResults(_ context.Context, r renewal) (none, error) {
	return none{}, n.inAttempt(r.Dir, func(_ *tree.Root, _ string, modified time.Time, setTime func(time.Time) error) error {
		if modified.After(r.At) {
			return nil
		}
		return setTime(r.At)
	})
}

// freeIn is how many more bytes the areas of a disk can take.
func (n *Node) freeIn(_ context.Context, disk Disk) (int64, error) {
	if n.FreeSpace == nil {
		return Unlimited, nil
	}
	free, err := n.FreeSpace(string(disk))
	if err != nil {
		return Unlimited, nil
	}
	return int64(min(free, Unlimited)), nil
}

func unlessMissing(err error) error {
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}
