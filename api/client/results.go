package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"starling/node/data/transfer"
	"starling/node/data/tree"
)

// File is something that a session has written.
type File struct {
	Name     string    `json:"name"`
	Bytes    int64     `json:"bytes"`
	SHA256   string    `json:"sha256,omitempty"` // hexadecimal; empty while it is written
	URL      string    `json:"url,omitempty"`
	Modified time.Time `json:"modified,omitzero"`
	Open     bool      `json:"open,omitempty"` // still being written
}

// Other is a link, an empty directory, or something that could not be kept.
type Other struct {
	Name   string `json:"name"`
	Kind   string `json:"kind"`
	Target string `json:"target,omitempty"`
	Reason string `json:"reason,omitempty"`
}

// FileList is what a session has written.
type FileList struct {
	Files  []File  `json:"files"`
	Others []Other `json:"others,omitempty"`
}

// Results is the tree that one attempt at a session has written, with the first page of its list.
type Results struct {
	FileList
	Attempt    string `json:"attempt"`
	Open       bool   `json:"open"` // the attempt has not ended
	TotalFiles int64  `json:"totalFiles"`
	TotalBytes int64  `json:"totalBytes"`
	Next       string `json:"next"`

	*Client
	session  string
	unpacked bool              // Entries has found no manifest
	content  map[string][]byte // that has come in a bundle
}

// filePage is how many results are listed at a time.
const filePage = 1000

// Results finds what a session has written in an attempt; "": in its last.
func (c *Client) Results(ctx context.Context, id, attempt string) (*Results, error) {
	if r := c.bundledResults(id); r != nil && attempt == "" {
		return r, nil
	}
	r := &Results{Client: c, session: id, Attempt: attempt}
	query := r.query()
	query.Set("limit", strconv.Itoa(filePage))
	if err := r.readPage(ctx, sessionPath(id)+"/files", query, r); err != nil {
		return nil, err
	}
	if r.Next == "" { // earlier releases have no totals, and no pages
		r.TotalFiles, r.TotalBytes = int64(len(r.Files)), 0
		for _, f := range r.Files {
			r.TotalBytes += f.Bytes
		}
	}
	return r, nil
}

// readPage reads a page of the list, again where the connection breaks.
func (r *Results) readPage(ctx context.Context, path string, query url.Values, into *Results) error {
	retry := r.retry()
	retry.Tries, retry.Temporary = 3, isOutage
	return retry.Do(ctx, func() (bool, error) { return false, r.getJSON(ctx, path, query, into) })
}

// Empty reports whether the attempt has written nothing.
func (r *Results) Empty() bool { return len(r.Files)+len(r.Others) == 0 }

func (r *Results) query() url.Values {
	if r.Attempt == "" {
		return url.Values{}
	}
	return url.Values{"attempt": {r.Attempt}}
}

// List reads all pages.
func (r *Results) List(ctx context.Context) (*FileList, error) {
	all := &FileList{Files: append([]File{}, r.Files...), Others: slices.Clone(r.Others)}
	for next := r.Next; next != ""; {
		path, query, err := r.following(next)
		if err != nil {
			return nil, err
		}
		var page Results
		if err := r.readPage(ctx, path, query, &page); err != nil {
			return nil, err
		}
		all.Files, all.Others, next = append(all.Files, page.Files...), append(all.Others, page.Others...), page.Next
	}
	return all, nil
}

// Entries yields the whole tree. An error comes last.
func (r *Results) Entries(ctx context.Context) iter.Seq2[tree.Entry, error] {
	return func(yield func(tree.Entry, error) bool) {
		manifest := transfer.NewReader(ctx, r.retry(), r.idle(), 0, r.opener("/manifest"))
		defer manifest.Close()
		first := true
		for e, err := range tree.ReadManifest(manifest) {
			if first && NotFound(err) {
				r.listed(ctx, yield)
				return
			}
			if first = false; !yield(e, err) {
				return
			}
		}
	}
}

// listed yields the entries where the node has no manifest, or is of a release that has none. They
// are not in a pack.
func (r *Results) listed(ctx context.Context, yield func(tree.Entry, error) bool) {
	r.unpacked = true
	list, err := r.List(ctx)
	if err != nil {
		yield(tree.Entry{}, err)
		return
	}
	for _, f := range list.Files {
		if !yield(tree.Entry{Path: f.Name, Kind: tree.File, Mode: 0o644, Modified: f.Modified, Size: f.Bytes, SHA256: strings.ToLower(f.SHA256)}, nil) {
			return
		}
	}
	for _, o := range list.Others {
		why := cmp.Or(o.Reason, "this node is too old to pass on a "+o.Kind+": use --node with the job's own")
		if !yield(tree.Entry{Path: o.Name, Kind: tree.Omitted, Reason: why}, nil) {
			return
		}
	}
}

