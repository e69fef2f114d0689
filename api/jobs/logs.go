package jobs

import (
	"errors"
	"net/http"
	"strings"

	"starling/api/despatch"
	"starling/api/internal/web"
)

// maxLogBytes is how much of the end of a stream is in an answer. Its path has all of it.
const maxLogBytes = 1 << 20

// logs is the answer to GET /v1/jobs/{job_id}/logs.
type logs struct {
	JobID   string  `json:"job_id"`
	RunID   string  `json:"run_id"`
	State   state   `json:"state"`
	Backend backend `json:"backend_details"`
	Stdout  stream  `json:"stdout"`
	Stderr  stream  `json:"stderr"`
}

type stream struct {
	Available bool   `json:"available"`
	Path      string `json:"path"`
	Content   string `json:"content"`
	Reason    string `json:"reason,omitempty"` // why it isn't available; Starling's own
}

// logs answers GET /v1/jobs/{job_id}/logs.
func (h *Handlers) logs(v *web.Context) error {
	found, err := h.find(v)
	if err != nil {
		return err
	}
	j := found.jobs[0]
	answer := logs{JobID: j.labels[labelJob], RunID: j.UUID(), State: j.state(), Backend: backendOf(v, j)}
	if answer.Stdout, err = h.stream(v, j, despatch.RoleStdout); err != nil {
		return err
	}
	if answer.Stderr, err = h.stream(v, j, despatch.RoleStderr); err != nil {
		return err
	}
	return v.AnswerJSON(http.StatusOK, answer)
}

func (h *Handlers) stream(v *web.Context, j job, name string) (stream, error) {
	s := stream{Path: v.Absolute("/sessions/" + j.UUID() + "/" + name)}
	content, err := h.Broker.Tail(v.Request().Context(), v.Caller, j.id, name, maxLogBytes+1)
	var fault *web.Fault
	if errors.As(err, &fault) && (fault.Status == http.StatusNotFound || fault.Status == http.StatusGone) {
		s.Reason = fault.Detail
		return s, nil
	}
	if len(content) > maxLogBytes { // clients pass on nothing but the content, so it has to say so itself
		s.Content, content = "[this is the last MiB; all of it is at "+s.Path+"]\n", content[len(content)-maxLogBytes:]
	}
	s.Available, s.Content = true, s.Content+strings.ToValidUTF8(string(content), "\uFFFD")
	return s, err
}
