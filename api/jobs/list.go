package jobs

import (
	"fmt"
	"math"
	"net/http"
	"slices"

	"starling/api/internal/web"
	"starling/api/ivoa"
)

// maxListed bounds one answer. A larger limit is refused, since the client would take a shorter list for all jobs.
const maxListed = 1000

// listed is the answer to GET /v1/jobs.
type listed struct {
	Jobs     []status `json:"jobs"`
	Warnings []string `json:"warnings,omitempty"` // Starling's own
}

// list answers GET /v1/jobs.
func (h *Handlers) list(v *web.Context) (err error) {
	q := v.Query("limit", "offset", "state")
	limit, skip, wanted := q.Limit(math.MaxInt), q.Whole("offset"), state(q.Text("state"))
	phases := phasesOf(wanted)
	if len(phases) == 0 {
		q.Wrong("state", "jobs here are PENDING, SUBMITTED, RUNNING, COMPLETE, CANCELED, EXECUTOR_ERROR or SYSTEM_ERROR")
	}
	if limit > maxListed {
		q.Wrong("limit", fmt.Sprintf("it is at most %d; get further jobs with offset", maxListed))
	}
	if q.Err != nil {
		return withField(q.Err)
	}
	answer := listed{Jobs: []status{}}
	answer.Warnings, err = h.visit(v.Request().Context(), v.Caller, "", phases, func(j job) bool {
		switch {
		case j.RerunOf != "": // it has the labels of the job that it repeats
		case wanted != "" && j.state() != wanted:
		case skip > 0:
			skip--
		default:
			answer.Jobs = append(answer.Jobs, h.statusOf(v, j))
		}
		return len(answer.Jobs) < limit
	})
	if err != nil {
		return err
	}
	return v.AnswerJSON(http.StatusOK, answer)
}

// phasesOf returns the phases in which a job can have a state; for "", any state.
func phasesOf(wanted state) []ivoa.SessionPhase {
	switch wanted {
	case queued:
		wanted = pending
	case executorError:
		wanted = systemError
	}
	return slices.DeleteFunc(acceptedPhases(), func(phase ivoa.SessionPhase) bool { return wanted != "" && states[phase] != wanted })
}
