package provenance

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"

	"starling/api/crate"
	"starling/node/data/blob"
	"starling/node/data/tree"
	"starling/node/engine"
	"starling/node/store"
)

// Bounds of the list of one uploaded archive, which is kept as long as its jobs.
const (
	maxMembers   = 10_000
	maxListBytes = 4 << 20
)

// listUploads has a job's archives listed before they expire. It tries at each phase of an attempt: at the first they may
// still be at another node, and after the last their owner may delete them.
func (svc *Service) listUploads(tx *engine.Tx, was, is *store.Session) {
	if was == nil || was.Phase == is.Phase || is.Attempt.Ref.IsZero() {
		return
	}
	for _, staging := range is.Staging {
		if sum := crate.ArchiveAt(staging.Location); sum != "" {
			key := store.ArchiveKey{User: string(is.Owners.User.ID), Site: string(svc.Name), SHA256: sum}
			tx.OnDurable(func() { svc.lister.Add(key) })
		}
	}
}

// keepList is the lister's work.
func (svc *Service) keepList(ctx context.Context, key store.ArchiveKey) error {
	fresh := false
	if err := svc.Store.View(func(tx *store.Tx) error {
		fresh = tx.ArchiveUsed(key).Add(store.ArchiveUseStep) > svc.Now()
		return nil
	}); err != nil || fresh {
		return err
	}
	archive, err := svc.localArchive(ctx, key)
	if archive == nil {
		return err
	}
	return svc.write(ctx, func(disk *store.Tx) error {
		if !disk.HasSessions(key.User) { // she was erased meanwhile
			return nil
		}
		return disk.PutArchive(key, archive, svc.Now())
	})
}

// localArchive returns a stored list, or else reads the upload; nil if this node has neither.
func (svc *Service) localArchive(ctx context.Context, key store.ArchiveKey) (archive *crate.Archive, err error) {
	err = svc.Store.View(func(tx *store.Tx) (err error) {
		archive, err = tx.Archive(key)
		return err
	})
	if archive != nil || err != nil || svc.UserFiles == nil {
		return archive, err
	}
	file, err := svc.UserFiles.Open(blob.OfUser(key.User, key.SHA256), key.SHA256)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	defer file.Close()
	return listArchive(ctx, file)
}

var errTooMany = fmt.Errorf("there are more than %d, or their names are too long", maxMembers)

// listArchive fails only if another try may succeed.
func listArchive(ctx context.Context, file *os.File) (*crate.Archive, error) {
	info, err := file.Stat()
	if err != nil {
		return nil, err
	}
	archive, size, left, buffer := new(crate.Archive), 0, info.Size(), make([]byte, 32<<10)
	err = tree.ReadArchive(ctx, file, func(e tree.Entry, content io.Reader) error {
		m := crate.Member{Path: crate.Path(e.Path), Mode: uint32(e.Mode), Modified: crate.FileTime{Time: e.Modified.UTC()}, Bytes: e.Size, Target: crate.Path(e.Target)}
		if size += m.Size(); size > maxListBytes || len(archive.Members) == maxMembers {
			return errTooMany
		}
		if left -= e.Size; left < 0 { // hashing the holes could take for ever
			return errors.New("the archive has sparse files, or is cut short")
		}
		if _, err := m.Modified.MarshalText(); err != nil {
			return errors.New("a file's timestamp is out of range")
		}
		if e.Kind == tree.File {
			hash := sha256.New()
			if _, err := io.CopyBuffer(hash, content, buffer); err != nil {
				return err
			}
			m.SHA256 = fmt.Sprintf("%x", hash.Sum(nil))
		}
		archive.Members = append(archive.Members, m)
		return nil
	})
	switch {
	case err == nil:
		return archive, nil
	case ctx.Err() != nil || errors.As(err, new(*fs.PathError)):
		return nil, err
	}
	return &crate.Archive{Unlisted: err.Error()}, nil
}
