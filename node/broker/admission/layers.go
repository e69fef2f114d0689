package admission

import (
	"context"
	"slices"

	"starling/api/feature"
	"starling/api/ivoa"
	"starling/federation/identity"
	asked "starling/node/broker/request"
	"starling/node/problem"
	"starling/node/verdict"
)

// A job inherits a directory as layers (ivoa.LayerPrefix). Unlike results, they are no condition for its start: its
// timing says whom it waits for and how they must end, and it gets whatever they have left.

// layersIn returns the layers of a request that have no places yet.
func layersIn(request *ivoa.ExecutionRequest) (all []*ivoa.SimpleDataResource) {
	for _, d := range request.Data {
		if simple, is := d.(*ivoa.SimpleDataResource); is && simple.Location.Kind() == ivoa.OfWorkdir {
			all = append(all, simple)
		}
	}
	return all
}

func hasLayerOf(request *ivoa.ExecutionRequest, job string) bool {
	return slices.ContainsFunc(layersIn(request), func(d *ivoa.SimpleDataResource) bool { return d.Location.Unredacted() == ivoa.LayerPrefix+job })
}

// maxLayers bounds the look-ups for one request.
const maxLayers = 1000

// resolveLayers replaces the layers of a request by their places.
func (svc *Service) resolveLayers(ctx context.Context, caller identity.Caller, request *ivoa.ExecutionRequest) error {
	layers := layersIn(request)
	if len(layers) > maxLayers {
		return problem.New(problem.CodeTooLarge, "a job can inherit the changes of at most %d other jobs: `starling sync` downloads the changes of the jobs that have ended", maxLayers)
	}
	for _, d := range layers {
		s, err := svc.jobOfLayer(ctx, caller, d)
		if err != nil {
			return err
		}
		places, err := svc.placesOfLayer(ctx, caller, s)
		if err != nil {
			return err
		}
		var locations []ivoa.Location
		for _, at := range places {
			selection, _ := ivoa.ParseSelection(at.Path)
			selection.Layer = true
			locations = append(locations, selection.At(at.Node).Location())
		}
		asked.Relocate(request, d, locations)
	}
	return nil
}

func (svc *Service) jobOfLayer(ctx context.Context, caller identity.Caller, d *ivoa.SimpleDataResource) (*ivoa.Session, error) {
	job, _ := ivoa.LayerOf(d)
	id, err := identity.ParseJobID(job)
	if err != nil {
		return nil, problem.New(problem.CodeInvalid, "want %sUUID: %v", ivoa.LayerPrefix, err)
	}
	if err := svc.Require(feature.Layers, "inheriting a working directory"); err != nil {
		return nil, err
	}
	switch s, err := svc.sessions.Job(ctx, caller, id); {
	case problem.Is(err, problem.CodeNotFound):
		return nil, problem.New(problem.CodeNotFound, "the directory of job %s can't be inherited: %s; --fresh-workdir starts without it", id, problem.Reason(err))
	case err == nil && !hasStopped(s):
		return nil, problem.Obstructed(problem.CodeUnavailable, verdict.Because(verdict.Dependency, called(s)+", whose directory this job inherits, has not ended"))
	default:
		return s, err
	}
}

// placesOfLayer is placesOf, but with the runs that have failed, and without an error for what never started.
func (svc *Service) placesOfLayer(ctx context.Context, caller identity.Caller, s *ivoa.Session) (places []ivoa.Stored, err error) {
	if _, err := identity.ParseUUID(s.UUID()); err != nil { // a run without a session
		return nil, nil
	}
	if s.Array == nil && s.Phase == ivoa.SessionCancelled && s.Started.IsZero() && s.ResultsLost() != "" { // its site had nothing of it
		return nil, nil
	}
	if s.Array == nil || s.Array.Completed > 0 {
		if places, err = svc.placesOf(ctx, caller, s, reference{}); err != nil || s.Array == nil || s.Array.Completed == s.Array.Runs {
			return places, err
		}
	}
	runs, err := svc.runsOf(ctx, caller, s, ivoa.SessionCompleted, ivoa.SessionFailed, ivoa.SessionCancelled)
	for _, run := range runs {
		if run.Phase == ivoa.SessionCompleted {
			continue
		}
		place, err := svc.placesOfLayer(ctx, caller, run)
		if err != nil {
			return nil, err
		}
		places = append(places, place...)
	}
	return places, err
}
