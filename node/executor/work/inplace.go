package work

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"slices"
	"syscall"

	"starling/api/despatch"
	"starling/node/data/transfer"
)

// Placed is an input that is read in place. The work directory has an empty file or directory for it,
// on which the backend mounts it read-only.
type Placed struct {
	transfer.Local
	At    string `json:"at"`             // relative to the work directory
	Inode uint64 `json:"inode,omitzero"` // that of despatch.InputPart
	// Replaceable says that a job can put a link in its place at any moment.
	Replaceable bool `json:"replaceable,omitzero"`
}

// findLocal finds an input on the site's file system, if its server would let the session's user read it.
func (in *inputs) findLocal(ctx context.Context, s *despatch.Stage, r transfer.Request) (transfer.Local, error) {
	if err := in.Stager.Permits(ctx, r); err != nil {
		return transfer.Local{}, err
	}
	local, info, err := in.Stager.Directories.Resolve(s.InPlace.Root, s.InPlace.Path)
	switch {
	case err != nil:
	case s.Unpack != info.IsDir() || !info.IsDir() && !info.Mode().IsRegular():
		err = errors.New("the site's file system has a different kind of entry at its path")
	case !s.Unpack && s.Bytes > 0 && info.Size() != s.Bytes:
		err = fmt.Errorf("on the site's file system it has %d bytes, but should have %d", info.Size(), s.Bytes)
	}
	return local, err
}

// place prepares the mount of an input.
func (in *inputs) place(ctx context.Context, s *despatch.Stage, r transfer.Request, where string) error {
	if s.InPlace.Parts != nil {
		return in.placeShared(s.InPlace, r, where)
	}
	if slices.Contains(in.Stager.Directories.AsUser, s.InPlace.Root) {
		return in.placeUnseen(s, r, where)
	}
	local, err := in.findLocal(ctx, s, r)
	if err != nil {
		return err
	}
	if err := os.MkdirAll(r.Dir, 0o755); err != nil {
		return err
	}
	if !s.Unpack {
		where = path.Join(where, r.Name)
		if err := makeEmptyFile(filepath.Join(r.Dir, r.Name)); err != nil {
			return err
		}
	}
	return in.addPlaced(Placed{Local: local, At: where})
}

func makeEmptyFile(name string) error {
	empty, err := os.OpenFile(name, os.O_CREATE|os.O_RDONLY|syscall.O_NOFOLLOW, 0o444)
	if err != nil {
		return reason(err)
	}
	return empty.Close()
}

func (in *inputs) addPlaced(p Placed) error {
	in.mu.Lock()
	defer in.mu.Unlock()
	if len(in.State.Placed) == despatch.MaxInPlace {
		return fmt.Errorf("a job can read at most %d files in place", despatch.MaxInPlace)
	}
	in.State.Placed = append(in.State.Placed, p)
	return nil
}

// isPlaced reports whether a path of the work directory lies in an input that is read in place.
func (a *Attempt) isPlaced(name string) bool {
	return slices.ContainsFunc(a.State.Placed, func(p Placed) bool { return below(name, p.At) })
}

// checkPlaces fails if a mount would hide another input, or a link has taken its place.
func (a *Attempt) checkPlaces() error {
	mounted := map[string]transfer.Local{}
	for _, p := range a.State.Placed {
		hidden, _ := os.ReadDir(filepath.Join(a.Dir.Work(), p.At))
		if other, taken := mounted[p.At]; taken && other != p.Local || len(hidden) > 0 || a.Dir.link(p.At) != "" {
			return fmt.Errorf("two inputs would both be at /%s: mount one of them at another path", p.At)
		}
		mounted[p.At] = p.Local
	}
	return nil
}
