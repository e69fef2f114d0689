package datalink

import (
	"cmp"
	"context"
	"errors"
	"io"
	"maps"
	"net/http"
	"net/url"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"starling/api/ivoa"
	"starling/federation/outbound"
	"starling/node/data/catalogue"
	"starling/node/data/catalogue/web"
	"starling/node/data/checksum"
)

// Options of a Catalogue.
type Options struct {
	// HTTP makes the requests, to wherever users and archives say: see package outbound.
	HTTP *http.Client
	// Links is the DataLink service that resolves identifiers; "": none does, and rows must have the
	// URLs of their archives. An identifier goes to its end where that is the beginning of a
	// parameter (…?must_include_soda=true&id=), or else becomes the parameter ID.
	Links string
}

// Catalogue knows what archives say of their data.
type Catalogue struct {
	Options
	web *web.Catalogue
	// maxBytes is the largest table that is read.
	maxBytes int64
}

// New makes a Catalogue.
func New(o Options) *Catalogue { return &Catalogue{o, web.New(web.Options{HTTP: o.HTTP}), mostBytes} }

// Knows implements catalogue.Catalogue.
func (c *Catalogue) Knows(d ivoa.DataResource) bool {
	x, ok := d.(*ivoa.IvoaDataResource)
	if !ok || x.Ivoa == nil {
		return false
	}
	if x.Cutout != nil {
		if _, err := x.Cutout.Read(); err != nil { // which the request is told by itself
			return false
		}
	}
	from := c.begin(x)
	return from.links != "" || from.file != nil || from.wrong != ""
}

// start is what a request says of where data are.
type start struct {
	links string          // the URL of their table of links
	id    string          // by which they are known there; "": there is nobody else there
	file  *ivoa.FoundFile // they are a single file
	wrong string          // the request has an error instead of data
}

// begin looks for the best way to the data. Who needs a part of them needs the table.
func (c *Catalogue) begin(x *ivoa.IvoaDataResource) (s start) {
	row, observation := cmp.Or(x.Ivoa.DataLink, new(ivoa.DataLink)), cmp.Or(x.Ivoa.ObsCore, new(ivoa.ObsCore))
	s.id = cmp.Or(row.ID, observation.ObsPublisherDID, x.Ivoa.Ivoid)
	switch {
	case row.ErrorMessage != "":
		s.wrong = row.ErrorMessage
		return s
	case row.AccessURL != "" && isLinks(row.ContentType):
		s.links = row.AccessURL
	case observation.AccessURL != "" && isLinks(observation.AccessFormat):
		s.links = observation.AccessURL
	}
	if at := cmp.Or(row.AccessURL, observation.AccessURL); x.Cutout == nil && at != "" && at != s.links {
		s.file = &ivoa.FoundFile{Copies: []ivoa.FoundCopy{{Location: overHTTP(at)}}}
		if row.AccessURL != "" && row.ContentLength != nil {
			s.file.Measured(int64(*row.ContentLength))
		}
		return s
	}
	if s.links == "" && s.id != "" && c.Links != "" && !ivoa.InVOSpace(s.id) {
		s.links = c.linksOf(s.id)
	}
	return s
}

// isLinks reports whether a media type is that of a table of links.
func isLinks(media string) bool {
	return strings.Contains(strings.ToLower(media), "content=datalink") || strings.Contains(strings.ToLower(media), `content="datalink"`)
}

// linksOf is the URL of the links of an identifier.
func (c *Catalogue) linksOf(id string) string {
	switch {
	case strings.HasSuffix(c.Links, "="):
		return c.Links + escape(id)
	case strings.Contains(c.Links, "?"):
		return c.Links + "&ID=" + escape(id)
	}
	return c.Links + "?ID=" + escape(id)
}

// escape writes a value of a parameter. Not all services take a + for a space.
func escape(text string) string { return strings.ReplaceAll(url.QueryEscape(text), "+", "%20") }

// Find implements catalogue.Catalogue.
func (c *Catalogue) Find(ctx context.Context, d ivoa.DataResource, as catalogue.Tokens) ([]ivoa.FoundFile, error) {
	x, ok := d.(*ivoa.IvoaDataResource)
	if !ok || x.Ivoa == nil {
		return nil, catalogue.ErrUnknown
	}
	from := c.begin(x)
	switch {
	case from.wrong != "":
		return nil, told(from.wrong)
	case from.file != nil:
		return c.measure(ctx, []ivoa.FoundFile{*from.file}, as)
	case from.links == "":
		return nil, catalogue.Unknown("the request has no URL that leads to a table of links (DataLink), and this site has no service that finds it by an identifier")
	}
	pages, err := c.follow(ctx, from.links, from.id, as)
	if err != nil {
		return nil, err
	}
	if x.Cutout != nil {
		return c.part(ctx, pages, *x.Cutout, as)
	}
	files, err := joinLinks(pages).files()
	if err != nil {
		return nil, err
	}
	return c.measure(ctx, files, as)
}

