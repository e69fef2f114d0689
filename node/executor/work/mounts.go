package work

import (
	"fmt"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"starling/api/despatch"
	"starling/node/data/tree"
)

// Mount is a volume of the session.
type Mount struct {
	Path     string // below the work directory; with a slash before it, where the session sees it
	Writable bool
	Copy     bool   // it holds writable copies of inputs
	Storage  string // the id of the storage that is mounted; "": data
	// Live is the directory of this machine that is mounted there; nil: what lies there is
	// the session's own.
	Live *despatch.Live
}

// Mounts are the volumes of a session, the outer before the inner.
type Mounts []Mount

// relative is where an absolute path of a session lies below the work
// directory: /input/a is input/a.
func relative(volume string) (string, error) {
	if !strings.HasPrefix(volume, "/") || strings.ContainsRune(volume, 0) {
		return "", fmt.Errorf("the volume path %q is not absolute", volume)
	}
	if slices.Contains(strings.Split(volume, "/"), "..") {
		return "", fmt.Errorf("the volume path %q must not contain a '..' component", volume)
	}
	clean := strings.TrimPrefix(path.Clean(volume), "/")
	if clean == "" {
		return "", fmt.Errorf("a volume can't be mounted at /")
	}
	return clean, nil
}

// mounts are a run's volumes, the outer before the inner.
func mounts(run *despatch.Run) (Mounts, error) {
	var all Mounts
	for _, v := range run.Volumes {
		where, err := relative(v.Path)
		if err != nil {
			return nil, err
		}
		all = append(all, Mount{Path: where, Writable: v.Mode == despatch.ReadWrite, Copy: v.Copy, Storage: v.Storage, Live: v.Live})
	}
	slices.SortStableFunc(all, func(a, b Mount) int { return strings.Compare(a.Path, b.Path) })
	return all, nil
}

// makeMounts creates the volumes that aren't there yet.
func makeMounts(work string, all []Mount) error {
	for _, m := range all {
		if err := os.MkdirAll(filepath.Join(work, m.Path), 0o755); err != nil {
			return fmt.Errorf("make volume /%s: %w", m.Path, err)
		}
	}
	return nil
}

func (all Mounts) hasOutput() bool {
	return slices.ContainsFunc(all, func(m Mount) bool { return m.Writable && !m.Copy })
}

// homeIsOutput reports whether the work directory itself is the session's output.
func (a *Attempt) homeIsOutput() bool { return a.Home && !a.Mounts.hasOutput() }

// around finds the innermost volume that holds a path.
func (all Mounts) around(name string) (inner Mount, found bool) {
	for _, m := range all { // the outer before the inner
		if below(name, m.Path) {
			inner, found = m, true
		}
	}
	return inner, found
}

// inWritable reports whether the innermost volume around a path is READWRITE.
func (all Mounts) inWritable(name string) bool {
	m, _ := all.around(name)
	return m.Writable
}

// holdsWritable reports whether a READWRITE volume lies within a volume.
func (all Mounts) holdsWritable(outer string) bool {
	return slices.ContainsFunc(all, func(m Mount) bool { return m.Writable && below(m.Path, outer) })
}

// removeInputs removes staged data and READONLY volumes, but nothing by way of a
// link.
func (a *Attempt) removeInputs() {
	for _, name := range a.State.Staged {
		if !a.Mounts.inWritable(name) && a.Dir.link(path.Dir(name)) == "" {
			os.Remove(filepath.Join(a.Dir.Work(), name))
		}
	}
	for _, m := range a.Mounts {
		if !m.Writable && !a.Mounts.holdsWritable(m.Path) && a.Dir.link(path.Dir(m.Path)) == "" {
			tree.RemoveAll(filepath.Join(a.Dir.Work(), m.Path))
		}
	}
}

// removeScratch removes what lies in a directory of the work directory and is no output.
func (a *Attempt) removeScratch(dir string) {
	entries, err := os.ReadDir(filepath.Join(a.Dir.Work(), dir))
	if err != nil {
		return
	}
	os.Chmod(filepath.Join(a.Dir.Work(), dir), 0o700)
	for _, entry := range entries {
		name := path.Join(dir, entry.Name())
		switch {
		case a.Mounts.inWritable(name), a.homeIsOutput() && !(entry.IsDir() && a.private(name)):
		case entry.IsDir() && a.Mounts.holdsWritable(name):
			a.removeScratch(name)
		default:
			tree.RemoveAll(filepath.Join(a.Dir.Work(), name))
		}
	}
}

// below reports whether a path is another or lies within it.
func below(name, dir string) bool {
	return dir == "." || dir != "" && tree.Within(name, dir)
}

// Live are those that are directories which others have, too.
func (all Mounts) Live() (live Mounts) {
	for _, m := range all {
		if m.Live != nil {
			live = append(live, m)
		}
	}
	return live
}
