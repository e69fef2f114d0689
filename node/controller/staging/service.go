package staging

import (
	"cmp"
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"strconv"
	"time"

	"starling/api/despatch"
	"starling/api/feature"
	"starling/api/ivoa"
	"starling/api/wire"
	"starling/federation/identity"
	"starling/federation/text"
	"starling/node/broker/dispatch"
	"starling/node/data/blob"
	"starling/node/filestore"
	"starling/node/problem"
	"starling/node/record"
	"starling/node/site"
	"starling/node/store"
	"starling/node/verdict"
	"starling/node/worker"
)

// Service has the files that users have sent.
type Service struct {
	node     *site.Node
	record   *record.Service
	dispatch *dispatch.Service
	stores   *filestore.Service
	copier   *worker.Worker[struct{}]
	replacer *worker.Worker[struct{}]
	copied   map[identity.UUID]bool // the arrays whose item lists the copier has gone through
	transfers
	plans
	provisional
	checkpoints
}

// New returns a service. Run does its work.
func New(node *site.Node, record *record.Service, dispatch *dispatch.Service, stores *filestore.Service) *Service {
	svc := &Service{node: node, record: record, dispatch: dispatch, stores: stores, transfers: transfers{under: map[blob.File]*borrowing{}}, plans: newPlans(),
		provisional: provisional{waiting: map[blob.File]*int{}}, checkpoints: checkpoints{released: map[blob.File]bool{}}}
	svc.fetcher = site.NewWorker(node, svc.runTransfer, worker.Options[transferKey]{
		Name: "transfers", MaxCalls: maxTransfers,
		MaxPerGroup: maxTransfers, Group: func(k transferKey) string { return strconv.FormatBool(k.awaited) },
	})
	svc.remover = site.NewWorker(node, svc.removeReleased, worker.Options[struct{}]{Name: "checkpoints", Pause: removeEvery})
	svc.copier = site.NewWorker(node, svc.copyNewest, worker.Options[struct{}]{Name: "copies", Pause: copyPause})
	svc.replacer = site.NewWorker(node, svc.replaceLostKeepers, worker.Options[struct{}]{Name: "keepers", Pause: watchKeepersEvery})
	node.Engine.OnChange(svc.releaseCheckpoint)
	return svc
}

// Room is what a user may send.
type Room struct {
	Node    identity.NodeName // in the locations of what is sent here
	Largest int64             // bytes of one file
	Space   int64             // of all that she has here
	Used    int64
	// Retention is how long a file is kept that no session uses.
	Retention time.Duration
	// Layers says that all nodes can pass a working directory on to a later session.
	Layers bool
}

var errNoFiles = problem.OfNode(problem.CodeTooLarge, "accepts no uploads (userFiles.space is 0)")

// RoomFor says how much a user may send, and has sent.
func (svc *Service) RoomFor(caller identity.Caller) (Room, error) {
	user, err := svc.sender(caller)
	if err != nil {
		return Room{}, err
	}
	used, err := svc.node.UserFiles.UsedBy(blob.Owner(user))
	limits := svc.node.UserFileLimits
	return Room{svc.node.Name, int64(limits.Largest), int64(limits.PerUser), used, limits.Retention, svc.node.Enabled(feature.Layers)}, err
}

// staleAfter is how long after its last byte a broken upload gives way to others. A client that
// is still at it resumes sooner.
const staleAfter = time.Minute

// Send takes a piece of a file, and says how much of it is there. An error of the body
// comes back as it is.
func (svc *Service) Send(caller identity.Caller, piece despatch.Piece, body io.Reader) (despatch.Received, error) {
	user, err := svc.sender(caller)
	if err != nil {
		return despatch.Received{}, err
	}
	have, err := svc.put(user, piece, body)
	return have, svc.refusal(err)
}

