package submission

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"starling/api/client"
	"starling/api/crate"
	"starling/api/ivoa"
	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/display"
	"starling/cmd/starling/internal/upload"
	"starling/federation/identity"
	"starling/federation/text"
	"starling/node/data/tree"
)

// uploadLocation matches in JSON.
var uploadLocation = text.Pattern(`starling://[a-z0-9-]+/uploads/[0-9a-f]{64}/[^\s"#\\]*(#size=[0-9]+)?`)

// crateUpload is an upload that a crate's request names.
type crateUpload struct {
	ivoa.SentFile
	location string
	entries  []tree.Entry // a single file has one, without a path
	unlisted string       // why an archive has none
}

func (u crateUpload) label() string { return cmp.Or(u.Name, "the working directory") }

// uploadsIn returns the uploads of a request, each once.
func uploadsIn(request []byte, archives map[string]*crate.Archive) (uploads []crateUpload, err error) {
	for _, location := range slices.Compact(slices.Sorted(slices.Values(uploadLocation().FindAllString(string(request), -1)))) {
		at := ivoa.ParseLocation(location)
		f, valid := at.Upload()
		if !valid {
			return nil, fmt.Errorf("the crate names the upload %.200q: %w", location, at.Err())
		}
		u := crateUpload{SentFile: f, location: location}
		if f.Directory() {
			archive := cmp.Or(archives[f.SHA256], &crate.Archive{Unlisted: "the crate does not list the files of " + u.label()})
			if u.entries, err = entriesOf(archive); err != nil {
				return nil, err
			}
			u.unlisted = archive.Unlisted
		} else if at.HasOptions() {
			u.entries = []tree.Entry{{Kind: tree.File, Mode: 0o644, SHA256: f.SHA256, Size: at.Bytes()}}
		} else {
			u.entries = []tree.Entry{{Kind: tree.File, Mode: 0o644, SHA256: f.SHA256, Size: -1}}
		}
		uploads = append(uploads, u)
	}
	return uploads, nil
}

func entriesOf(archive *crate.Archive) (entries []tree.Entry, err error) {
	for _, m := range archive.Members {
		e := tree.Entry{Path: string(m.Path), Kind: tree.Directory, Mode: fs.FileMode(m.Mode).Perm(), Modified: m.Modified.Time}
		if err := tree.CheckPath(e.Path); err != nil {
			return nil, fmt.Errorf("the crate lists the upload %.200q: %w", e.Path, err)
		}
		if m.SHA256 != "" {
			e.Kind, e.Size, e.SHA256 = tree.File, m.Bytes, m.SHA256
		} else if m.Target != "" {
			e.Kind, e.Target = tree.Link, string(m.Target)
		}
		entries = append(entries, tree.WithFallback(e))
	}
	slices.SortStableFunc(entries, func(a, b tree.Entry) int { return tree.Compare(a.Path, b.Path) })
	return entries, nil
}

// crateSources returns the sources of a crate's job, if this machine has submitted it. They only help to find files.
func crateSources(ctx context.Context, a *cli.App, c *client.Client, job string) (sources []*upload.Source) {
	id, err := identity.ParseUUID(job)
	kept, ok := sourcesOf(a)
	if !ok || err != nil {
		return nil
	}
	if sources, _ = kept.Load(id); sources == nil {
		if run, err := c.Session(ctx, job); err == nil {
			sources, _ = loadSources(a, run)
		}
	}
	return sources
}

// restorer builds a crate's uploads from the files of this machine.
type restorer struct {
	finder        *upload.Finder
	dir           string
	sources       []*upload.Source
	used, missing []string
}

