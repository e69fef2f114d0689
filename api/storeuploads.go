package api

import (
	"bytes"
	"context"
	"encoding/json/v2"
	"errors"
	"io"
	"io/fs"
	"net/http"
	"starling/api/internal/proxy"
	"starling/api/internal/web"
	"starling/api/ivoa"
	"starling/api/wire"
	"starling/node/data/checksum"
	"starling/node/data/transfer"
	"starling/node/data/tree"
	"starling/node/filestore"
	"starling/node/problem"
	"strconv"
	"strings"
	"time"
)

// maxBatch bounds an archive of small files, in bytes: it is verified in memory before any of it is written.
const maxBatch = 4 << 20

// minBlock bounds the memory for the checksums of a file's blocks, in bytes.
const minBlock = 1 << 20

// uploadStored answers POST /stores/{store}/files/{path}: an archive for a directory, or the rest of a large file.
func (s *Server) uploadStored(v *web.Context) error {
	at, store, err := s.openHome(v, filestore.ToWrite)
	if err != nil {
		v.Discard()
		return err
	}
	v.LiftWriteDeadline()
	if !at.Directory() && v.Request().ContentLength == 0 {
		return answerReceived(v, store, at)
	}
	received, err := web.ReceiveBody(v, func(body io.Reader) (int64, error) {
		if at.Directory() {
			return receiveBatch(v, store, at, body)
		}
		return receiveLarge(v, store, at, body)
	})
	if err != nil {
		return err
	}
	return v.AnswerJSON(http.StatusOK, receivedAnswer{received})
}

// receivedAnswer says how much of an upload the store has.
type receivedAnswer struct {
	Bytes int64 `json:"bytes"`
}

// answerReceived tells the sender of a large file where to go on. For that the node reads all of a file that it has.
func answerReceived(v *web.Context, store filestore.Store, at ivoa.Stored) error {
	q := v.Query(append(largeParameters(), proxy.HeartbeatParameter)...)
	u, _ := largeUpload(v, q, at)
	heartbeat := q.Flag(proxy.HeartbeatParameter)
	if q.Err != nil {
		return q.Err
	}
	var answer receivedAnswer
	var err error
	look := func() { answer.Bytes, err = u.Received(v.Request().Context(), store) }
	if !heartbeat {
		look()
	} else if spaces().during(v, "application/json", look) {
		if err != nil { // the upload itself then fails, and says why
			answer.Bytes = 0
		}
		return json.MarshalWrite(&web.PatientWriter{Context: v}, answer)
	}
	if err != nil {
		return err
	}
	return v.AnswerJSON(http.StatusOK, answer)
}

func checksumIn(q *web.Query) string {
	sum := q.Text("sha256")
	if !tree.IsChecksum(sum) {
		q.Wrong("sha256", "want the SHA-256 of the content, as 64 hexadecimal digits in lower case")
	}
	return sum
}

func receiveBatch(v *web.Context, store filestore.Store, at ivoa.Stored, body io.Reader) (int64, error) {
	q := v.Query(proxy.NodeParameter, "sha256")
	want := checksumIn(q)
	if q.Err != nil {
		return 0, q.Err
	}
	archive, err := io.ReadAll(io.LimitReader(body, maxBatch+1))
	switch {
	case err != nil:
		return 0, err
	case len(archive) > maxBatch:
		return 0, problem.New(problem.CodeTooLarge, "an archive has at most %d MiB; send large files by themselves", maxBatch>>20)
	case checksum.Of(0, want).Verify(checksum.OfBytes(archive)) != nil:
		return 0, filestore.ErrChecksum
	}
	ctx := v.Request().Context()
	if err := tree.ReadArchive(ctx, bytes.NewReader(archive), checkBatchEntry()); err != nil {
		return 0, problem.New(problem.CodeInvalid, "the archive can't be used: %v", err)
	}
	return int64(len(archive)), store.Unpack(ctx, filestore.Batch{Dir: strings.TrimSuffix(at.Path, "/")}, bytes.NewReader(archive))
}

// checkBatchEntry refuses the sparse entries by which a small archive would stand for much more.
func checkBatchEntry() func(tree.Entry, io.Reader) error {
	room := int64(maxBatch)
	return func(e tree.Entry, _ io.Reader) error {
		if room -= e.Size; room < 0 {
			return errors.New("its files are larger than itself")
		}
		return nil
	}
}

func receiveLarge(v *web.Context, store filestore.Store, at ivoa.Stored, body io.Reader) (int64, error) {
	q := v.Query(largeParameters()...)
	u, offset := largeUpload(v, q, at)
	if q.Err != nil {
		return 0, q.Err
	}
	return u.Size, u.Write(context.WithoutCancel(v.Request().Context()), store, offset, body)
}

func largeParameters() []string {
	return []string{proxy.NodeParameter, "sha256", "blockBytes", "bytes", "offset", "mode", "modified"}
}

// largeUpload reads a query that describes a large file, and notes there what is wrong with it.
func largeUpload(v *web.Context, q *web.Query, at ivoa.Stored) (u filestore.Upload, offset int64) {
	u = filestore.Upload{User: v.Caller.User, Entry: tree.Entry{Path: at.Path, Kind: tree.File, Mode: 0o644, Size: q.Whole("bytes"), Modified: modifiedIn(q)}}
	bodySize := u.Size + transfer.TrailerSize
	if q.Text("sha256") != wire.ChecksumFollows {
		u.SHA256, bodySize = checksumIn(q), u.Size
	}
	u.BlockSize = q.Whole("blockBytes")
	if u.BlockSize != 0 && (u.BlockSize < minBlock || u.SHA256 == "") {
		q.Wrong("blockBytes", "want at least 1 MiB, and the checksum in sha256")
	}
	if text := q.Text("mode"); text != "" {
		mode, err := strconv.ParseUint(text, 8, 9)
		if u.Mode = fs.FileMode(mode); err != nil {
			q.Wrong("mode", "want permission bits in octal, as 644")
		}
	}
	offset, length := q.Whole("offset"), v.Request().ContentLength
	if offset >= u.Size || length != 0 && length != bodySize-offset {
		q.Wrong("bytes", "want the size of the file, and as the body nothing or all of it from offset on, with a Content-Length")
	}
	return u, offset
}

// modifiedIn returns the zero time if a query has none.
func modifiedIn(q *web.Query) time.Time {
	text := q.Text("modified")
	modified, err := time.Parse(time.RFC3339Nano, text)
	if err != nil && text != "" {
		q.Wrong("modified", "want a time as 2026-12-01T18:00:00Z")
	}
	return modified
}
