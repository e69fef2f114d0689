package client

import (
	"context"
	"errors"
	"io"
	"net/http"
	"net/url"
	"strconv"

	"starling/api/ivoa"
	"starling/node/data/transfer"
	"starling/node/data/tree"
)

// Uploads is how much the user may send to the node for her sessions.
type Uploads struct {
	Location     ivoa.Location `json:"location"` // what that of every file begins with
	LargestBytes int64         `json:"largestBytes"`
	SpaceBytes   int64         `json:"spaceBytes"`
	UsedBytes    int64         `json:"usedBytes"`
	// Layers says that a job can inherit the working directory of others.
	Layers bool `json:"layers,omitempty"`
}

// Uploads says how much the user may send.
func (c *Client) Uploads(ctx context.Context) (*Uploads, error) {
	room := new(Uploads)
	return room, c.getJSON(ctx, "/uploads", nil, room)
}

// HasUpload reports whether the node has a file already.
func (c *Client) HasUpload(ctx context.Context, sha256 string) (bool, error) {
	_, err := c.do(ctx, call{method: http.MethodHead, path: "/uploads/" + sha256})
	if NotFound(err) {
		return false, nil
	}
	return err == nil, err
}

// Upload sends a file. Where the connection breaks it goes on from what has arrived.
func (c *Client) Upload(ctx context.Context, sha256 string, content io.ReadSeeker, size int64, position *transfer.Position) error {
	return c.sendPieces(ctx, sha256, url.Values{}, transfer.Upload{Content: content, Size: size, Position: position})
}

// UnhashedUpload is a file that is hashed while it is sent.
type UnhashedUpload struct {
	// Name has 64 hexadecimal digits. It is the same when an upload of the same file resumes.
	Name   string
	Sample string // see checksum.Sample
	Source *transfer.Source
	Size   int64
}

// ErrSimilar says that the node may have an upload already, which only its checksum can tell.
var ErrSimilar = errors.New("the node has a similar file")

// UploadUnhashed is Upload that returns the file's checksum. After ErrSimilar, ErrOlderNode and tree.ErrChanged, the
// node keeps nothing of it.
func (c *Client) UploadUnhashed(ctx context.Context, u UnhashedUpload, position *transfer.Position) (sha256 string, err error) {
	err = c.sendPieces(ctx, u.Name, url.Values{"sample": {u.Sample}}, transfer.Upload{Content: u.Source, Size: u.Size, Position: position})
	if refusesParameter(err, "sample") {
		return "", ErrOlderNode
	}
	if err == nil {
		sha256, err = u.Source.SHA256()
	}
	if errors.Is(err, tree.ErrChanged) {
		_, _ = c.do(ctx, call{method: http.MethodDelete, path: "/uploads/" + u.Name, node: c.Current()}) // else it expires
	}
	if err != nil {
		return "", err
	}
	naming := call{method: http.MethodPut, path: "/uploads/" + sha256, query: url.Values{"from": {u.Name}, "bytes": {strconv.FormatInt(u.Size, 10)}}}
	var have int64
	err = c.uploadRetry().Do(ctx, func() (_ bool, err error) {
		have, err = c.postBytes(ctx, naming, nil, 0)
		return false, err
	})
	if refusesParameter(err, "sha256") || err == nil && have != u.Size { // what has arrived is something else, or gone
		return "", tree.ErrChanged
	}
	return sha256, err
}

func (c *Client) sendPieces(ctx context.Context, name string, query url.Values, u transfer.Upload) error {
	query.Set("bytes", strconv.FormatInt(u.Size, 10))
	u.Retry, u.Idle = c.uploadRetry(), c.idle()
	u.Put = func(ctx context.Context, offset int64, body io.Reader, n int64) (int64, error) {
		query.Set("offset", strconv.FormatInt(offset, 10))
		return c.postBytes(ctx, call{method: http.MethodPut, path: "/uploads/" + name, query: query}, body, n)
	}
	err := u.Send(ctx)
	if passing(err) || errors.Is(err, transfer.ErrStalled) {
		return errors.Join(err, errors.New("the file didn't arrive; what did is kept, so try again"))
	}
	return err
}