// restoreUploads sends the uploads of a request again that the node doesn't have, and returns the request with their
// locations. It finds all files before it sends any.
func restoreUploads(ctx context.Context, a *cli.App, c *client.Client, request []byte, s *crate.Summary, dir string) ([]byte, error) {
	uploads, err := uploadsIn(request, s.Archives)
	if err != nil || len(uploads) == 0 {
		return request, err
	}
	room, err := c.Uploads(ctx)
	if err != nil {
		return nil, err
	}
	r := &restorer{dir: dir, sources: crateSources(ctx, a, c, s.Job)}
	r.finder = upload.NewFinder(dir, a.Getenv("HOME"), r.sources)
	moved, parcels, holders := map[string]string{}, map[string]upload.Parcel{}, map[string]bool{}
	type presence struct {
		there bool
		err   error
	}
	if err := client.InOrder(ctx, uploads, client.CallsAtOnce, func(ctx context.Context, u crateUpload) (p presence) {
		p.there, p.err = c.HasUpload(ctx, u.SHA256)
		return p
	}, func(u crateUpload, at presence) error {
		if at.err != nil {
			return at.err
		} else if at.there {
			moved[u.location] = room.Location.Unredacted() + u.location[strings.Index(u.location, u.SHA256):]
		} else if p, found := r.rebuild(ctx, u); found {
			parcels[u.location] = p
		} else {
			holders[u.Node] = true
		}
		return nil
	}); err != nil {
		return nil, err
	}
	if err := r.tell(a, len(holders) > 0 && arePeers(ctx, c, holders, room)); err != nil {
		return nil, cmp.Or(ctx.Err(), err)
	}
	var former []string
	var all []upload.Parcel
	for location, p := range parcels {
		former, all = append(former, location), append(all, p)
	}
	sent, err := newSender(a).Send(ctx, all)
	if err != nil {
		return nil, err
	}
	for i, location := range former {
		if !strings.Contains(location, "#") { // other options may follow
			sent[i] = sent[i].Address()
		}
		moved[location] = sent[i].Unredacted()
	}
	return []byte(uploadLocation().ReplaceAllStringFunc(string(request), func(location string) string { return cmp.Or(moved[location], location) })), nil
}

// arePeers reports whether all names may be those of other nodes of this federation.
func arePeers(ctx context.Context, c *client.Client, names map[string]bool, own *client.Uploads) bool {
	list, err := c.Nodes(ctx) // without it, the node decides
	for name := range names {
		known := err != nil || slices.ContainsFunc(list.Nodes, func(n client.Node) bool { return n.Name == name })
		if !known || strings.Contains(own.Location.Unredacted(), "://"+name+"/") {
			return false
		}
	}
	return true
}

// tell names the files that are missing, and those that will be uploaded. It fails unless other nodes may still have
// the missing ones.
func (r *restorer) tell(a *cli.App, atPeers bool) error {
	most := 10
	if a.Verbose {
		most = len(r.used) + len(r.missing)
	}
	if len(r.missing) > 0 {
		message := "uploaded files are missing here, or have changed: " + display.Some(r.missing, most) +
			"\ncopy the originals into the crate's directory; the job's owner can add them\nwith `starling files JOB --all --crate --with-uploads`"
		if !atPeers {
			return errors.New(message)
		}
		cli.Say(a.Err, "%s\ntrying the node to which they were first uploaded", message)
	}
	if slices.Sort(r.used); len(r.used) > 0 {
		cli.Say(a.Err, "uploading the crate's input files: %s", display.Some(slices.Compact(r.used), most))
	}
	return nil
}

// rebuild gives files the names, modes and times that the crate lists, whatever their copies have.
func (r *restorer) rebuild(ctx context.Context, u crateUpload) (p upload.Parcel, found bool) {
	if u.unlisted != "" {
		return r.untouched(ctx, u)
	}
	var used, missing []string
	files := map[string]upload.Local{}
	for _, e := range u.entries {
		if e.Size == 0 {
			continue
		}
		if files[e.Path], found = r.finder.Find(ctx, u.Name, e); found {
			used = append(used, r.finder.Show(files[e.Path]))
		} else {
			missing = append(missing, u.Name+e.Path)
		}
	}
	if r.missing = append(r.missing, missing...); len(missing) > 0 {
		return p, false
	}
	r.used, p = append(r.used, used...), upload.Parcel{Name: u.Name, Label: display.Clean(u.label()), Open: files[""].Open}
	if u.Directory() {
		p.Open = func() (io.ReadSeekCloser, error) {
			return tree.NewArchive(u.entries, func(e tree.Entry) (io.ReadSeekCloser, error) { return files[e.Path].Open() })
		}
	}
	return p, true
}

// untouched looks for a directory that still gives the very same archive, times included.
func (r *restorer) untouched(ctx context.Context, u crateUpload) (upload.Parcel, bool) {
	sources := slices.DeleteFunc(slices.Clone(r.sources), func(s *upload.Source) bool { return s.Name != u.Name })
	for _, path := range slices.Compact([]string{filepath.Join(r.dir, u.Name), filepath.Clean(u.Name)}) {
		if info, err := os.Lstat(path); err == nil && info.IsDir() && u.Name != "" {
			sources = append(sources, &upload.Source{Name: u.Name, Label: path, Dir: path})
		}
	}
	for _, source := range sources {
		parcels, _ := source.Parcels() // it is reported as missing
		for _, p := range parcels {
			if sum, _ := p.SHA256(ctx); sum == u.SHA256 {
				r.used = append(r.used, p.Label)
				return p, true
			}
		}
	}
	r.missing = append(r.missing, u.label()+" (its files aren't listed, so the whole directory must be unchanged)")
	return upload.Parcel{}, false
}
