package work

import (
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"starling/api/ivoa"
	"starling/node/data/tree"
)

// mirrored returns the volume that ivoa.MirrorVariable names, and the top directories of the other volumes.
func (a *Attempt) mirrored() (volume string, names []string) {
	_, environment := a.onlyProgram()
	volume = strings.TrimPrefix(string(environment[ivoa.MirrorVariable]), "/")
	if m, _ := a.Mounts.around(volume); volume == "" || m.Path != volume || !m.Writable || m.Live != nil {
		return "", nil
	}
	for _, m := range a.Mounts {
		name, _, _ := strings.Cut(m.Path, "/")
		taken := slices.ContainsFunc(a.Mounts, func(m Mount) bool { return tree.Within(m.Path, path.Join(volume, name)) })
		if !taken && !tree.Within(volume, name) && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return volume, names
}

// MakeMirrors makes the mount points for ivoa.MirrorVariable, and returns their volume and names. It hides no files.
func (a *Attempt) MakeMirrors() (volume string, names []string) {
	volume, names = a.mirrored()
	return volume, slices.DeleteFunc(names, func(name string) bool {
		at := path.Join(volume, name)
		if a.Dir.link(at) != "" || os.MkdirAll(filepath.Join(a.Dir.Work(), at), 0o755) != nil {
			return true
		}
		entries, err := os.ReadDir(filepath.Join(a.Dir.Work(), at))
		return err != nil || len(entries) > 0
	})
}

// removeMirrors keeps those mount points out of the results.
func (a *Attempt) removeMirrors() {
	volume, names := a.mirrored()
	if len(names) == 0 {
		return
	}
	root, err := tree.OpenRoot(a.Dir.Work())
	if err != nil {
		return
	}
	defer root.Close()
	for _, name := range names {
		if n, err := root.Lookup(path.Join(volume, name)); err == nil && n.Kind() == tree.Directory {
			_ = n.Remove() // one with files was no mount point
		}
	}
}

// removedMirrors returns the paths of the mount points that removeMirrors has removed.
func (a *Attempt) removedMirrors() (paths []string) {
	volume, names := a.mirrored()
	for _, name := range names {
		if !fileExists(filepath.Join(a.Dir.Work(), volume, name)) {
			paths = append(paths, path.Join(volume, name))
		}
	}
	return paths
}
