package vospace

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"path"
	"slices"
	"strings"

	"starling/api/ivoa"
	"starling/federation/outbound"
	"starling/node/data/catalogue"
	"starling/node/data/catalogue/web"
)

// Options of a Catalogue.
type Options struct {
	HTTP *http.Client
	// Service returns the URL of a VOSpace by the authority of its nodes; "": the site doesn't know it.
	Service func(authority string) string
}

// Catalogue knows the nodes of the site's VOSpaces.
type Catalogue struct{ Options }

// New makes a Catalogue.
func New(o Options) *Catalogue { return &Catalogue{o} }

// Knows implements catalogue.Catalogue.
func (c *Catalogue) Knows(d ivoa.DataResource) bool {
	return ivoa.InVOSpace(locationOf(d).Unredacted())
}

func locationOf(d ivoa.DataResource) ivoa.Location {
	switch d := d.(type) {
	case *ivoa.SimpleDataResource:
		return d.Location
	case *ivoa.IvoaDataResource:
		if d.Ivoa != nil && d.Cutout == nil {
			return ivoa.ParseLocation(d.Ivoa.Ivoid)
		}
	}
	return ivoa.Location{}
}

// Find implements catalogue.Catalogue. A location may say what its file or directory is called in the
// session, and which size and checksums a file must have, as that of any simple data.
func (c *Catalogue) Find(ctx context.Context, d ivoa.DataResource, as catalogue.Tokens) ([]ivoa.FoundFile, error) {
	location := locationOf(d)
	if err := location.OptionsErr(); err != nil {
		return nil, catalogue.Unknown("%s", err)
	}
	authority, at, valid := split(location.Address().Unredacted())
	if !valid {
		return nil, catalogue.Unknown("their location is no node of a VOSpace, as vos://example.org~vospace/home/ada/cube.fits is")
	}
	w := walk{Client: Client{URL: c.Service(authority), HTTP: c.HTTP}, authority: authority, as: as, readable: map[string]bool{}}
	if w.URL == "" {
		return nil, fmt.Errorf("this site doesn't know the VOSpace %s: its operator can add it (results.vospaces)", authority)
	}
	if err := w.visit(ctx, at, "", nil); err != nil {
		return nil, err
	}
	if len(w.files) == 0 {
		return nil, catalogue.Unknown("%s has no file in %.200q", authority, at)
	}
	if err := w.locate(ctx); err != nil {
		return nil, err
	}
	if file := &w.files[0]; file.Name == "" {
		file.Name, file.Size = cmp.Or(location.Name(), path.Base(at)), cmp.Or(location.Bytes(), file.Size)
		for algorithm, value := range location.Checksums() {
			file.Checksums = slices.DeleteFunc(file.Checksums, func(c ivoa.Checksum) bool { return c.Type == algorithm })
			file.Checksums = append(file.Checksums, ivoa.Checksum{Type: algorithm, Value: value})
		}
		return w.files, nil
	}
	if len(location.Checksums()) > 0 {
		return nil, catalogue.Unknown("%.200q is a container, which has no checksum", at)
	}
	if _, simple := d.(*ivoa.SimpleDataResource); simple { // a directory that a URL names keeps its name
		for i := range w.files {
			w.files[i].Name = path.Join(cmp.Or(location.Name(), strings.Trim(path.Base(at), "/")), w.files[i].Name)
		}
	}
	return w.files, nil
}

// split reads the URI of a node.
func split(uri string) (authority, at string, valid bool) {
	u, err := url.Parse(uri)
	if err != nil || !ivoa.InVOSpace(uri) || u.Host == "" || u.User != nil || u.RawQuery != "" || ivoa.CheckStoredPath(strings.Trim(u.Path, "/")) != nil {
		return "", "", false
	}
	return u.Host, path.Clean("/" + u.Path), true
}

// walk collects the files below a node.
type walk struct {
	Client
	authority string
	as        catalogue.Tokens

	files []ivoa.FoundFile
	paths []string // of files, in the VOSpace
	nodes int      // that were seen

	readable map[string]bool // of containers, by their paths
	marks    bool            // the service has marked a node as readable
}

// maxNodes bounds a walk, with containers and links.
const maxNodes = 2 * catalogue.MostFiles

