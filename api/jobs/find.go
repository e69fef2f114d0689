package jobs

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"starling/api/internal/web"
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/broker/sessions"
	"starling/node/problem"
)

// job is a session that was submitted by this API.
type job struct {
	*ivoa.Session
	id     identity.UUID
	labels map[string]string
}

func jobOf(s *ivoa.Session) (job, error) {
	id, err := identity.ParseUUID(s.UUID())
	task, ok := s.Executable.(*ivoa.Task)
	if err != nil || !ok {
		return job{}, fmt.Errorf("session %q is not a task", s.UUID())
	}
	return job{s, id, task.Labels}, nil
}

// matches are the caller's sessions with one job_id, the oldest first. The oldest is the job. There are
// others only after a rerun, or if the id was submitted at two nodes at once or while a site was unreachable.
type matches struct {
	jobs []job
	// missing names the sites that didn't answer, with the reasons.
	missing []string
}

// search asks all sites for a job_id.
func (h *Handlers) search(ctx context.Context, caller identity.Caller, jobID string) (found matches, err error) {
	found.missing, err = h.visit(ctx, caller, jobID, acceptedPhases(), func(j job) bool {
		found.jobs = append(found.jobs, j)
		return true
	})
	slices.Reverse(found.jobs)
	return found, err
}

// visit passes the caller's jobs at all sites to a function, the newest first, until that returns false.
// The job_id "" matches every job. It returns the warnings about sites that didn't answer.
func (h *Handlers) visit(ctx context.Context, caller identity.Caller, jobID string, phases []ivoa.SessionPhase, each func(job) bool) (missing []string, err error) {
	// Without an owner, operators would find everybody's jobs.
	filter := sessions.SessionFilter{Owner: caller.User, Kind: ivoa.KindTask, Labels: map[string]string{labelJob: jobID}, Phases: phases}
	for cursor, more := "", true; more; more = cursor != "" {
		page, err := h.Broker.Sessions(ctx, caller, filter, cursor, 0)
		if err != nil {
			return missing, err
		}
		for _, m := range page.Messages {
			if m.Level == ivoa.LevelWarn && !slices.Contains(missing, m.Text) {
				missing = append(missing, m.Text)
			}
		}
		for _, s := range page.Sessions {
			j, err := jobOf(s)
			if err != nil || !each(j) {
				return missing, err
			}
		}
		cursor = page.Cursor
	}
	return missing, nil
}

// find looks up the job_id in a request's path. It returns at least one job, or an error.
func (h *Handlers) find(v *web.Context) (found matches, err error) {
	jobID, err := url.PathUnescape(v.Param("job"))
	if err == nil && validID(jobID) {
		if found, err = h.search(v.Request().Context(), v.Caller, jobID); err != nil || len(found.jobs) > 0 {
			return found, err
		}
	}
	if len(found.missing) > 0 {
		return found, &web.Fault{Status: http.StatusServiceUnavailable, Code: string(problem.CodeUnavailable), Retry: 5 * time.Second,
			Detail: fmt.Sprintf("job %q is at none of the sites that answer; try again later: %s", jobID, strings.Join(found.missing, "; "))}
	}
	return found, &web.Fault{Status: http.StatusNotFound, Code: string(problem.CodeNotFound), Detail: fmt.Sprintf("you have no job %q", web.Clip(v.Param("job")))}
}
