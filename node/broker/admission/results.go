package admission

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"starling/api/ivoa"
	"starling/federation/identity"
	asked "starling/node/broker/request"
	"starling/node/broker/sessions"
	"starling/node/engine"
	"starling/node/problem"
	"starling/node/store"
)

// Data that are the results of other sessions (ivoa.ResultsOf). They become places in stores just before
// offers are asked for, so that placement, staging and other nodes need know nothing of them.

// reference is a data resource that names the results of a session.
type reference struct {
	ivoa.ResultsOf
	id   identity.JobID
	data *ivoa.SimpleDataResource
	run  string // the directory below which the results of one run appear
}

// referencesIn returns those of a request.
func referencesIn(request *ivoa.ExecutionRequest) (all []reference, err error) {
	for i, d := range request.Data {
		location := ivoa.LocationOf(d)
		results, is := location.Results()
		if !is {
			continue
		}
		id, badID := identity.ParseJobID(results.Session)
		if err := cmp.Or(location.OptionsErr(), location.Err(), badID); err != nil {
			return nil, &problem.Problem{Code: problem.CodeInvalid, Field: "/data/" + strconv.Itoa(i) + "/location", Detail: "the location must be session:UUID or session:UUID/PATH: " + err.Error()}
		}
		all = append(all, reference{ResultsOf: results, id: id, data: d.(*ivoa.SimpleDataResource)})
	}
	return all, nil
}

// referenceNamed returns the reference that a data resource is, if it is one.
func referenceNamed(request *ivoa.ExecutionRequest, name string) (reference, bool) {
	refs, _ := referencesIn(request) // readAfter reports it
	for _, ref := range refs {
		if name != "" && ref.data.Name() == name {
			return ref, true
		}
	}
	return reference{}, false
}

// pointAt has the data name another job's results, which appear in the same directory.
func (ref reference) pointAt(id identity.JobID) {
	location := ref.data.Location.Replace(ref.Session, id.String())
	if ref.Name == "" {
		location = location.Address().WithName(ref.Session)
	}
	ref.data.Location = location
}

// Resolve replaces the results that a request names by their places. All of their sessions must have completed, or
// have ended if they are among anyhow.
func (svc *Service) Resolve(ctx context.Context, caller identity.Caller, request *ivoa.ExecutionRequest, anyhow ...identity.JobID) error {
	return svc.resolveFor(ctx, caller, identity.UUID{}, request, anyhow)
}

// resolveFor also warns an accepted job or array of inputs that are empty.
func (svc *Service) resolveFor(ctx context.Context, caller identity.Caller, job identity.UUID, request *ivoa.ExecutionRequest, anyhow []identity.JobID) error {
	refs, err := referencesIn(request)
	if err != nil {
		return err
	}
	for _, ref := range refs {
		s, err := svc.sessions.Job(ctx, caller, ref.id)
		if err == nil && isArray(s) && firstName(ref) == request.Part && hasRun(s, request.Part) { // its other runs don't matter
			ref.id.Run, ref.run = request.Part, request.Part
			_, ref.Path, _ = strings.Cut(ref.Path, "/")
			s, err = svc.sessions.Job(ctx, caller, ref.id)
		}
		switch {
		case err != nil:
			return err
		case s.Row().User != "" && s.SharedWith != "" && s.SharedWith != caller.Proposal:
			return problem.New(problem.CodeForbidden, "%s is shared with proposal %s, so only jobs that this proposal pays for can read the results: add --proposal %[2]s", called(s), s.SharedWith)
		case !store.Terminal(s.Phase):
			return problem.New(problem.CodeConflict, "%s has not ended, so sites can't make offers for a job that reads its results yet: `starling run` without --pick (POST /direct) waits for it", called(s))
		case s.Phase != ivoa.SessionCompleted && !slices.Contains(anyhow, ref.id):
			return unsuccessful(s)
		case s.Stopping:
			return problem.New(problem.CodeUnavailable, "%s is still saving its files", called(s))
		}
		var places []ivoa.Stored
		if isArray(s) && s.Array.Completed == 0 && !namesRun(ref) {
			places, err = svc.placeOfNothing(ctx, job, s)
		} else {
			places, err = svc.placesOf(ctx, caller, s, ref)
		}
		if err != nil {
			return err
		}
		var locations []ivoa.Location
		for _, at := range places {
			locations = append(locations, at.Location().WithName(cmp.Or(ref.Name, ref.Session)))
		}
		asked.Relocate(request, ref.data, locations)
	}
	return svc.resolveLayers(ctx, caller, request)
}