// visit adds the node at a path under a name. Above are the paths that led to it.
func (w *walk) visit(ctx context.Context, at, name string, above []string) (err error) {
	if slices.Contains(above, at) {
		return catalogue.Unknown("the links at %.200q lead in a circle", at)
	}
	if w.Token, err = w.as(ctx, w.URL+"/nodes"); err != nil {
		return err
	}
	node, children, err := w.List(ctx, at, maxNodes-w.nodes)
	if err != nil {
		return w.failure(at, err)
	}
	w.nodes, above, w.marks = w.nodes+len(children), append(above, at), w.marks || node.Readable
	if node.Target != "" {
		authority, target, valid := split(node.Target)
		if !valid || !strings.EqualFold(strings.ReplaceAll(authority, "!", "~"), strings.ReplaceAll(w.authority, "!", "~")) {
			return catalogue.Unknown("%.200q is a link that leads out of its VOSpace: name its target, or the other nodes", at)
		}
		return w.visit(ctx, target, name, above)
	}
	if !node.Container {
		return w.add(node, at, name)
	}
	if len(children) == 0 {
		return w.checkEmpty(ctx, at)
	}
	w.noteReadable(at, children)
	for _, child := range children {
		if !ivoa.IsFileName(child.Name) {
			return catalogue.Unknown("%.200q has a node %.200q, which can't be a file of a directory", at, child.Name)
		}
		if child.Container || child.Target != "" || child.Bytes < 0 { // the list doesn't say enough
			err = w.visit(ctx, path.Join(at, child.Name), path.Join(name, child.Name), above)
		} else {
			err = w.add(child, path.Join(at, child.Name), path.Join(name, child.Name))
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// checkEmpty refuses a container that only looks empty. Cavern lists one that the user can't read
// without children and without an error; its mark in the list of its parent shows the difference.
func (w *walk) checkEmpty(ctx context.Context, at string) error {
	if _, known := w.readable[at]; !known {
		parent, siblings, err := w.List(ctx, path.Dir(at), maxNodes)
		refusal, isRefusal := errors.AsType[*Refusal](err)
		if err != nil && (w.marks || !isRefusal || refusal.Passing()) { // the user needn't be allowed to list the parent
			return w.failure(path.Dir(at), err)
		}
		w.marks = w.marks || parent.Readable
		w.noteReadable(path.Dir(at), siblings)
	}
	if w.marks && !w.readable[at] {
		return w.failure(at, &Refusal{Status: http.StatusForbidden, Said: "you have no permission to read this directory"})
	}
	return nil
}

func (w *walk) noteReadable(parent string, children []Node) {
	for _, child := range children {
		if child.Container {
			w.readable[path.Join(parent, child.Name)] = child.Readable
		}
	}
}

func (w *walk) add(node Node, at, name string) error {
	if len(w.files) == catalogue.MostFiles {
		return catalogue.ErrTooMany
	}
	file := ivoa.FoundFile{Name: name}
	if sum, err := ivoa.NewChecksum("md5", node.MD5); err == nil {
		file.Checksums = []ivoa.Checksum{sum}
	}
	file.Measured(node.Bytes)
	w.files, w.paths = append(w.files, file), append(w.paths, at)
	return nil
}

// locate gives the files their URLs. Which way of downloading the service has is tried with one file.
func (w *walk) locate(ctx context.Context) error {
	tried := max(0, slices.IndexFunc(w.files, func(f ivoa.FoundFile) bool { return f.Size > 0 }))
	size, known := w.files[tried].Bytes()
	why := fmt.Errorf("%s lets files be downloaded neither at /files nor by a redirect", w.authority)
	for way, location := range w.Downloads(w.authority, w.paths[tried]) {
		got, err := web.New(web.Options{HTTP: w.HTTP}).Peek(ctx, location, w.as)
		if err != nil && way == 0 && !errors.Is(err, catalogue.ErrUnknown) {
			why = err
		}
		if sent, said := got.Bytes(); err != nil || known && said && sent != size { // a document, in the place of the file
			continue
		}
		for i, at := range w.paths {
			w.files[i].Copies = []ivoa.FoundCopy{{Location: w.Downloads(w.authority, at)[way]}}
		}
		return nil
	}
	return why
}

// failure says in words for users why a node can't be listed.
func (w *walk) failure(at string, err error) error {
	refusal := new(Refusal)
	switch {
	case errors.Is(err, ErrTooMany):
		return catalogue.ErrTooMany
	case !errors.As(err, &refusal):
		return outbound.Plain(err)
	case refusal.Status == http.StatusNotFound:
		return catalogue.Unknown("%s has no node %.200q", w.authority, at)
	case w.Token.IsZero() && (refusal.Status == http.StatusUnauthorized || refusal.Status == http.StatusForbidden):
		return fmt.Errorf("%.200q is not public, and this site gets no tokens for %s: its operator can add it to dataTokens", at, w.URL)
	}
	return fmt.Errorf("%s refuses %.200q: %w", w.authority, at, err)
}
