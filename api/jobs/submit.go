package jobs

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"starling/api/internal/web"
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/problem"
	"starling/node/store"
)

// submitTimeout bounds the steps that go on when the client has left, so that a job is whole or absent.
const submitTimeout = 30 * time.Second

// submitted is the answer to POST /v1/jobs.
type submitted struct {
	JobID            string   `json:"job_id"`
	State            state    `json:"state"`
	Created          bool     `json:"created"`
	CandidateSites   []string `json:"candidate_sites"`
	DispatchAttempts int      `json:"dispatch_attempts"`
	Warnings         []string `json:"warnings,omitempty"` // Starling's own
}

// submit answers POST /v1/jobs.
func (h *Handlers) submit(v *web.Context) error {
	var s submission
	if err := v.DecodeJSON(&s); err != nil {
		return withField(err)
	}
	warnings, err := s.check()
	if err != nil {
		return err
	}
	if s.JobID == "" {
		s.JobID = "job-" + strings.ToLower(rand.Text()[:16])
	}
	nonce := rand.Text()
	request, err := s.request(nonce, h.locator(v.Caller))
	if err != nil {
		return err
	}
	found, err := h.search(v.Request().Context(), v.Caller, s.JobID)
	if err != nil {
		return err
	}
	var j job
	if len(found.jobs) > 0 {
		j = found.jobs[0]
	} else if j, err = h.create(v, &s, request); err != nil {
		return err
	}
	if j.labels[labelDigest] != s.digest() {
		return &web.Fault{Status: http.StatusConflict, Code: string(problem.CodeConflict), Field: "/job_id",
			Detail: fmt.Sprintf("job_id: you have a job %q already, with other options, data or proposal; choose another id", s.JobID)}
	}
	answer := submitted{JobID: s.JobID, State: j.state(), Created: j.labels[labelNonce] == nonce, CandidateSites: h.candidates(v, j), Warnings: warnings}
	if !answer.Created {
		answer.DispatchAttempts = h.attempts(v, j)
	} else if len(found.missing) > 0 {
		answer.Warnings = append(answer.Warnings, "a job with this id may have run before: "+strings.Join(found.missing, "; "))
	}
	return v.AnswerJSON(http.StatusOK, answer)
}

// create has a session accepted, and returns the job that has the job_id afterwards.
func (h *Handlers) create(v *web.Context, s *submission, request *ivoa.ExecutionRequest) (job, error) {
	how, err := v.Asking()
	if err != nil {
		return job{}, err
	}
	if err := h.Charge(v, s.Params.Proposal); err != nil {
		return job{}, invalid("workflow_params/accounting_scope", "you can't charge the proposal %.200q; name one of your own, or leave it out to charge your default", s.Params.Proposal)
	}
	// The key makes concurrent submissions at this node wait for the first.
	key := fmt.Sprintf("srcnet-job-%x", sha256.Sum256([]byte(s.JobID)))
	session, err := web.AfterLookUp(v, request, func(request *ivoa.ExecutionRequest) (*ivoa.Session, error) {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(v.Request().Context()), submitTimeout)
		defer cancel()
		return h.Broker.Direct(ctx, v.Caller, request, nil, key, how)
	})
	if err != nil {
		return job{}, refusal(err)
	}
	created, err := jobOf(session)
	if err != nil {
		return job{}, err
	}
	return h.deduplicate(v, created)
}

// deduplicate cancels all but the oldest session of a job_id that several nodes have accepted at
// once. Each of them searches after it has accepted, so the last one sees all.
func (h *Handlers) deduplicate(v *web.Context, created job) (job, error) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(v.Request().Context()), submitTimeout)
	defer cancel()
	found, err := h.search(ctx, v.Caller, created.labels[labelJob])
	if err != nil || len(found.jobs) < 2 {
		return created, err
	}
	for _, duplicate := range found.jobs[1:] {
		if _, err := h.stop(ctx, v.Caller, duplicate); err != nil {
			return job{}, err
		}
	}
	return found.jobs[0], nil
}

// candidates are the sites that have made offers, the one with the job first.
func (h *Handlers) candidates(v *web.Context, j job) []string {
	sites := []string{j.Row().Site}
	id, err := identity.ParseUUID(j.OfferSet)
	if err != nil { // it was submitted before, at another node
		return sites
	}
	set, err := h.Broker.OfferSet(v.Request().Context(), v.Caller, id)
	if err != nil {
		return sites
	}
	for _, offer := range set.Offers {
		if site := offer.Row().Site; site != "" && !slices.Contains(sites, site) {
			sites = append(sites, site)
		}
	}
	return sites
}

// refusal translates a NO: 402 if a hard limit is among the reasons, and otherwise 400.
func refusal(err error) error {
	var no *problem.Problem
	if !errors.As(err, &no) {
		return err
	}
	fault := &web.Fault{Status: http.StatusPaymentRequired, Code: string(problem.CodeFunds), Detail: no.Detail, Retry: no.RetryAfter}
	if no.Code == problem.CodeFunds {
		return fault
	}
	if no.Code != problem.CodeRefused || no.Offers == nil || no.Offers.Meta == nil {
		return err
	}
	var reasons []string
	for _, m := range no.Offers.Meta.Messages {
		if m.Kind == store.MessageFunds && m.Level == ivoa.LevelError || m.Values["kind"] == store.MessageFunds { // here, or at a peer
			fault.Detail = m.Text
			return fault
		}
		if m.Level == ivoa.LevelError || m.Level == ivoa.LevelWarn {
			reasons = append(reasons, m.Text)
		}
	}
	return &web.Fault{Status: http.StatusBadRequest, Code: string(problem.CodeRefused), Detail: "no site runs this job: " + strings.Join(reasons, "; ")}
}

// withField puts the member or parameter that is at fault into the detail of a decoding error.
func withField(err error) error {
	var fault *web.Fault
	if errors.As(err, &fault) && fault.Status == http.StatusBadRequest && fault.Field != "" {
		return invalid(strings.TrimPrefix(fault.Field, "/"), "%s", fault.Detail)
	}
	return err
}