// called is how messages name a session.
func called(s *ivoa.Session) string {
	if s.Name() != "" {
		return fmt.Sprintf("job %s (%s)", s.Name(), s.UUID())
	}
	return "job " + s.UUID()
}

// unsuccessful says that a session has not completed, and what a job after it can do. The advice has ids, since
// the name may mean a newer job.
func unsuccessful(s *ivoa.Session) *problem.Problem {
	again, how := s.UUID(), ""
	if s.Array != nil && !s.Array.Single {
		how = fmt.Sprintf(", with %d of %d runs completed", s.Array.Completed, s.Array.Runs)
	}
	if id, _ := identity.ParseJobID(s.UUID()); id.Run != "" { // it has no session to rerun
		again = s.PartOf
	}
	return problem.New(problem.CodeConflict, "%s is %s%s", called(s), s.Phase, how).
		Advise(ivoa.RemedyRerun, ": `starling rerun {job} --failed` tries again, and --after-any starts your job despite the failure", "job", again, "runs", "failed")
}

// placesOf returns where the results of a session that has ended lie: for an array, one place at each site.
func (svc *Service) placesOf(ctx context.Context, caller identity.Caller, s *ivoa.Session, ref reference) ([]ivoa.Stored, error) {
	if s.Array == nil {
		return svc.placeOf(ctx, s, ivoa.Selection{Run: ref.run, Path: ref.Path})
	}
	phases := []ivoa.SessionPhase{ivoa.SessionCompleted}
	if s.Array.Single { // as of any other job, also what a failed one has left
		phases = append(phases, ivoa.SessionFailed, ivoa.SessionCancelled)
	}
	runs, err := svc.runsOf(ctx, caller, s, phases...)
	if err != nil {
		return nil, err
	}
	if len(runs) == 0 {
		return nil, problem.New(problem.CodeConflict, "%s has no results: none of its runs has completed", called(s))
	}
	if s.Array.Single {
		return svc.placeOf(ctx, runs[0], ivoa.Selection{Path: ref.Path})
	}
	first, rest, _ := strings.Cut(ref.Path, "/")
	if i := slices.IndexFunc(runs, func(run *ivoa.Session) bool { return run.Part == first }); i >= 0 {
		return svc.placeOf(ctx, runs[i], ivoa.Selection{Run: first, Path: rest})
	}
	if hasRun(s, first) {
		return nil, problem.New(problem.CodeConflict, "run %s of %s has not completed", first, called(s))
	}
	if first != "*" {
		rest = ref.Path
	}
	type group struct{ node, array string }
	counts := map[group]int{}
	for _, run := range runs {
		node, err := svc.holderOf(ctx, run)
		if err != nil {
			return nil, err
		}
		counts[group{node, run.PartOf}]++
	}
	var places []ivoa.Stored
	for _, g := range slices.SortedFunc(maps.Keys(counts), func(a, b group) int { return cmp.Or(cmp.Compare(a.node, b.node), cmp.Compare(a.array, b.array)) }) {
		places = append(places, ivoa.Selection{Session: g.array, Runs: counts[g], Path: rest}.At(g.node))
	}
	return places, nil
}

