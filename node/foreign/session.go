package foreign

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"time"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/federation/text"
)

// Report is what a broker says of a session.
type Report struct {
	Phase ivoa.SessionPhase
	// Started and Ended are by the broker's clock; zero: it doesn't say.
	Started, Ended time.Time
	ExitCode       *int
	Complaint      string // its errors or warnings, in a line
	// Output has the URLs of stdout and stderr by role. They may be relative to the broker's URL.
	Output map[string]string
}

// Session reads a session.
func (b *Broker) Session(ctx context.Context, id identity.UUID) (Report, error) {
	return b.session(ctx, id, nil)
}

// SetPhase asks for a phase. Only a later read tells whether the session has that phase: the reference
// ignores an update that it can't make, and answers a cancel with a phase that it doesn't save.
func (b *Broker) SetPhase(ctx context.Context, id identity.UUID, phase ivoa.SessionPhase) error {
	_, err := b.session(ctx, id, ivoa.SetPhase(phase))
	return err
}

func (b *Broker) session(ctx context.Context, id identity.UUID, update any) (Report, error) {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	body, _, err := b.call(ctx, "/sessions/"+id.String(), update)
	if err != nil {
		return Report{}, err
	}
	r, err := readReport(body, id)
	for role, location := range r.Output {
		if !strings.HasPrefix(location, b.URL+"/") {
			r.Output[role] = relative(location, id)
		}
	}
	return r, err
}

func readReport(body []byte, id identity.UUID) (Report, error) {
	var s ivoa.Session
	if err := decode(body, &s); err != nil {
		return Report{}, err
	}
	if said, err := identity.ParseUUID(s.UUID()); err != nil || said != id {
		return Report{}, errors.New("it answers with another session")
	}
	r := Report{Phase: s.Phase, Started: s.Started.Time, Ended: s.Ended.Time, Output: map[string]string{}}
	// Starling's session ends after its results are saved, which may be long after its program.
	if !s.ChargedUntil.IsZero() {
		r.Ended = s.ChargedUntil.Time
	}
	if s.Stopping && (s.Phase == ivoa.SessionCancelled || s.Phase == ivoa.SessionFailed) { // its program may still print
		r.Phase = ivoa.SessionReleasing
	}
	switch s.Phase {
	case ivoa.SessionCompleted, ivoa.SessionFailed, ivoa.SessionCancelled, ivoa.SessionRejected, ivoa.SessionExpired:
		if r.Ended.IsZero() {
			r.Ended = s.Meta.Modified.Time
		}
	case ivoa.SessionOffered, ivoa.SessionAccepted, ivoa.SessionWaiting, ivoa.SessionPreparing, ivoa.SessionAvailable, ivoa.SessionRunning, ivoa.SessionReleasing:
	default:
		return Report{}, fmt.Errorf("it says that the session is in the phase %q", text.Clip(clean(string(s.Phase)), 20))
	}
	if code := s.ExitCode; code != nil && *code >= 0 && *code <= 255 {
		r.ExitCode = new(int(*code))
	}
	parts := []*ivoa.Component{&s.Component}
	if s.Executable != nil {
		parts = append(parts, s.Executable.Base())
	}
	if s.Compute != nil {
		parts = append(parts, s.Compute.Base())
	}
	for _, d := range s.Data {
		parts = append(parts, d.Base())
	}
	r.Complaint = complaints(parts...)
	for _, c := range s.Connectors {
		switch {
		case c.Location == "":
		case c.Kind == ivoa.KindDockerStdout:
			r.Output[despatch.RoleStdout] = c.Location
		case c.Kind == ivoa.KindDockerStderr:
			r.Output[despatch.RoleStderr] = c.Location
		}
	}
	return r, nil
}

// relative makes a URL below a session relative to the broker's URL. A broker behind a proxy
// doesn't know the scheme, host and path by which this node reaches it.
func relative(location string, session identity.UUID) string {
	own := "sessions/" + session.String() + "/"
	if _, rest, found := strings.Cut(location, "/"+own); found {
		return own + rest
	}
	return location
}

// ErrElsewhere refuses a URL that isn't the broker's own.
var ErrElsewhere = errors.New("it is not below the broker's URL")

// Output opens one of a Report's outputs from an offset on, and returns the offset at which the
// content begins: a broker may send all of it.
func (b *Broker) Output(ctx context.Context, location string, offset int64) (content io.ReadCloser, from int64, err error) {
	base, err := url.Parse(b.URL + "/")
	if err != nil {
		return nil, 0, err
	}
	at, err := base.Parse(location)
	if err != nil || !strings.HasPrefix(at.String(), base.String()) || strings.Contains(at.Path, "..") {
		return nil, 0, ErrElsewhere
	}
	header := http.Header{}
	if offset > 0 {
		header.Set("Range", fmt.Sprintf("bytes=%d-", offset))
	}
	answer, err := b.send(ctx, http.MethodGet, at.String(), nil, header)
	if err != nil {
		return nil, 0, err
	}
	switch {
	case answer.StatusCode == http.StatusOK:
		return answer.Body, 0, nil
	case answer.StatusCode == http.StatusPartialContent && strings.HasPrefix(answer.Header.Get("Content-Range"), fmt.Sprintf("bytes %d-", offset)):
		return answer.Body, offset, nil
	}
	answer.Body.Close()
	if answer.StatusCode == http.StatusRequestedRangeNotSatisfiable { // nothing new
		return http.NoBody, offset, nil
	}
	return nil, 0, &StatusError{Status: answer.StatusCode}
}

// The reference keeps the last keptOutput characters of a stream, behind truncationMark.
const (
	truncationMark = "...[truncated]...\n"
	keptOutput     = 1 << 16
)

// ErrTruncated says that a broker has dropped the beginning of an output.
var ErrTruncated = errors.New("the broker keeps only the last 65,536 characters; print less, or use another site")

// Truncated reports whether an output, read from its start, is only the tail of what was printed.
// The returned reader has all of the content.
func Truncated(content io.Reader) (all io.Reader, truncated bool, err error) {
	const least = len(truncationMark) + keptOutput
	head, err := io.ReadAll(io.LimitReader(content, int64(least)))
	return io.MultiReader(bytes.NewReader(head), content), len(head) == least && bytes.HasPrefix(head, []byte(truncationMark)), err
}
