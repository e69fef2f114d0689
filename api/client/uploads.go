package client

import (
	"context"
	"errors"
	"io"
	"net/http"
	"net/url"
	"strconv"

	"starling/node/data/transfer"
)

// Uploads is how much the user may send to the node for her sessions.
type Uploads struct {
	Location     string `json:"location"` // what that of every file begins with
	LargestBytes int64  `json:"largestBytes"`
	SpaceBytes   int64  `json:"spaceBytes"`
	UsedBytes    int64  `json:"usedBytes"`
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
func (c *Client) Upload(ctx context.Context, sha256 string, content io.ReadSeeker, size int64, progress func(sent int64)) error {
	err := transfer.Upload{
		Retry: c.uploadRetry(), Idle: c.idle(), Content: content, Size: size, Progress: progress,
		Put: func(ctx context.Context, from int64, body io.Reader, n int64) (int64, error) {
			return c.sendPiece(ctx, sha256, size, from, body, n)
		},
	}.Send(ctx)
	if passing(err) || errors.Is(err, transfer.ErrStalled) {
		return errors.Join(err, errors.New("the file didn't arrive; what did is kept, so try again"))
	}
	return err
}

// sendPiece sends a piece of a file, and returns how much of it the node has.
func (c *Client) sendPiece(ctx context.Context, sha256 string, size, from int64, body io.Reader, n int64) (int64, error) {
	query := url.Values{"bytes": {strconv.FormatInt(size, 10)}, "offset": {strconv.FormatInt(from, 10)}}
	return c.postBytes(ctx, call{method: http.MethodPut, path: "/uploads/" + sha256, query: query}, body, n)
}
