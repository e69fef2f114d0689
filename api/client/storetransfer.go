package client

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"strconv"
	"time"

	"starling/api/ivoa"
	"starling/api/wire"
	"starling/node/data/checksum"
	"starling/node/data/transfer"
	"starling/node/data/tree"
)

// Manifest lists all that is below a directory of a store, or one file under its name. Large files have no checksums,
// unless the node is older: see transfer.Unhashed.
func (c *Client) Manifest(ctx context.Context, at ivoa.Stored) ([]tree.Entry, error) {
	maxHashed := transfer.MaxHashedFirst
	if at.Directory() {
		maxHashed = tree.MaxPacked
	}
	return c.manifest(ctx, at, url.Values{wire.MaxHashed: {strconv.Itoa(maxHashed)}})
}

// manifest has no timeout, since the node reads files for their checksums.
func (c *Client) manifest(ctx context.Context, at ivoa.Stored, more url.Values) ([]tree.Entry, error) {
	what := storeCall(http.MethodGet, at)
	what.query.Set("view", "manifest")
	what.query.Set("heartbeat", "true")
	maps.Copy(what.query, more)
	for {
		entries, err := c.readListed(ctx, what)
		switch { // older nodes
		case refusesParameter(err, wire.MaxHashed) && what.query.Has(wire.MaxHashed):
			what.query.Del(wire.MaxHashed)
		case refusesParameter(err, "heartbeat") && what.query.Has("heartbeat"):
			what.query.Del("heartbeat")
		default:
			return entries, err
		}
	}
}

// hashedEntry has the node read one file for its checksum.
func (c *Client) hashedEntry(ctx context.Context, file ivoa.Stored) (tree.Entry, error) {
	entries, err := c.manifest(ctx, file, nil)
	switch {
	case err != nil:
		return tree.Entry{}, err
	case len(entries) == 1 && entries[0].Kind == tree.Omitted:
		return tree.Entry{}, errors.New(entries[0].Reason)
	case len(entries) != 1 || entries[0].Path != file.Name() || entries[0].SHA256 == "":
		return tree.Entry{}, tree.ErrChanged
	}
	return entries[0], nil
}

// openHashed opens a file with its trailer.
func (c *Client) openHashed(file ivoa.Stored, e tree.Entry) transfer.Opener {
	what := storeCall(http.MethodGet, file)
	what.query.Set("view", wire.ViewHashed)
	what.query.Set("bytes", strconv.FormatInt(e.Size, 10))
	what.query.Set("modified", e.Modified.UTC().Format(time.RFC3339Nano))
	return func(ctx context.Context, offset int64) (io.ReadCloser, error) {
		body, err := c.openFrom(ctx, what, offset)
		if hasStatus(err, http.StatusConflict, http.StatusBadRequest) { // or the store keeps no times, or an older node has come back
			return nil, tree.ErrChanged
		}
		return body, err
	}
}

// Existing lists what a copy to a place would meet: all that is below a directory, or else at most one entry. The error
// may be ErrOlderNode.
func (c *Client) Existing(ctx context.Context, at ivoa.Stored) ([]tree.Entry, error) {
	what := storeCall(http.MethodGet, at)
	what.query.Set("view", "entries")
	entries, err := c.readListed(ctx, what)
	if refusesParameter(err, "view") {
		return nil, ErrOlderNode
	}
	return entries, err
}

// skipHeartbeat reads the spaces before a manifest, and returns the failure that the node may report in its place.
func skipHeartbeat(body *bufio.Reader) error {
	for {
		switch next, err := body.ReadByte(); {
		case err == io.EOF:
			return nil
		case err != nil:
			return err
		case next == wire.ManifestFailed:
			reason, err := io.ReadAll(io.LimitReader(body, 4<<10))
			return cmp.Or(err, errors.New(tree.Printable(string(reason))))
		case next != ' ':
			return body.UnreadByte()
		}
	}
}

func (c *Client) readListed(ctx context.Context, what call) (entries []tree.Entry, err error) {
	retry := c.downloadRetry()
	retry.Temporary = func(err error) bool { return passing(err) || isOutage(err) || errors.Is(err, io.ErrUnexpectedEOF) }
	err = retry.Do(ctx, func() (bool, error) {
		body, err := c.openFrom(ctx, what, 0)
		if err != nil {
			return false, err
		}
		defer body.Close()
		lines := bufio.NewReader(body)
		if err := skipHeartbeat(lines); err != nil {
			return false, err
		}
		entries = entries[:0]
		for e, err := range tree.ReadManifest(lines) {
			if err != nil {
				return false, err
			}
			entries = append(entries, e)
		}
		return false, nil
	})
	return entries, err
}

// StoreDownload prepares to fetch the entries of the Manifest of a place. The caller sets Into and Progress.
func (c *Client) StoreDownload(at ivoa.Stored) *transfer.Download {
	opener := func(what call) transfer.Opener {
		return func(ctx context.Context, offset int64) (io.ReadCloser, error) { return c.openFrom(ctx, what, offset) }
	}
	placeOf := func(e tree.Entry) ivoa.Stored {
		file := at
		if at.Directory() {
			file.Path += e.Path
		}
		return file
	}
	return &transfer.Download{
		Retry: c.downloadRetry(), Idle: c.idle(), Window: c.Window, Progress: transfer.NoProgress{},
		File: func(e tree.Entry) transfer.Opener { return opener(storeCall(http.MethodGet, placeOf(e))) },
		Unhashed: &transfer.Unhashed{
			WithTrailer: func(e tree.Entry) transfer.Opener { return c.openHashed(placeOf(e), e) },
			List:        func(ctx context.Context, e tree.Entry) (tree.Entry, error) { return c.hashedEntry(ctx, placeOf(e)) },
		},
		Pack: func() transfer.Opener {
			if !at.Directory() {
				return nil
			}
			what := storeCall(http.MethodGet, at)
			what.query.Set("view", "pack")
			return opener(what)
		},
	}
}