// Download prepares to fetch entries into a directory.
func (r *Results) Download(into *tree.Writer, progress transfer.Progress) *transfer.Download {
	return &transfer.Download{
		Retry: r.downloadRetry(), Idle: r.idle(), Window: r.Window, Into: into, Progress: progress,
		File: func(e tree.Entry) transfer.Opener { return r.fileOpener(e.Path) },
		Pack: func() transfer.Opener {
			if r.unpacked {
				return nil
			}
			return r.opener("/pack")
		},
	}
}

// Read returns the content of a small file.
func (r *Results) Read(ctx context.Context, path string) ([]byte, error) {
	body, err := r.fileOpener(path)(ctx, 0)
	if err != nil {
		return nil, err
	}
	defer body.Close()
	content, err := io.ReadAll(http.MaxBytesReader(nil, body, maxRead))
	if err != nil {
		return nil, err
	}
	return content, nil
}

// maxRead bounds a file that is read into memory, in bytes.
const maxRead = 256 << 20

func (r *Results) fileOpener(path string) transfer.Opener {
	names := strings.Split(path, "/")
	for i := range names {
		names[i] = url.PathEscape(names[i])
	}
	return func(ctx context.Context, offset int64) (io.ReadCloser, error) {
		body, err := r.opener("/files/"+strings.Join(names, "/"))(ctx, offset)
		if NotFound(err) && (path == Stdout || path == Stderr) { // which the first release lists among the files
			return r.opener("/"+path)(ctx, offset)
		}
		return body, err
	}
}

// opener opens something below the session's path.
func (r *Results) opener(path string) transfer.Opener {
	return func(ctx context.Context, offset int64) (io.ReadCloser, error) {
		if content, bundled := r.content[path[1:]]; bundled {
			return openBundled(content, offset), nil
		}
		return r.openFrom(ctx, call{method: http.MethodGet, path: sessionPath(r.session) + path, query: r.query()}, offset)
	}
}

// openFrom opens the bytes that a call answers with, from an offset on.
func (c *Client) openFrom(ctx context.Context, what call, offset int64) (io.ReadCloser, error) {
	what.header = http.Header{"Accept": {"*/*"}}
	if offset > 0 {
		what.header.Set("Range", fmt.Sprintf("bytes=%d-", offset))
	}
	resp, err := c.open(ctx, what)
	if hasStatus(err, http.StatusRequestedRangeNotSatisfiable) { // it broke off after its last byte
		return http.NoBody, nil
	}
	if err != nil {
		return nil, err
	}
	if resp.StatusCode != http.StatusPartialContent {
		if _, err := io.CopyN(io.Discard, resp.Body, offset); err != nil {
			resp.Body.Close()
			return nil, c.unreachable(err)
		}
	}
	return resp.Body, nil
}

// transferTries is how often in a row a transfer may fail without a byte gained.
const transferTries = 7

func (c *Client) retry() transfer.Retry {
	return transfer.Retry{
		Temporary: func(err error) bool { return passing(err) || isOutage(err) }, Postponed: c.awaitNetwork,
		Tries: transferTries, MinBackoff: firstPause, MaxBackoff: lastPause,
	}
}

// downloadRetry also waits for a busy link: the user's other transfers may have her share of it.
func (c *Client) downloadRetry() transfer.Retry {
	retry := c.retry()
	var first, last atomic.Int64 // refusals in a row, in Unix seconds
	retry.Postponed = func(err error) time.Duration {
		p, is := errors.AsType[*Problem](err)
		if !is || p.Status != http.StatusTooManyRequests {
			return c.awaitNetwork(err)
		}
		if now := time.Now().Unix(); now-last.Swap(now) > int64((p.retryAfter + c.idle()).Seconds()) {
			first.Store(now)
		}
		if time.Since(time.Unix(first.Load(), 0)) > maxUploadWait {
			return 0
		}
		return p.retryAfter
	}
	return retry
}

// idle is how long a transfer may stand still.
func (c *Client) idle() time.Duration { return max(c.Timeout, time.Minute) }
