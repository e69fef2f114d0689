package blob

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"starling/federation/identity"
	"starling/node/data/atomicfile"
)

// Link gives a user some whole files of another, as hard links. No limit applies, since they take no more of the disk.
func (s *Store) Link(from, to identity.UUID, wanted func(sha256 string) bool) error {
	files, err := os.ReadDir(s.dir(from))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err := errors.Join(err, s.know(to), os.MkdirAll(s.dir(to), 0o700)); err != nil {
		return err
	}
	for _, file := range files {
		key, sum, _ := strings.Cut(file.Name(), ".")
		if !Checksum(sum) || !wanted(sum) {
			continue
		}
		info, err := file.Info()
		if err == nil {
			err = os.Link(filepath.Join(s.dir(from), file.Name()), filepath.Join(s.dir(to), file.Name()))
		}
		if errors.Is(err, fs.ErrExist) || errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return err
		}
		s.note(File{Attempt: to}, func(u *usage) {
			s.used += info.Size()
			u.bytes += info.Size()
			u.files++
			u.add(key, sum)
		})
	}
	return errors.Join(atomicfile.SyncDirectory(s.dir(to)), atomicfile.SyncDirectory(s.Dir))
}