// MaxBatch is the size of the largest archive that SendBatch takes, in bytes.
const MaxBatch = 4 << 20

// SendBatch writes the entries of a tar archive below a directory. Their paths are those in the store.
func (c *Client) SendBatch(ctx context.Context, dir ivoa.Stored, archive []byte) error {
	what := storeCall(http.MethodPost, dir)
	what.query.Set("sha256", checksum.OfBytes(archive).Sums[checksum.SHA256])
	return transfer.Upload{
		Retry: c.uploadRetry(), Idle: c.idle(), Content: bytes.NewReader(archive), Size: int64(len(archive)),
		Put: func(ctx context.Context, _ int64, body io.Reader, n int64) (int64, error) {
			if n == 0 { // a batch doesn't resume
				return 0, nil
			}
			return c.postBytes(ctx, what, body, n)
		},
	}.Send(ctx)
}

// SendLarge writes a file with the mode, time and checksum of an entry. It goes on where an earlier try broke off.
func (c *Client) SendLarge(ctx context.Context, at ivoa.Stored, e tree.Entry, content io.ReadSeeker, position *transfer.Position) error {
	return c.sendLarge(ctx, at, e, transfer.Upload{Content: content, Size: e.Size, Position: position}, func() string { return e.SHA256 })
}

// SendUnhashed is SendLarge for a file whose checksum isn't known yet. The error may be ErrOlderNode.
func (c *Client) SendUnhashed(ctx context.Context, at ivoa.Stored, e tree.Entry, source *transfer.Source, position *transfer.Position) error {
	e.SHA256 = wire.ChecksumFollows
	u := transfer.Upload{Content: source.WithTrailer(), Size: e.Size + transfer.TrailerSize, Position: position}
	err := c.sendLarge(ctx, at, e, u, source.Known)
	if refusesParameter(err, "sha256") {
		return ErrOlderNode
	}
	return err
}

// sendLarge asks with the checksum once that is known: the file may be whole although the answer was lost.
func (c *Client) sendLarge(ctx context.Context, at ivoa.Stored, e tree.Entry, u transfer.Upload, known func() string) error {
	what := storeCall(http.MethodPost, at)
	what.query.Set("bytes", strconv.FormatInt(e.Size, 10))
	what.query.Set("mode", fmt.Sprintf("%o", uint32(e.Mode.Perm())))
	if !e.Modified.IsZero() {
		what.query.Set("modified", e.Modified.UTC().Format(time.RFC3339Nano))
	}
	u.Retry = c.uploadRetry()
	u.Idle = c.idle() + time.Duration(e.Size/100e6)*time.Second // the node may first read a file that it has, at 100 MB/s
	u.Put = func(ctx context.Context, offset int64, body io.Reader, n int64) (have int64, err error) {
		what.query.Set("offset", strconv.FormatInt(offset, 10))
		if n == 0 {
			what.query.Set("sha256", cmp.Or(known(), e.SHA256))
			have, err = c.askReceived(ctx, what)
		} else {
			what.query.Set("sha256", e.SHA256)
			have, err = c.postBytes(ctx, what, body, n)
		}
		if have == e.Size {
			have = u.Size // with its trailer
		}
		return have, err
	}
	return u.Send(ctx)
}

// askReceived asks how much the node has of a large file, which it may have to read first.
func (c *Client) askReceived(ctx context.Context, what call) (int64, error) {
	beating := what
	beating.query = maps.Clone(what.query)
	beating.query.Set("heartbeat", "true")
	received, err := c.postBytes(ctx, beating, nil, 0)
	if refusesParameter(err, "heartbeat") { // an older node
		return c.postBytes(ctx, what, nil, 0)
	}
	return received, err
}

// maxUploadWait is how long an upload follows Retry-After. Another upload of the same file may have gigabytes to go.
const maxUploadWait = time.Hour

// uploadRetry also waits for a busy node, which the transport can't do for a body that is streamed.
func (c *Client) uploadRetry() transfer.Retry {
	retry := c.retry()
	var since time.Time
	retry.Postponed = func(err error) time.Duration {
		var p *Problem
		if !errors.As(err, &p) || p.retryAfter == 0 || p.Known != nil || p.Status == http.StatusBadGateway { // a site may be lost for good
			return c.awaitNetwork(err)
		}
		if since.IsZero() {
			if since = time.Now(); c.OnWait != nil && p.Status != http.StatusTooManyRequests {
				c.OnWait(p.said())
			}
		}
		if time.Since(since) > maxUploadWait {
			return 0
		}
		return p.retryAfter
	}
	return retry
}

// postBytes streams a body, and returns how many bytes the node has.
func (c *Client) postBytes(ctx context.Context, what call, body io.Reader, n int64) (int64, error) {
	if what.media = "application/octet-stream"; n > 0 {
		what.stream, what.length = body, n
	}
	resp, err := c.open(ctx, what)
	if err != nil {
		return 0, err
	}
	defer resp.Body.Close()
	var received wire.UploadReceived
	if err := json.NewDecoder(io.LimitReader(resp.Body, 1<<20)).Decode(&received); err != nil {
		return 0, c.unreachable(err)
	}
	if received.Similar {
		return 0, ErrSimilar
	}
	return max(received.Bytes, 0), nil
}
