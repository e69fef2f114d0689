package dispatch

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/federation/text"
	"starling/node/data/blob"
	"starling/node/engine"
	"starling/node/problem"
	"starling/node/store"
)

// maxFileName bounds the name of a file, in bytes.
const maxFileName = 4096

// Receive takes a piece of a file that an attempt in progress has written, for
// executors with which this node shares no file system, and says how much of
// the file is there. It renews the lease, as a report does. Files have together
// as much room as the session has booked storage, and one GiB at least.
func (svc *Service) Receive(ctx context.Context, caller identity.Caller, ref identity.UUID, fence uint64, piece despatch.Piece, body io.Reader) (despatch.Received, error) {
	var none despatch.Received
	if err := checkPiece(piece); err != nil {
		return none, err
	}
	if svc.Uploads == nil || svc.Uploads.Space == 0 {
		return none, problem.OfNode(problem.CodeTooLarge, "doesn't store files from other machines")
	}
	stillPrints := piece.SHA256 == "" && (piece.Role == despatch.RoleStdout || piece.Role == despatch.RoleStderr)
	var a *Attempt
	var limit int64
	var err error
	svc.Engine.Decide(func(tx *engine.Tx) {
		if a, err = svc.attemptFor(tx, caller, ref, fence); err != nil {
			return
		}
		s := tx.Session(a.Session)
		limit = max(s.Plan.Storage, 1)<<30 + despatch.StorageMargin
		if store.ProgramEnded(s) {
			a.letSave(tx.Now())
		}
		if !stillPrints && a.clock.firstResult == 0 {
			a.clock.firstResult = tx.Now()
		}
		a.Renew(tx.Now())
		a.heardOf = tx.Now()
		a.Waiting++
	})
	if err != nil {
		return none, svc.overdue(ctx, caller, ref, err)
	}
	defer a.heard()
	admit := a.admission()
	progress := func(bytes int64) {
		if !stillPrints {
			a.arrived.Add(bytes)
		}
	}

	if piece.Archive {
		received, err := unpack(body, func(f despatch.File, content string) error {
			_, err := svc.Uploads.Put(blob.File{Attempt: a.Ref, Role: despatch.RoleOutput, Name: f.Name}, blob.Piece{
				Body: strings.NewReader(content), Bytes: f.Bytes, SHA256: f.SHA256, Limit: limit, Admit: admit, Progress: progress,
			})
			return err
		})
		return received, a.refusal(err)
	}
	file := blob.File{Attempt: a.Ref, Role: piece.Role, Name: piece.Name}
	have, err := svc.Uploads.Put(file, blob.Piece{
		Offset: piece.Offset, Body: body, Bytes: piece.Bytes, SHA256: piece.SHA256, Limit: limit, Admit: admit, Progress: progress,
	})
	isTooLarge := problem.Is(err, problem.CodeTooLarge) || errors.Is(err, blob.ErrTooLarge)
	if isTooLarge && piece.Role == despatch.RoleOutput { // nobody can read its beginning, which would take the room of others
		if err := svc.Uploads.Discard(file); err != nil {
			svc.Log.ErrorContext(ctx, "the beginning of a result that is too large can't be removed", "error", err)
		}
	}
	return despatch.Received{Bytes: have}, a.refusal(err)
}

// admission lets the files of an attempt grow within the room that it was promised, and beyond as far as there is more.
func (a *Attempt) admission() func(bytes int64) error {
	room, promised := a.svc.booking.Space, int64(0)
	return func(bytes int64) error {
		if bytes > room.MaxSent() {
			return problem.New(problem.CodeTooLarge, "%s keeps at most %s of a job's results (uploads.space); write less, or use another site",
				a.svc.Name, text.Bytes(float64(room.MaxSent())))
		}
		if bytes > promised {
			a.svc.Engine.Decide(func(tx *engine.Tx) { promised = room.Extend(tx, a.Session, bytes) })
		}
		if bytes > promised {
			return blob.ErrFull
		}
		return nil
	}
}

// refusal is receiveProblem, and also tells the user, once, that her job waits for room. A cancel ends that wait, and
// so frees the job's machine.
func (a *Attempt) refusal(err error) error {
	if !errors.Is(err, blob.ErrFull) {
		return receiveProblem(err)
	}
	a.svc.booking.Space.MeasureSoon()
	cancelled := false
	a.svc.Engine.Decide(func(tx *engine.Tx) {
		if a.svc.state(tx).attempts[a.Ref] != a {
			return
		}
		cancelled = tx.Session(a.Session).Attempt.Stop == despatch.StopCancelled
		if cancelled || a.svc.Engine.Writable() != nil {
			return
		}
		if s := tx.Session(a.Session); a.vacatesAtOnce(tx, s) {
			a.vacate(tx, s)
		}
		if a.stalled {
			return
		}
		a.stalled = true
		tx.Change(tx.Session(a.Session), func(s *store.Session) {
			store.Retell(s, tx.Now(), ivoa.LevelWarn, "{site} has no room for more of its results, which wait at the executor; "+
				"`starling rm -r session:JOB` deletes those of another job", "site", string(a.svc.Name))
		})
	})
	if cancelled {
		return problem.New(problem.CodeTooLarge, "%s has no room for it, and a cancelled job doesn't wait", a.svc.Name)
	}
	return receiveProblem(err)
}

func checkPiece(p despatch.Piece) error {
	invalid := func(field, detail string) error {
		return &problem.Problem{Code: problem.CodeInvalid, Field: field, Detail: detail}
	}
	switch {
	case p.Archive:
	case p.Name == "" || len(p.Name) > maxFileName || strings.ContainsRune(p.Name, 0):
		return invalid("name", fmt.Sprintf("the file name must be 1 to %d bytes long", maxFileName))
	case slices.Contains(strings.Split(p.Name, "/"), ".."):
		return invalid("name", "the name leads out of the work directory: write it without ..")
	case !slices.Contains([]string{despatch.RoleOutput, despatch.RoleStdout, despatch.RoleStderr, despatch.RoleManifest, despatch.RolePack}, p.Role):
		return invalid("role", fmt.Sprintf("%q is not a valid file role: use output, stdout, stderr, manifest, pack or checkpoint", p.Role))
	case p.Offset < 0:
		return invalid("offset", "the offset of a piece must not be negative")
	case p.Bytes < 0:
		return invalid("bytes", "the size of a file must not be negative")
	case p.SHA256 != "" && !blob.Checksum(p.SHA256):
		return invalid("sha256", "must be 64 lower-case hexadecimal digits")
	}
	return nil
}

// receiveProblem says in words for people why a piece was not taken.
func receiveProblem(err error) error {
	switch {
	case errors.Is(err, blob.ErrBusy):
		return &problem.Problem{Code: problem.CodeUnavailable, Detail: err.Error() + "; try again when it has ended", RetryAfter: time.Second}
	case errors.Is(err, blob.ErrFull):
		detail := problem.ThisNode + " can't store any more files for now: " + err.Error()
		return &problem.Problem{Code: problem.CodeUnavailable, Detail: detail, OfNode: true, RetryAfter: 30 * time.Second}
	case errors.Is(err, blob.ErrTooLarge):
		return problem.New(problem.CodeTooLarge, "%v; a job's files may take as much space as the job's --storage, or 1 GiB if that is more", err)
	case errors.Is(err, blob.ErrDiffers):
		return &problem.Problem{Code: problem.CodeInvalid, Field: "sha256", Detail: err.Error() + "; it was discarded, so upload it again"}
	}
	return err
}
