package tes

import (
	"path"
	"slices"
	"strings"

	"starling/api/internal/web"
	"starling/api/ivoa"
	"starling/node/filestore"
)

// shared is a directory of a store that a task has itself, and no copy of it.
type shared struct {
	at   ivoa.Stored
	path string // where the task has it
}

// mount says what is mounted for an input that is a directory; nil: it is copied. A store has
// to permit it. What the task sends home itself is no such place.
func (h *Handlers) mount(v *web.Context, task *Task, in Input, location ivoa.Location) *shared {
	writes := func(out Output) bool { return out.directory() == in.directory() || above(out.Path) == in.directory() }
	at, stored := location.Stored()
	if !stored || h.Stores == nil || slices.ContainsFunc(task.Outputs, writes) {
		return nil
	}
	if _, err := h.Stores.Open(v.Caller, at, filestore.ToMount); err != nil {
		return nil
	}
	itself := &shared{at, in.directory()}
	if all := itself.surroundings(); "file://"+itself.path == strings.TrimSuffix(in.URL.Unredacted(), "/") && !hides(all.path) && !task.uses(all.path, itself.path) {
		return all
	}
	return itself
}

// isDirectory reports whether a location is that of a directory in a store of this node.
func (h *Handlers) isDirectory(v *web.Context, location ivoa.Location) bool {
	at, stored := location.Stored()
	if !stored || h.Stores == nil {
		return false
	}
	store, err := h.Stores.Open(v.Caller, at, filestore.ToRead)
	if err != nil {
		return false // which is said when the task is placed
	}
	info, err := store.Stat(v.Request().Context(), at.Path)
	return err == nil && info.Directory
}

// surroundings are all of the store that lies at the same paths for the task as for its client.
// A client that mounts a directory where it is expects the file system around it: Toil's job
// store has links to the inputs of the workflow.
func (s *shared) surroundings() *shared {
	names, dir := strings.Split(strings.TrimSuffix(s.at.Path, "/"), "/"), s.path
	for len(names) > 0 && dir != "/" && names[len(names)-1] == path.Base(dir) {
		names, dir = names[:len(names)-1], path.Dir(dir)
	}
	all := &shared{s.at, dir}
	if all.at.Path = strings.Join(names, "/"); all.at.Path != "" {
		all.at.Path += "/"
	}
	return all
}

// uses reports whether a task has other volumes in a directory than one.
func (t *Task) uses(dir, but string) bool {
	return slices.ContainsFunc(t.directories(), func(d string) bool { return d != but && within(d, dir) })
}

func within(name, dir string) bool { return name == dir || strings.HasPrefix(name, dir+"/") }
