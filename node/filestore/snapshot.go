package filestore

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"io"
	"os"
	"path"
	"strings"

	"starling/api/ivoa"
	"starling/node/data/transfer"
	"starling/node/data/tree"
	"starling/node/problem"
)

// Describe is Stat that also finds a link which leads nowhere, and names its target.
func Describe(ctx context.Context, s Store, at string) (Info, error) {
	if d, ok := s.(directory); ok && !(ivoa.Stored{Path: at}).Directory() {
		return d.describe(ctx, at)
	}
	return s.Stat(ctx, at)
}

func (t *Tree) describe(_ context.Context, at string) (info Info, err error) {
	err = t.in(at, func(root *os.Root, name string) error {
		info, err = entryOf(root, root, "", name)
		info.Name = path.Base(name)
		return err
	})
	return info, err
}

// Snapshot is a file or a directory of a store, as it was listed for a download. Links stay links.
type Snapshot struct {
	entries []tree.Entry
	open    tree.Opener
	release func() error
}

// OpenSnapshot lists all that is below a directory, or one file under its name. The caller closes it.
func OpenSnapshot(ctx context.Context, s Store, at string) (*Snapshot, error) {
	info, err := s.Stat(ctx, at)
	if err != nil {
		return nil, err
	}
	if info.Directory {
		l := &listing{dir: strings.TrimSuffix(at, "/"), inodes: sha256.New(), keepLinks: true}
		open, release, err := l.fill(ctx, s)
		return &Snapshot{l.entries, open, release}, err
	}
	dir, name := tree.Split(at)
	return &Snapshot{
		entries: []tree.Entry{{Path: name, Kind: tree.File, Mode: info.Permissions(), Modified: info.Modified, Size: info.Bytes}},
		open:    func(e tree.Entry) (io.ReadSeekCloser, error) { return openListed(ctx, s, dir, e) },
		release: func() error { return nil },
	}, nil
}

// Existing lists what a copy to a path would meet, without checksums: all that is below a directory if the path ends
// with a slash, and else one entry. A missing path has none.
func Existing(ctx context.Context, s Store, at string) ([]tree.Entry, error) {
	info, err := Describe(ctx, s, at)
	if problem.Is(err, problem.CodeNotFound) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	if (ivoa.Stored{Path: at}).Directory() {
		snapshot, err := OpenSnapshot(ctx, s, at)
		if err != nil {
			return nil, err
		}
		return snapshot.entries, snapshot.Close()
	}
	e := tree.Entry{
		Path: path.Base(at), Kind: tree.File, Mode: info.Permissions(), Modified: info.Modified, Size: info.Bytes,
	}
	if info.Directory {
		e.Kind = tree.Directory
	}
	return []tree.Entry{e}, nil
}

// Summed returns the entries of a snapshot, and the checksums of its files of up to maxBytes.
func Summed(ctx context.Context, s Store, at string, maxBytes int64) ([]tree.Entry, error) {
	snapshot, err := OpenSnapshot(ctx, s, at)
	if err != nil {
		return nil, err
	}
	defer snapshot.Close()
	for i, e := range snapshot.entries {
		if e.Size > maxBytes {
			continue
		}
		if snapshot.entries[i], err = snapshot.summed(ctx, e); err != nil {
			return nil, err
		}
	}
	return snapshot.entries, nil
}

// Close implements io.Closer.
func (s *Snapshot) Close() error { return s.release() }

// WriteManifest writes each entry as soon as it has its checksum.
func (s *Snapshot) WriteManifest(ctx context.Context, to io.Writer) error {
	w := tree.NewManifestWriter(to)
	for _, e := range s.entries {
		e, err := s.summed(ctx, e)
		if err != nil {
			return err
		}
		if err := w.Add(e); err != nil {
			return err
		}
	}
	return w.Flush()
}

// summed reads a file for its checksum. One that can't be read becomes an omitted entry.
func (s *Snapshot) summed(ctx context.Context, e tree.Entry) (_ tree.Entry, err error) {
	if e.Kind == tree.File && e.SHA256 == "" {
		e.SHA256, err = s.checksum(ctx, e)
	}
	if problem.Is(err, problem.CodeUnavailable) {
		return e, err
	}
	if err != nil {
		reason := cmp.Or(problem.Reason(err), "it changed, or can't be read")
		e = tree.Entry{Path: e.Path, Kind: tree.Omitted, Reason: reason}
	}
	return e, ctx.Err()
}

func (s *Snapshot) checksum(ctx context.Context, e tree.Entry) (string, error) {
	file, err := s.open(e)
	if err != nil {
		return "", err
	}
	defer file.Close()
	return transfer.Hash(ctx, file, e.Size, nil)
}

// Pack returns the small files one after the other, at the offsets that the manifest has while nothing changes.
func (s *Snapshot) Pack() (io.ReadSeekCloser, error) {
	var layout bytes.Buffer
	w := tree.NewManifestWriter(&layout)
	unknown := strings.Repeat("0", sha256.Size*2) // only files with a checksum are packed
	for _, e := range s.entries {
		if e.Kind != tree.File {
			continue
		}
		e.SHA256 = cmp.Or(e.SHA256, unknown)
		if err := w.Add(e); err != nil {
			return nil, err
		}
	}
	err := w.Flush()
	return tree.Manifest{File: bytes.NewReader(layout.Bytes()), Size: int64(layout.Len())}.Pack(w.Packed, s.open), err
}