// placeOfNothing returns an empty directory for an array of which no run has completed, and warns the job that reads it.
func (svc *Service) placeOfNothing(ctx context.Context, job identity.UUID, array *ivoa.Session) ([]ivoa.Stored, error) {
	warning := ivoa.NewMessage(svc.Now().Time(), ivoa.LevelWarn, store.MessageAttempt,
		"the directory with the results of {array} is empty: none of its runs has completed", "array", called(array))
	err := svc.Engine.Do(ctx, func(tx *engine.Tx) error {
		s := tx.Session(job)
		if s != nil && !slices.ContainsFunc(s.Messages, func(m ivoa.Message) bool { return m.Text == warning.Text }) {
			tx.Change(s, func(s *store.Session) { s.Messages = store.AppendMessage(s.Messages, warning) })
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	return svc.placeOf(ctx, array, ivoa.Selection{})
}

// hasRun reports whether an array has a run of an index.
func hasRun(array *ivoa.Session, name string) bool {
	index, err := strconv.Atoi(name)
	timing, known := array.Array.Timing.(*ivoa.ArrayTiming)
	if err != nil || !known { // the record has no timing of an array that has ended
		return err == nil
	}
	indices, _ := ivoa.ParseIndices(timing.Indices)
	return indices.Position(index) >= 0
}

func (svc *Service) placeOf(ctx context.Context, s *ivoa.Session, part ivoa.Selection) ([]ivoa.Stored, error) {
	node, err := svc.holderOf(ctx, s)
	part.Session = s.UUID()
	return []ivoa.Stored{part.At(node)}, err
}

// holderOf returns the node that has the results of a session.
func (svc *Service) holderOf(ctx context.Context, s *ivoa.Session) (string, error) {
	id, err := identity.ParseUUID(s.UUID())
	if err != nil { // a run without a session
		return "", problem.New(problem.CodeConflict, "%s has no results: it never started", called(s))
	}
	at := svc.Locate(ctx, id)
	if told := identity.NodeName(s.Row().Site); told != "" && svc.IsMember(told) && wasPlaced(s) { // this node's record may lack a move
		at.Node = told
	}
	if at.Node == "" {
		return "", problem.New(problem.CodeUnavailable, "the site of %s isn't known at present", called(s))
	}
	if s.ResultsGone() != "" {
		return "", svc.errResultsLost(s, at.Node)
	}
	return string(at.Node), nil
}

// wasPlaced is false for a job that has ended before its turn. The site that such a job names is only a forecast.
func wasPlaced(s *ivoa.Session) bool {
	return s.Meta == nil || !slices.ContainsFunc(s.Meta.Messages, func(m ivoa.Message) bool { return m.Kind == store.MessageDeferred })
}

// runsPage is how many runs are listed at a time: all that a page can have, since each costs a round trip.
const runsPage = 1000

// runsOf lists the runs of the caller's array, or of one shared with her, in some phases. It fails unless all that have completed are among them.
func (svc *Service) runsOf(ctx context.Context, caller identity.Caller, array *ivoa.Session, phases ...ivoa.SessionPhase) (runs []*ivoa.Session, err error) {
	filter := sessions.SessionFilter{Owner: caller.User, Phases: phases}
	if owner := array.Row().User; owner != "" && array.SharedWith != "" {
		filter.Owner, filter.Proposal = owner, array.SharedWith
	}
	if filter.PartOf, err = identity.ParseUUID(array.UUID()); err != nil {
		return nil, err
	}
	away, completed := "", int64(0)
	for cursor, more := "", true; more; more = cursor != "" {
		page, err := svc.sessions.Sessions(ctx, caller, filter, cursor, runsPage)
		if err != nil {
			return nil, err
		}
		for _, m := range page.Messages {
			if m.Level == ivoa.LevelWarn {
				away = m.Text
			}
		}
		runs, cursor = append(runs, page.Sessions...), page.Cursor
	}
	for _, run := range runs {
		if run.Phase == ivoa.SessionCompleted {
			completed++
		}
	}
	switch {
	case completed >= array.Array.Completed && (len(runs) > 0 || away == ""):
		return runs, nil
	case away != "":
		return nil, problem.New(problem.CodeUnavailable, "not all runs of %s can be reached; %s", called(array), away)
	}
	return nil, problem.New(problem.CodeConflict, "only %d of the %d completed runs of %s were found: the others have expired, or aren't yours", completed, array.Array.Completed, called(array))
}
