package work

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"

	"golang.org/x/sys/unix"

	"starling/api/despatch"
	"starling/node/data/transfer"
)

// The executor can't look into a store that only users' logins may open. It notes what a job names there, and the job's own
// shim finds that, with her rights.

// placeUnseen prepares the mount of such an input, which may be a file or a directory.
func (in *inputs) placeUnseen(s *despatch.Stage, r transfer.Request, where string) error {
	if err := os.MkdirAll(r.Dir, 0o755); err != nil {
		return err
	}
	if !s.Unpack {
		where = path.Join(where, r.Name)
	}
	return in.addPlaced(Placed{Local: transfer.Local{Root: s.InPlace.Root, Path: s.InPlace.Path}, At: where, Replaceable: s.InPlace.Path != "."})
}

// findUsersPlaces follows the links of all that the job mounts, within their stores, and makes what the mounts need.
func (a *Attempt) findUsersPlaces() error {
	if err := a.checkUsersMounts(); err != nil {
		return err
	}
	for _, m := range a.Mounts.Live() {
		name := path.Clean("./" + m.Live.Path)
		found, err := a.findDirectory(m.Live.Root, name)
		if err != nil {
			return fmt.Errorf("the job can't work in %s: %w", filepath.Join(m.Live.Root, name), err)
		}
		if name != "." {
			m.Live.Path = found.Path
		}
	}
	for i, p := range a.State.Placed {
		found, info, err := findInStore(p.Root, p.Path)
		if err == nil {
			err = makeMountPoint(filepath.Join(a.Dir.Work(), p.At), info)
		}
		if err != nil {
			return fmt.Errorf("the input %s can't be read: %w", p.Name(), err)
		}
		a.State.Placed[i].Local = found
	}
	return nil
}

// checkUsersMounts refuses those that are reached through a link, or through a store, where any job can put one. Mounts are made
// outside the sandbox, where a link leads to all of her files.
func (a *Attempt) checkUsersMounts() error {
	var all []string
	isFromStore := map[string]bool{}
	for _, m := range a.Mounts {
		all = append(all, m.Path)
		if m.Live != nil {
			isFromStore[m.Path] = true
		}
	}
	for _, p := range a.State.Placed {
		at := path.Clean("./" + p.At)
		all, isFromStore[at] = append(all, at), true
	}
	for _, at := range all {
		if link := a.Dir.link(at); link != "" {
			return fmt.Errorf("nothing can be mounted at /%s: an earlier step has left a link at /%s", at, link)
		}
		for above := at; above != "."; {
			above = path.Dir(above)
			if isFromStore[above] {
				return fmt.Errorf("/%s is inside /%s, which is mounted from a store: mount it elsewhere", at, above)
			}
		}
	}
	return nil
}

// findInStore never takes a store that isn't mounted for an empty one.
func findInStore(root, name string) (transfer.Local, fs.FileInfo, error) {
	found, info, err := transfer.Directories{Stores: []string{root}}.Resolve(root, name)
	if (name == "." || errors.Is(err, fs.ErrNotExist)) && isMissingOrEmpty(root) {
		return found, nil, fmt.Errorf("%s is missing or empty on the job's machine; ask the site's operator whether it is mounted", root)
	}
	if err == nil {
		err = checkAccess(found.Name(), info)
	}
	return found, info, cmp.Or(errors.Unwrap(err), err)
}

// checkAccess spares a program a mount that it can't use. It may be allowed to enter a directory, and not to list it.
func checkAccess(name string, info fs.FileInfo) error {
	if info.IsDir() {
		return unix.Access(name, unix.X_OK)
	}
	return unix.Access(name, unix.R_OK)
}

func isMissingOrEmpty(dir string) bool {
	opened, err := os.Open(dir)
	if err != nil {
		return errors.Is(err, fs.ErrNotExist)
	}
	defer opened.Close()
	_, err = opened.Readdirnames(1)
	return err == io.EOF
}

// findDirectory makes one that is missing, as a node does in its own stores.
func (a *Attempt) findDirectory(root, name string) (transfer.Local, error) {
	found, info, err := findInStore(root, name)
	if errors.Is(err, fs.ErrNotExist) && name != "." {
		if err := makeBelow(root, name); err != nil {
			return found, err
		}
		a.warn(despatch.NewWorkdir + filepath.Join(root, name))
		found, info, err = findInStore(root, name)
	}
	if err == nil && !info.IsDir() {
		err = errors.New("it is not a directory")
	}
	return found, err
}

// makeBelow makes a directory and those above it, and follows no link out of the store.
func makeBelow(root, name string) error {
	above := transfer.Local{Root: root}
	for part := range strings.SplitSeq(name, "/") {
		if err := os.Mkdir(filepath.Join(above.Name(), part), 0o777); err != nil && !errors.Is(err, fs.ErrExist) {
			return fmt.Errorf("it doesn't exist, and can't be made: %w", reason(err))
		}
		next, _, err := findInStore(root, path.Join(above.Path, part))
		if err != nil {
			return err
		}
		above = next
	}
	return nil
}

func makeMountPoint(at string, of fs.FileInfo) error {
	if of.IsDir() {
		return reason(os.MkdirAll(at, 0o755))
	}
	if info, err := os.Lstat(at); err == nil && info.IsDir() {
		return errors.New("it is not a directory: leave out the slash at its end")
	}
	if !of.Mode().IsRegular() {
		return errors.New("it is neither a file nor a directory")
	}
	return makeEmptyFile(at)
}
