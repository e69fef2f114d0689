package submission

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"os"
	"path"
	"path/filepath"

	"starling/api/client"
	"starling/api/crate"
	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/display"
	"starling/cmd/starling/internal/upload"
	"starling/node/data/tree"
)

// A crate gets scripts, parameters and tables, but not the observations. Both limits are in bytes.
const (
	maxIncludedFile = 8 << 20
	maxIncluded     = 100 << 20
)

// includer copies uploads into a crate.
type includer struct {
	app     *cli.App
	client  *client.Client
	finder  *upload.Finder
	root    *os.Root
	results map[string]string
	room    int64
	written map[string]bool

	files          []crate.File
	large, missing []string
}

// IncludeUploads copies the small uploads of the user's own job into its crate's directory, and names each. Missing says
// which of them it couldn't get.
func IncludeUploads(ctx context.Context, a *cli.App, c *client.Client, s *crate.Summary, dir string) (files []crate.File, missing []string, err error) {
	if len(s.Request) == 0 {
		return nil, []string{"the uploads, since this kind of job can't be run from a crate"}, nil
	}
	if _, err := c.SubmittedRequest(ctx, s.Job); err != nil { // which only the owner gets
		return nil, []string{"the uploads: " + err.Error()}, nil
	}
	uploads, err := uploadsIn(s.Request, s.Archives)
	if err != nil {
		return nil, nil, err
	}
	in := &includer{app: a, client: c, results: s.Results, room: maxIncluded, written: map[string]bool{}}
	in.finder = upload.NewFinder(dir, a.Getenv("HOME"), crateSources(ctx, a, c, s.Job))
	if in.root, err = os.OpenRoot(dir); err != nil {
		return nil, nil, err
	}
	defer in.root.Close()
	for _, u := range uploads {
		if err := in.include(ctx, u); err != nil {
			return nil, nil, fmt.Errorf("copy %s into the crate: %w", display.Clean(u.label()), err)
		}
	}
	if len(in.large) > 0 {
		cli.Say(a.Err, "left out, because they exceed %s each or %s in total: %s", display.Size(maxIncludedFile), display.Size(maxIncluded), display.Some(in.large, 10))
	}
	if len(in.files) > 0 {
		cli.Say(a.Err, "uploads may hold secrets: check these files before you share the crate")
	}
	return in.files, in.missing, nil
}

// include takes files from this machine, and from the node those that have changed since.
func (in *includer) include(ctx context.Context, u crateUpload) error {
	if u.unlisted != "" {
		in.missing = append(in.missing, u.unlisted)
	}
	wanted := map[string]tree.Entry{}
	for _, e := range u.entries {
		if e.Size == 0 {
			continue
		}
		if e.Size > min(maxIncludedFile, in.room) {
			in.large = append(in.large, u.Name+e.Path)
			continue
		}
		in.room -= e.Size
		local, found := in.finder.Find(ctx, u.Name, e)
		if !found {
			wanted[e.Path] = e
			continue
		}
		content, err := local.Open()
		if err != nil {
			return err
		}
		if err := errors.Join(in.write(u, e, content), content.Close()); err != nil {
			return err
		}
	}
	err := in.download(ctx, u, wanted)
	for _, e := range u.entries {
		if _, lost := wanted[e.Path]; lost {
			in.missing = append(in.missing, u.Name+e.Path+" has changed or is gone, and this node has no copy")
		}
	}
	return err
}

// download removes from wanted what the node still has.
func (in *includer) download(ctx context.Context, u crateUpload, wanted map[string]tree.Entry) error {
	if len(wanted) == 0 {
		return nil
	}
	if there, err := in.client.HasUpload(ctx, u.SHA256); !there {
		return err
	}
	upload := in.client.OpenUpload(ctx, u.SHA256)
	defer upload.Close()
	take := func(at tree.Entry, content io.Reader) error {
		e, is := wanted[at.Path]
		if !is {
			return nil
		}
		delete(wanted, at.Path)
		return in.write(u, e, content)
	}
	if u.Directory() {
		return tree.ReadArchive(ctx, upload, take)
	}
	return take(tree.Entry{}, upload)
}

// write replaces nothing. If a file's name is taken, it goes into a directory named after its upload.
func (in *includer) write(u crateUpload, e tree.Entry, from io.Reader) error {
	content, err := io.ReadAll(io.LimitReader(from, maxIncludedFile+1))
	switch {
	case err != nil:
		return err
	case len(content) > maxIncludedFile: // the request didn't have its size
		in.large = append(in.large, u.Name)
		return nil
	case fmt.Sprintf("%x", sha256.Sum256(content)) != e.SHA256:
		return fmt.Errorf("%q: %w", u.Name+e.Path, tree.ErrChanged)
	}
	name := path.Join(upload.CrateUploads, u.Name, e.Path)
	if _, isResult := in.results[name]; isResult || in.create(name, e, content) != nil {
		name = path.Join(upload.CrateUploads, u.SHA256[:12], u.Name, e.Path)
		if err := in.create(name, e, content); err != nil {
			return err
		}
	}
	if size := int64(len(content)); !in.written[name] {
		in.written[name], in.files = true, append(in.files, crate.File{Name: name, Bytes: size, SHA256: e.SHA256})
		cli.Say(in.app.Err, "%s  %s, an upload", display.Clean(filepath.Join(in.root.Name(), name)), display.Size(size))
	}
	return nil
}

// create succeeds also if the file is there with this content.
func (in *includer) create(name string, e tree.Entry, content []byte) error {
	if info, err := in.root.Lstat(name); err == nil && info.Size() == int64(len(content)) {
		if there, _ := in.root.ReadFile(name); bytes.Equal(there, content) {
			return nil
		}
	}
	if err := in.root.MkdirAll(path.Dir(name), 0o755); err != nil {
		return err
	}
	file, err := in.root.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, e.Mode|0o600)
	if err != nil {
		return err
	}
	_, err = file.Write(content)
	if err = errors.Join(err, file.Close()); err != nil {
		return errors.Join(err, in.root.Remove(name))
	}
	return nil
}