// SendUnhashed is Send for a file whose checksum isn't known yet. The piece has a provisional name in its place, and
// NameUpload completes the file. Nothing is taken of one that resembles a whole upload, since it may not have to be sent.
func (svc *Service) SendUnhashed(caller identity.Caller, piece despatch.Piece, sample string, body io.Reader) (wire.UploadReceived, error) {
	user, err := svc.sender(caller)
	if err = cmp.Or(err, svc.checkPiece(piece)); err != nil {
		return wire.UploadReceived{}, err
	}
	file := blob.OfUser(user, piece.SHA256)
	if svc.node.UserFiles.Received(file) == 0 && svc.node.UserFiles.HasSimilar(file.Attempt, piece.Bytes, sample) {
		return wire.UploadReceived{Similar: true}, nil
	}
	piece.SHA256 = ""
	have, err := svc.write(file, piece, body)
	return wire.UploadReceived{Bytes: have.Bytes}, svc.refusal(err)
}

// NameUpload verifies what was sent under a provisional name, and makes it the upload with the piece's checksum.
func (svc *Service) NameUpload(caller identity.Caller, provisional string, piece despatch.Piece) (wire.UploadReceived, error) {
	user, err := svc.sender(caller)
	if err = cmp.Or(err, svc.checkPiece(piece)); err != nil {
		return wire.UploadReceived{}, err
	}
	file := blob.OfUser(user, piece.SHA256)
	svc.confirm(file)
	have, err := svc.node.UserFiles.Rename(blob.OfUser(user, provisional), file, piece.Bytes)
	return wire.UploadReceived{Bytes: have}, svc.refusal(err)
}

func (svc *Service) checkPiece(piece despatch.Piece) error {
	switch largest := svc.node.UserFileLimits.Largest; {
	case !blob.Checksum(piece.SHA256):
		return &problem.Problem{Code: problem.CodeInvalid, Field: "sha256", Detail: "must be 64 lower-case hexadecimal digits"}
	case piece.Offset < 0 || piece.Bytes < 0 || piece.Offset > piece.Bytes:
		return &problem.Problem{Code: problem.CodeInvalid, Field: "bytes", Detail: "the total size of the file in bytes is required"}
	case piece.Bytes > int64(largest):
		return problem.New(problem.CodeTooLarge, "the file has %d bytes; this node accepts files of up to %s (userFiles.largest)", piece.Bytes, largest)
	}
	return nil
}

// put stores a piece of a user's file. Errors of the store come back as they are.
func (svc *Service) put(user string, piece despatch.Piece, body io.Reader) (despatch.Received, error) {
	if err := svc.checkPiece(piece); err != nil {
		return despatch.Received{}, err
	}
	return svc.write(blob.OfUser(user, piece.SHA256), piece, body)
}

func (svc *Service) write(file blob.File, piece despatch.Piece, body io.Reader) (despatch.Received, error) {
	limits := svc.node.UserFileLimits
	// Files bear the system's time, not the broker's.
	if err := svc.node.UserFiles.MakeRoom(file, piece.Bytes, int64(limits.PerUser), time.Now().Add(-staleAfter)); err != nil {
		return despatch.Received{}, err
	}
	have, err := svc.node.UserFiles.Put(file, blob.Piece{
		Offset: piece.Offset, Body: io.LimitReader(body, piece.Bytes-piece.Offset+1), Bytes: piece.Bytes, SHA256: piece.SHA256, Limit: int64(limits.PerUser),
	})
	return despatch.Received{Bytes: have}, err
}

