package filestore

import (
	"context"
	"errors"
	"path/filepath"

	"starling/node/data/tree"
)

// RemoveHome deletes a user's home, with all that is in it and in its trash.
func (svc *Service) RemoveHome(user string) error {
	h := svc.homes
	if h == nil {
		return nil
	}
	_, err := onHomes(context.Background(), h, "remove home", h.remove, nameOf(user))
	h.warnings.set(nameOf(user), deadlines{})
	if svc.node.FormerHome != "" {
		for _, name := range []string{nameOf(user), trashOf(nameOf(user))} {
			err = errors.Join(err, tree.RemoveAll(filepath.Join(svc.leftDir(), name)))
		}
	}
	return err
}

func (h *homes) remove(_ context.Context, name string) (none, error) {
	dir := filepath.Join(h.dir, name)
	err := errors.Join(tree.RemoveAll(dir), tree.RemoveAll(useMark(dir)), h.removeTrash(name), h.removeCount(name))
	h.mu.Lock()
	defer h.mu.Unlock()
	delete(h.used, name)
	return none{}, err
}
