package files

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"starling/api/client"
	"starling/cmd/starling/internal/place"
	"starling/node/data/checksum"
	"starling/node/data/transfer"
	"starling/node/data/tree"
)

// source is a file or a directory that is copied. A link that is named is followed; those within a directory aren't.
type source struct {
	label string     // for messages
	name  string     // in a directory at the target; "": its content goes there
	top   tree.Entry // without a path
	bytes int64      // of a file, when it was found
	// isLink says that it is a link in a store.
	isLink bool

	local  string      // "": it is in a store
	remote place.Place // with its node

	// entries is what a directory has, or the file itself. The other two read them.
	entries []tree.Entry
	root    *tree.Root
	fetcher *transfer.Download
}

func findSources(o operand, find finder) (sources []*source, err error) {
	if !o.remote {
		s, err := localSource(o.typed)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", tree.Printable(o.typed), tree.Cause(err))
		}
		return []*source{s}, nil
	}
	all, err := find(o.at)
	for _, f := range all {
		s := &source{label: f.at.String(), name: f.name(), remote: f.at, bytes: f.Bytes, top: tree.Entry{Kind: tree.File, Mode: f.Permissions(), Modified: f.Modified}}
		if s.remote.Node = f.Place().Node; f.IsDirectory() {
			s.top.Kind = tree.Directory
		}
		s.isLink = f.Link != ""
		if f.at.Contents {
			s.name = ""
		}
		sources = append(sources, s)
	}
	return sources, err
}

func localSource(typed string) (*source, error) {
	info, err := os.Stat(typed)
	if err != nil {
		return nil, err
	}
	s := &source{label: tree.Printable(typed), name: filepath.Base(typed), local: typed, bytes: info.Size()}
	s.top = tree.Entry{Kind: tree.File, Mode: info.Mode().Perm(), Modified: info.ModTime(), Size: info.Size()}
	switch {
	case info.IsDir():
		s.top.Kind, s.top.Size = tree.Directory, 0
	case !info.Mode().IsRegular():
		return nil, errors.New("it is neither a file nor a directory")
	}
	if s.name == "." || s.name == ".." || s.name == "/" {
		s.name = ""
	}
	return s, nil
}

func (s *source) labelOf(e tree.Entry) string {
	if s.top.Kind != tree.Directory {
		return s.label
	}
	if strings.HasSuffix(s.label, ":") {
		return s.label + tree.Printable(e.Path)
	}
	return strings.TrimSuffix(s.label, "/") + "/" + tree.Printable(e.Path)
}

// list finds the entries. What can't be read is an entry of the kind Omitted.
func (s *source) list(ctx context.Context, c *client.Client) (err error) {
	switch {
	case s.local == "":
		s.fetcher = c.StoreDownload(s.remote.Stored)
		if s.entries, err = c.Manifest(ctx, s.remote.Stored); err == nil && s.top.Kind == tree.File && (len(s.entries) != 1 || s.entries[0].Path != s.name) {
			err = tree.ErrChanged
		}
		return err
	case s.top.Kind == tree.File:
		s.entries = []tree.Entry{s.top}
		return nil
	}
	if s.root, err = tree.OpenRoot(s.local); err != nil {
		return tree.Cause(err)
	}
	omit := func(n *tree.Node, err error) error {
		s.entries = append(s.entries, tree.Entry{Path: n.Path(), Kind: tree.Omitted, Reason: tree.Cause(err).Error()})
		return nil
	}
	return s.root.Walk("", tree.Visitor{Failed: omit, Enter: func(n *tree.Node) error {
		e, err := n.Entry()
		if err != nil {
			return omit(n, err)
		}
		if s.entries = append(s.entries, e); len(s.entries) > tree.MaxEntries {
			return fmt.Errorf("it has more than %d files; copy it in parts", tree.MaxEntries)
		}
		return ctx.Err()
	}})
}

func (s *source) close() {
	if s.root != nil {
		s.root.Close()
	}
	if s.fetcher != nil {
		s.fetcher.Close()
	}
	s.entries = nil
}

func (s *source) open(ctx context.Context, e tree.Entry) (io.ReadSeekCloser, error) {
	if s.fetcher != nil {
		return s.fetcher.Open(ctx, e), nil
	}
	return s.openLocal(e)
}

func (s *source) openLocal(e tree.Entry) (*os.File, error) {
	if s.root != nil {
		return s.root.Open(e.Path)
	}
	return os.Open(s.local)
}

// read returns the content of a small file.
func (s *source) read(ctx context.Context, e tree.Entry) ([]byte, error) {
	if s.fetcher != nil {
		if content, found := s.fetcher.FromPack(ctx, e); found {
			return append([]byte{}, content...), nil
		}
	}
	file, err := s.open(ctx, e)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	content, err := io.ReadAll(io.LimitReader(file, e.Size+1))
	if err == nil && (int64(len(content)) != e.Size || e.SHA256 != "" && checksum.Of(e.Size, e.SHA256).Verify(checksum.OfBytes(content)) != nil) {
		err = tree.ErrChanged
	}
	return content, err
}
