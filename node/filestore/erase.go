package filestore

import (
	"path/filepath"

	"starling/node/data/tree"
)

// RemoveHome deletes a user's home, with all that is in it.
func (svc *Service) RemoveHome(user string) error {
	h := svc.homes
	if h == nil {
		return nil
	}
	dir := filepath.Join(h.dir, nameOf(user))
	err := tree.RemoveAll(dir)
	h.mu.Lock()
	defer h.mu.Unlock()
	delete(h.used, dir)
	return err
}