// refusal says in words for people why a piece was not taken.
func (svc *Service) refusal(err error) error {
	limits := svc.node.UserFileLimits
	switch {
	case errors.Is(err, blob.ErrBusy):
		return &problem.Problem{Code: problem.CodeUnavailable, Detail: "this file is already being uploaded", RetryAfter: time.Second}
	case errors.Is(err, blob.ErrTooMany):
		return problem.New(problem.CodeTooLarge, "you have %d uploads at this node, which is the maximum; %s", blob.MaxFiles, svc.howToFree())
	case errors.Is(err, blob.ErrTooLarge):
		return problem.New(problem.CodeTooLarge, "your files here would exceed %s (userFiles.perUser); %s", limits.PerUser, svc.howToFree())
	case errors.Is(err, blob.ErrFull):
		return &problem.Problem{Code: problem.CodeUnavailable, OfNode: true, Detail: problem.ThisNode + " has no space for more files at present", RetryAfter: 30 * time.Second}
	case errors.Is(err, blob.ErrDiffers):
		return &problem.Problem{Code: problem.CodeInvalid, Field: "sha256", Detail: err.Error() + "; it was discarded, so upload it again"}
	}
	return err
}

func (svc *Service) howToFree() string {
	return "`starling uploads --delete` (DELETE /uploads) deletes the uploads that no job needs; otherwise they expire after " + text.Duration(svc.node.UserFileLimits.Retention)
}

// Sent opens a file that the caller has sent.
func (svc *Service) Sent(caller identity.Caller, sha256 string) (*os.File, error) {
	user, err := svc.sender(caller)
	if err != nil {
		return nil, err
	}
	svc.confirm(blob.OfUser(user, sha256)) // she may count on it now
	return svc.open(user, sha256)
}

func (svc *Service) open(user, sha256 string) (*os.File, error) {
	missing := problem.New(problem.CodeNotFound, "there is no such file here; send it with PUT")
	f := blob.OfUser(user, sha256)
	if !blob.Checksum(sha256) {
		return nil, missing
	}
	if _, found := svc.node.UserFiles.Touch(f, sha256); !found {
		return nil, missing
	}
	file, err := svc.node.UserFiles.Open(f, sha256)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, missing
	}
	return file, err
}

// File is what an executor fetches for a session.
type File struct {
	io.ReadSeekCloser
	SHA256  string // of what its user has sent
	Version string // of what lies in a store: another text, once it has changed
}

// Staged opens what an action of an attempt is to fetch, for the executor that has the
// attempt.
func (svc *Service) Staged(ctx context.Context, caller identity.Caller, ref identity.UUID, action string) (*File, error) {
	s, err := dispatch.SessionFor(svc.dispatch, caller, ref)
	if err != nil {
		return nil, err
	}
	file, err := svc.openInput(ctx, s, action)
	switch p, is := errors.AsType[*problem.Problem](err); {
	case is && p.Verdict.Cause == verdict.InputDown:
		svc.dispatch.NoteInputObstacle(s, p.Verdict)
	case is && p.Code == problem.CodeUnreachable:
		svc.dispatch.NoteInputObstacle(s, verdict.Because(verdict.InputDown, "the node that has one of its inputs isn't responding"))
	}
	return file, err
}

func (svc *Service) openInput(ctx context.Context, s *store.Session, action string) (*File, error) {
	if action == dispatch.CheckpointAction {
		return svc.openCheckpoint(ctx, s)
	}
	for i, staging := range s.Staging {
		if action != actionOf(i) || staging.Live || len(staging.Files) > 0 {
			continue
		}
		if at, stored := staging.Location.Stored(); stored {
			return svc.stored(ctx, s, at)
		}
		f, uploaded := staging.Location.Upload()
		if !uploaded {
			break
		}
		return svc.openSent(ctx, s, f)
	}
	return svc.cached(ctx, s, action)
}

// openSent opens an upload of a session's user, after fetching it from another node if need be.
func (svc *Service) openSent(ctx context.Context, s *store.Session, f ivoa.SentFile) (*File, error) {
	if svc.node.UserFiles == nil {
		return nil, errNoFiles
	}
	if err := svc.FetchUpload(ctx, s, f); err != nil {
		return nil, err
	}
	file, err := svc.open(string(s.Owners.User.ID), f.SHA256)
	return &File{ReadSeekCloser: file, SHA256: f.SHA256}, err
}
