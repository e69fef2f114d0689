package web

import (
	"context"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"time"

	"starling/api/ivoa"
	"starling/federation/outbound"
	"starling/node/data/catalogue"
)

// Options of a Catalogue.
type Options struct {
	// HTTP makes the requests, to wherever users say: see package outbound.
	HTTP *http.Client
	// HeadTimeout is how long a server has to answer HEAD before it is asked by GET: DaCHS never
	// answers it. 0: no limit.
	HeadTimeout time.Duration
}

// Catalogue knows what web servers say of their files.
type Catalogue struct{ Options }

// New makes a Catalogue.
func New(o Options) *Catalogue { return &Catalogue{o} }

// Knows implements catalogue.Catalogue. Nobody is asked for a size that the request says.
func (c *Catalogue) Knows(d ivoa.DataResource) bool {
	location := ivoa.LocationOf(d)
	_, known := (ivoa.FoundFile{Size: location.Bytes(), Checksums: []ivoa.Checksum{{Type: "sha256", Value: location.Checksums()["sha256"]}}}).Bytes()
	return !known && Serves(location.Unredacted())
}

// Serves reports whether a location is one of a web server.
func Serves(location string) bool {
	scheme, _, _ := strings.Cut(location, "://")
	return strings.EqualFold(scheme, "https") || strings.EqualFold(scheme, "http")
}

// Find implements catalogue.Catalogue.
func (c *Catalogue) Find(ctx context.Context, d ivoa.DataResource, as catalogue.Tokens) ([]ivoa.FoundFile, error) {
	simple, ok := d.(*ivoa.SimpleDataResource)
	if !ok {
		return nil, catalogue.ErrUnknown
	}
	file, err := c.Look(ctx, simple.Location.Address().Unredacted(), as)
	if err != nil {
		return nil, err
	}
	return []ivoa.FoundFile{file}, nil
}

// Look finds out about the file at a URL.
func (c *Catalogue) Look(ctx context.Context, location string, as catalogue.Tokens) (ivoa.FoundFile, error) {
	brief := ctx
	if c.HeadTimeout > 0 {
		var cancel context.CancelFunc
		brief, cancel = context.WithTimeout(ctx, c.HeadTimeout)
		defer cancel()
	}
	head, err := c.ask(brief, http.MethodHead, location, as)
	if err != nil && brief.Err() == nil {
		return ivoa.FoundFile{}, err
	}
	if err != nil || head.StatusCode != http.StatusOK || head.ContentLength < 0 { // some URLs are signed for GET only
		return c.Peek(ctx, location, as)
	}
	file := ivoa.FoundFile{Copies: []ivoa.FoundCopy{{Location: location}}, Checksums: checksumsOf(head)}
	file.Measured(head.ContentLength)
	return file, nil
}

// Peek finds out about the file at a URL by requesting its first byte.
func (c *Catalogue) Peek(ctx context.Context, location string, as catalogue.Tokens) (ivoa.FoundFile, error) {
	file := ivoa.FoundFile{Copies: []ivoa.FoundCopy{{Location: location}}}
	part, err := c.ask(ctx, http.MethodGet, location, as)
	if err != nil {
		return file, err
	}
	file.Checksums = checksumsOf(part)
	switch size := SizeOf(part); {
	case part.StatusCode == http.StatusNotFound || part.StatusCode == http.StatusGone:
		return file, catalogue.Unknown("%s has no such file (it answers %d)", part.Request.URL.Host, part.StatusCode)
	case part.StatusCode == http.StatusUnauthorized || part.StatusCode == http.StatusForbidden:
		return file, fmt.Errorf("%s doesn't let this site read it (it answers %d)", part.Request.URL.Host, part.StatusCode)
	case size >= 0:
		file.Measured(size)
	case part.StatusCode/100 != 2:
		return file, fmt.Errorf("%s answers %d", part.Request.URL.Host, part.StatusCode)
	}
	return file, nil
}

// ask makes a request of which only the headers are read.
func (c *Catalogue) ask(ctx context.Context, method, location string, as catalogue.Tokens) (*http.Response, error) {
	req, err := http.NewRequestWithContext(ctx, method, location, nil)
	if err != nil {
		return nil, catalogue.Unknown("their location is no URL")
	}
	token, err := as(ctx, location)
	if err != nil {
		return nil, err
	}
	if !token.IsZero() {
		req.Header.Set("Authorization", "Bearer "+token.Reveal())
	}
	req.Header.Set("Accept-Encoding", "identity")
	req.Header.Set("Want-Repr-Digest", "sha-256=1")
	if method == http.MethodGet {
		req.Header.Set("Range", "bytes=0-0")
	}
	resp, err := c.HTTP.Do(req)
	if err != nil {
		return nil, outbound.Plain(err)
	}
	return resp, resp.Body.Close()
}

// SizeOf is the size of a file, by the answer to a request for its first byte; -1: it doesn't say.
func SizeOf(resp *http.Response) int64 {
	switch resp.StatusCode {
	case http.StatusOK: // all of it was on its way
		return resp.ContentLength
	case http.StatusPartialContent, http.StatusRequestedRangeNotSatisfiable: // an empty file has no first byte
		_, total, _ := strings.Cut(resp.Header.Get("Content-Range"), "/")
		if size, err := strconv.ParseInt(strings.TrimSpace(total), 10, 64); err == nil && size >= 0 {
			return size
		}
	}
	return -1
}