const (
	// mostMeasured is of how many files their servers are asked for the size. That of more is as the
	// archive says.
	mostMeasured = 32
	atOnce       = 8
)

// measure asks the servers of files how large they are: what they say counts, since they send them.
// An archive's table may be older.
func (c *Catalogue) measure(ctx context.Context, files []ivoa.FoundFile, as catalogue.Tokens) ([]ivoa.FoundFile, error) {
	if len(files) > mostMeasured {
		return files, nil
	}
	all, ctx := errgroup.WithContext(ctx)
	all.SetLimit(atOnce)
	for i := range files {
		all.Go(func() error { return c.measureFile(ctx, &files[i], as) })
	}
	if err := all.Wait(); err != nil {
		return nil, err
	}
	return files, nil
}

// measureTimeout is how long a server has to say how large a file is.
const measureTimeout = 30 * time.Second

// measureFile asks the servers of a file in turn. It fails only if all say that they don't have it:
// one that is silent may answer when the file is fetched.
func (c *Catalogue) measureFile(ctx context.Context, file *ivoa.FoundFile, as catalogue.Tokens) (err error) {
	ctx, cancel := context.WithTimeout(ctx, measureTimeout)
	defer cancel()
	for len(file.Copies) > 0 && web.Serves(file.Copies[0].Location) {
		var found ivoa.FoundFile
		if found, err = c.web.Peek(ctx, file.Copies[0].Location, as); errors.Is(err, catalogue.ErrUnknown) {
			file.Copies = file.Copies[1:]
			continue
		}
		if _, known := found.Bytes(); err == nil && known && !c.isLoginPage(ctx, *file, found.Size, as) {
			file.Size, file.Checksums = found.Size, found.Checksums
		}
		return nil
	}
	return err
}

// isLoginPage reports whether a size that differs from the table's is that of a web page. The table's size then stays,
// and makes the download fail. If the file's name has an extension, the download recognises a page by itself.
func (c *Catalogue) isLoginPage(ctx context.Context, file ivoa.FoundFile, size int64, as catalogue.Tokens) bool {
	location := file.Copies[0].Location
	if file.Size == 0 || file.Size == size || strings.Contains(nameOf(location), ".") {
		return false
	}
	resp, err := c.send(ctx, location, "", http.Header{"Range": {"bytes=0-511"}}, as)
	if err != nil {
		return false
	}
	defer resp.Body.Close()
	head, _ := io.ReadAll(io.LimitReader(resp.Body, 512)) // a part of it will do
	return resp.StatusCode/100 == 2 && checksum.BeginsWebPage(head)
}

// send makes a request with the user's token for its URL, if that wants one. A form is posted, and
// the answer is read where the service redirects to.
func (c *Catalogue) send(ctx context.Context, at, form string, header http.Header, as catalogue.Tokens) (*http.Response, error) {
	method := http.MethodGet
	if form != "" {
		method = http.MethodPost
	}
	req, err := http.NewRequestWithContext(ctx, method, at, strings.NewReader(form))
	if err != nil {
		return nil, catalogue.Unknown("their archive's URL is not valid")
	}
	maps.Copy(req.Header, header)
	if form != "" {
		req.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	}
	token, err := as(ctx, at)
	if err != nil {
		return nil, err
	}
	if !token.IsZero() {
		req.Header.Set("Authorization", "Bearer "+token.Reveal())
	}
	client := *c.HTTP
	if form != "" { // the form is for nobody else
		client.CheckRedirect = func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
	}
	resp, err := client.Do(req)
	if err != nil {
		return nil, outbound.Plain(err)
	}
	next, err := resp.Location()
	if form == "" || err != nil || resp.StatusCode != http.StatusSeeOther && resp.StatusCode != http.StatusFound {
		return resp, nil
	}
	_ = resp.Body.Close()
	if req.URL.Scheme == "https" { // a service behind a proxy may not know that it is reached by TLS
		next.Scheme = "https"
	}
	return c.send(ctx, next.String(), "", nil, as)
}
