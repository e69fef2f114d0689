package executor

import (
	"context"
	"errors"
	"io"
	"net/http"
	"os"
	"time"

	"starling/api/despatch"
	"starling/federation/backoff"
	"starling/node/data/transfer"
)

// lookEvery is how often a growing file is looked at.
const lookEvery = 500 * time.Millisecond

// sendFile sends a file of this machine whose size is final.
func (e *errand) sendFile(ctx context.Context, f despatch.File) error {
	in, err := openLocal(f)
	if err != nil {
		return err
	}
	defer in.Close()
	return e.send(ctx, f, in)
}

// send sends a file until it is there whole. The error is why the node doesn't take it.
func (e *errand) send(ctx context.Context, f despatch.File, content io.ReadSeeker) error {
	upload := e.upload(f, content)
	waits, done := awaitProxy(ctx)
	defer done()
	upload.Temporary = func(err error) bool { return waits(err) || judge(err) == again }
	err := upload.Send(ctx)
	if p := new(despatch.Problem); errors.As(err, &p) && p.Status == http.StatusBadRequest {
		// The node has thrown it away. It may have been damaged on the way, but not twice.
		return upload.Send(ctx)
	}
	return err
}

func (e *errand) upload(f despatch.File, content io.ReadSeeker) transfer.Upload {
	return transfer.Upload{
		Retry:   transfer.Retry{MinBackoff: e.timing.MinBackoff, MaxBackoff: e.timing.MaxBackoff, Temporary: func(err error) bool { return judge(err) == again }},
		Content: content, Size: f.Bytes, Idle: e.timing.Answer,
		Put: func(ctx context.Context, offset int64, body io.Reader, length int64) (int64, error) {
			piece := despatch.Piece{Name: f.Name, Role: f.Role, Offset: offset, Bytes: f.Bytes, SHA256: f.SHA256}
			received, err := e.client.Send(ctx, e.despatch.HistoryRef, e.despatch.Fence, piece, body, length)
			return received.Bytes, err
		},
	}
}

// sendGrowing sends a file as it grows, until the context ends.
func (e *errand) sendGrowing(ctx context.Context, f despatch.File) error {
	in, err := openLocal(f)
	if err != nil {
		return err
	}
	defer in.Close()
	for sent := int64(0); backoff.Sleep(ctx, lookEvery); {
		info, err := in.Stat()
		if err != nil {
			return err
		}
		if f.Bytes = info.Size(); f.Bytes <= sent {
			continue
		}
		more := e.upload(f, in)
		more.From = sent
		more.Temporary = func(err error) bool { return isProxyRefusal(err) || judge(err) == again }
		if err := more.Send(ctx); err != nil {
			return err
		}
		sent = f.Bytes
	}
	return nil
}

func openLocal(f despatch.File) (*os.File, error) {
	path, err := pathOf(f)
	if err != nil {
		return nil, err
	}
	return os.Open(path)
}
