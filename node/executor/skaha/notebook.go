package skaha

import (
	"context"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"time"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/node/executor/batch"
)

// Notebooks are the platform's own: sessions of another type, whose image starts Jupyter and whose
// page the platform itself shows. They write none of the files by which others tell of themselves.

// isNotebook reports whether an executable is one.
func isNotebook(value jsontext.Value) bool {
	var e struct {
		Kind string `json:"kind"`
	}
	return json.Unmarshal(value, &e) == nil && e.Kind == ivoa.KindJupyterNotebook
}

// open is what the platform is asked for, for a notebook.
func (s *System) open(job *batch.Job, about *about) (url.Values, error) {
	var n ivoa.JupyterNotebook
	if err := json.Unmarshal(job.Run.Executable, &n); err != nil {
		return nil, fmt.Errorf("read the notebook: %w", err)
	}
	if n.Location != "" || n.Idle != "" || len(n.Environment) > 0 {
		return nil, errors.New("the platform's notebooks start empty: you can't set a location, idle time or environment")
	}
	p := &program{images: []string{s.Notebook}}
	if n.Image != nil {
		p.images = n.Image.Locations
	}
	image, err := p.imageAt(about)
	if err != nil {
		return nil, err
	}
	cores, memory, gpus, err := about.hold(job.Despatch.Resources)
	if err != nil {
		return nil, err
	}
	form := url.Values{"name": {job.Name}, "type": {notebook}, "image": {image}, "cores": {strconv.FormatInt(cores, 10)}, "ram": {strconv.FormatInt(memory, 10)}}
	if gpus > 0 {
		form.Set("gpus", strconv.FormatInt(gpus, 10))
	}
	return form, nil
}

// Connectors implements batch.Connecter: a notebook has a page, once that answers. The platform says
// earlier that it runs.
func (s *System) Connectors(ctx context.Context, job *batch.Job) (batch.Reach, error) {
	if !isNotebook(job.Run.Executable) {
		return batch.Reach{}, nil
	}
	records, err := s.records(ctx)
	if err != nil {
		return batch.Reach{}, err
	}
	for _, r := range records {
		if r.Name != job.Name || !r.notebook() || r.phase() != batch.Running {
			continue
		}
		if err := s.answers(ctx, r.Page); err != nil {
			return batch.Reach{}, err
		}
		return batch.Reach{Ways: []despatch.Connector{{Name: pageName, Protocol: despatch.ProtocolHTTPS, URL: r.Page}}}, nil
	}
	return batch.Reach{}, errors.New("the platform has no such notebook yet")
}

// renewEvery leaves many tries before a notebook expires, also where a platform gives it only a day.
const renewEvery = time.Hour

// renewalDue reports whether a notebook is to be renewed now, and if so counts that as done.
func (s *System) renewalDue(name string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	k, known := s.jobs[name]
	if !known || s.Now().Sub(k.renewed) < renewEvery {
		return false
	}
	k.renewed = s.Now()
	s.jobs[name] = k
	return true
}

// renew has the platform keep a notebook for four days from now on, or as many as it gives.
func (s *System) renew(ctx context.Context, name string) error {
	records, err := s.records(ctx)
	if err != nil {
		return err
	}
	for _, r := range records {
		if r.Name != name || r.phase() == batch.Ended {
			continue
		}
		if _, err := s.ask(ctx, toRenew, r.user, http.MethodPost, func(at *service) string { return at.session(r.ID, "") }, url.Values{"action": {"renew"}}); err != nil {
			return err
		}
	}
	return nil
}

// pageName is what the way to a notebook is called everywhere.
const pageName = "8888"

// answers asks for a page, without a token: its URL has the password.
func (s *System) answers(ctx context.Context, page string) error {
	if err := confidential(page); err != nil {
		return errors.New("the platform didn't provide an https URL for the notebook") // the page is a secret
	}
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, page, http.NoBody)
	if err != nil {
		return errors.New("the platform's URL for the notebook is invalid")
	}
	answer, err := s.HTTP.Do(r)
	if err != nil {
		return errors.New("the notebook isn't responding yet")
	}
	defer answer.Body.Close()
	_, _ = io.CopyN(io.Discard, answer.Body, maxReason)
	if answer.StatusCode >= http.StatusBadRequest {
		return &refusal{status: answer.StatusCode, text: "the notebook isn't ready"}
	}
	return nil
}

// left is how a notebook ended. To end it at the platform is no failure.
func (s *System) left(ctx context.Context, job *batch.Job) (end batch.End, err error) {
	records, err := s.records(ctx)
	if err != nil {
		return end, err
	}
	for _, r := range records {
		if r.Name != job.Name {
			continue
		}
		if r.phase() != batch.Ended {
			return end, errRuns
		}
		if r.failed() {
			end.Failure = s.misfortune(ctx, job, r, true)
			return end, nil
		}
	}
	well := 0
	end.ExitCode = &well
	return end, nil
}
