package admission

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"starling/api/feature"
	"starling/api/ivoa"
	"starling/api/wire"
	"starling/federation/identity"
	"starling/federation/text"
	"starling/node/broker/offers"
	asked "starling/node/broker/request"
	"starling/node/broker/sessions"
	"starling/node/problem"
	"starling/node/site"
	"starling/node/store"
)

// A rerun is a new session, since one that has ended stays as it is. An array that repeats only the failed runs
// of another counts that one's completed runs as its own.

// Again says how a session is to be run again.
type Again struct {
	// Failed leaves out the runs that have completed.
	Failed bool `json:"-"`
	wire.Rerun
}

// Rerun submits a session again, with the request that its node has kept.
func (svc *Service) Rerun(ctx context.Context, caller identity.Caller, id identity.UUID, sub *sessions.Submission, again Again, key string) (*ivoa.Session, error) {
	request := new(ivoa.ExecutionRequest)
	if _, err := ivoa.Decode(ivoa.JSON, sub.Request, site.StoredLimits, request); err != nil {
		return nil, problem.New(problem.CodeUnavailable, "the request of job %s can't be read: %v", id, err)
	}
	if err := again.Change.Check(); err != nil {
		return nil, &problem.Problem{Code: problem.CodeInvalid, Field: "/change", Detail: err.Error()}
	}
	_, isWorkflow := request.Executable.(*ivoa.Workflow)
	switch {
	case !store.Terminal(sub.Phase):
		return nil, problem.New(problem.CodeConflict, "job %s is %s: wait until it has ended, or cancel it", id, sub.Phase)
	case again.Failed && sub.Phase == ivoa.SessionCompleted && !svc.lacksResults(ctx, caller, id, svc.whyRepeated(request)):
		return nil, problem.New(problem.CodeConflict, "job %s has completed, so nothing of it has failed; leave out --failed to rerun the whole job", id)
	case isWorkflow:
		return nil, problem.New(problem.CodeConflict, "job %s is a workflow: `starling run --resume %[1]s` continues it", id)
	}
	if live, _ := asked.Live(request); len(live) > 0 {
		if refusal := svc.checkRerunInPlace(ctx, caller, id, again.Failed); refusal != nil { // a repeated request keeps its answer
			return svc.sessions.Once(ctx, caller, key, func() (*ivoa.Session, error) { return nil, refusal })
		}
	}
	if sub.NeverSubmitted {
		var err error
		if request, err = svc.asFollower(ctx, caller, request); err != nil {
			return nil, err
		}
	}
	svc.awaitArraysPredecessors(ctx, caller, request)
	request.Membership, request.RerunOf = ivoa.Membership{}, cmp.Or(request.RerunOf, id.String())
	asked.Apply(request, store.Terms{Change: again.Change}, store.Spent{}, svc.Now().Time())
	if timing := Wanted(request); timing != nil {
		if timing.Retries = ""; again.Failed && timing.Indices != "" && !unlisted(timing) {
			timing.Kind, timing.Retries = ivoa.KindRunsTiming, id.String()
		}
		svc.followReruns(ctx, caller, request)
	}
	for _, d := range slices.Clone(request.Data) { // after followReruns: a successor's changes are new
		if job, is := ivoa.LayerOf(d); is && slices.Contains(again.Synced, job) {
			asked.DropData(request, d)
			whole, _, _ := strings.Cut(job, "_")
			request.Synced = asked.AddOnce(request.Synced, whole)
		}
	}
	for _, r := range again.Uploads {
		if err := replace(request, r); err != nil {
			return nil, &problem.Problem{Code: problem.CodeInvalid, Field: "/uploads", Detail: err.Error()}
		}
	}
	svc.redirectUploads(request, sub.UploadsAt)
	how := offers.Asking{Options: sub.Options}
	how.Sites = svc.offers.RemainingSites(caller, how.Sites)
	if len(again.Change.Sites) > 0 {
		how.Sites = again.Change.Sites
	}
	how.Shared = sub.Shared && caller.Proposal == sub.Proposal // never with another proposal than before
	s, err := svc.Direct(ctx, caller, request, nil, key, how)
	if limit, invalid := ivoa.ParseDuration(sub.ExtendedTo); err == nil && invalid == nil && again.Change.Duration == "" {
		s.AddMessages(ivoa.NewMessage(svc.Now().Time(), ivoa.LevelWarn, ivoa.MessageNotExtended,
			"the job was extended to {limit}, and its rerun isn't: if it needs that time, extend it too", "limit", text.Duration(limit)))
	}
	return s, err
}

// asFollower makes an array of one from a run whose file is yet to be found among the results of the run that it follows,
// since only an array looks for that. Any other run stays as it is.
func (svc *Service) asFollower(ctx context.Context, caller identity.Caller, run *ivoa.ExecutionRequest) (*ivoa.ExecutionRequest, error) {
	refs, _ := referencesIn(run) // Direct reports it
	id, err := identity.ParseUUID(run.PartOf)
	if len(refs) == 0 || err != nil {
		return run, nil
	}
	array, err := svc.sessions.RequestAnywhere(ctx, caller, id)
	if err != nil {
		return nil, err
	}
	timing := Wanted(array)
	if timing == nil || !timing.Inherited {
		return run, nil
	}
	if ref, is := referenceNamed(array, timing.Each.Data); !is || ref.Path+timing.Each.Match == "" {
		return run, nil
	}
	if index, _ := strconv.Atoi(run.Part); timing.ByValue {
		timing.Values = []string{valueOfRun(timing, index)}
	}
	timing.Indices, timing.Each.Items = run.Part, nil
	array.Notify, array.RerunOf = nil, ""
	nameAfterRun(array, run.Part) // with the array's own name, session:NAME would mean this one run
	return array, nil
}

// awaitArraysPredecessors has the rerun of a run wait for those of its array's predecessors that haven't completed.
func (svc *Service) awaitArraysPredecessors(ctx context.Context, caller identity.Caller, request *ivoa.ExecutionRequest) {
	id, err := identity.ParseUUID(request.PartOf)
	if err != nil || Wanted(request) != nil {
		return
	}
	array, err := svc.sessions.Anywhere(ctx, caller, id)
	if err != nil || array.Array == nil {
		return
	}
	timing, is := array.Array.Timing.(*ivoa.ArrayTiming)
	if !is {
		return
	}
	unmet := func(jobs []string, suffix string) (left []string) {
		for _, text := range jobs {
			job, _ := identity.ParseJobID(text + suffix) // no session has the zero UUID
			if s, err := svc.sessions.Job(ctx, caller, job); err == nil && s.Phase != ivoa.SessionCompleted {
				left = append(left, text+suffix)
			}
		}
		return left
	}
	after, afterAny := slices.Concat(unmet(timing.After, ""), unmet(timing.AfterEach, "_"+request.Part)), unmet(timing.AfterAny, "")
	if len(after)+len(afterAny) > 0 {
		markDeferred(request)
		Wanted(request).After, Wanted(request).AfterAny = after, afterAny
	}
}

// followReruns has a request wait for the newest rerun of a predecessor that has failed, and read that
// one's results: the job after a failed one fails too, and both are run again.
func (svc *Service) followReruns(ctx context.Context, caller identity.Caller, request *ivoa.ExecutionRequest) {
	timing := Wanted(request)
	live, _ := asked.Live(request)
	for _, list := range [][]string{timing.After, timing.AfterAny, timing.AfterEach} {
		for i, id := range list {
			if list[i] = svc.successorOf(ctx, caller, id); len(live) > 0 && len(request.Synced) > 0 { // both have changed the directory
				whole, _, _ := strings.Cut(list[i], "_")
				request.Synced = asked.AddOnce(request.Synced, whole)
			}
		}
	}
	for _, d := range layersIn(request) {
		job, _ := ivoa.LayerOf(d)
		job = strings.TrimSuffix(job, "_{index}")
		d.Location = d.Location.Replace(job, svc.successorOf(ctx, caller, job))
	}
	refs, _ := referencesIn(request) // Direct reports it
	for _, ref := range refs {
		ref.data.Location = ref.data.Location.Replace(ref.Session, svc.successorOf(ctx, caller, ref.Session))
	}
}

// successorOf returns the caller's newest rerun of a job that has failed or whose results are lost, or else that job itself.
func (svc *Service) successorOf(ctx context.Context, caller identity.Caller, text string) string {
	job, _ := identity.ParseJobID(text) // no session has the zero UUID
	s, err := svc.sessions.Job(ctx, caller, job)
	if err != nil {
		return text
	}
	id, err := identity.ParseUUID(s.UUID()) // a run without a session has no rerun
	if err == nil && store.Terminal(s.Phase) && (s.Phase != ivoa.SessionCompleted || svc.lacksResults(ctx, caller, id, (*ivoa.Session).ResultsGone)) {
		if reruns := svc.rerunsOf(ctx, caller, id, s); len(reruns) > 0 {
			return reruns[0].String()
		}
	}
	if job.Run != "" && (s.Phase != ivoa.SessionCompleted || s.ResultsGone() != "") {
		return svc.successorOf(ctx, caller, job.Session.String()) + "_" + job.Run
	}
	return text
}

// rerunsOf lists the later reruns of a session, or of the job that it repeats itself. The newest is first.
func (svc *Service) rerunsOf(ctx context.Context, caller identity.Caller, id identity.UUID, s *ivoa.Session) (reruns []identity.UUID) {
	first := cmp.Or(s.RerunOf, s.UUID())
	filter := sessions.SessionFilter{Owner: caller.User, Name: s.Name(), Since: store.MadeAt(id).Time()}
	for cursor, more := "", true; more; more = cursor != "" {
		page, _ := svc.sessions.Sessions(ctx, caller, filter, cursor, 0) // without a list, the failed one is refused
		for _, newer := range page.Sessions {
			rerun, err := identity.ParseUUID(newer.UUID())
			if err == nil && rerun != id && newer.RerunOf == first && store.Accepted(&store.Session{Phase: newer.Phase}) {
				reruns = append(reruns, rerun)
			}
		}
		cursor = page.Cursor
	}
	return reruns
}

// replace puts a new upload in the place of an old one.
func replace(request *ivoa.ExecutionRequest, r wire.Replacement) error {
	for _, location := range slices.Concat(r.From, r.To) {
		if _, uploaded := location.Upload(); !uploaded || strings.Contains(location.Unredacted(), " ") {
			return fmt.Errorf("%.200q is not the location of an upload", location)
		}
	}
	if len(r.From) == 0 || len(r.To) == 0 {
		return errors.New("a replacement needs at least one location in both 'from' and 'to'")
	}
	found := false
	if timing := Wanted(request); r.Run != nil && timing != nil {
		indices, _ := ivoa.ParseIndices(timing.Indices)
		replaceItem := func(items []string) {
			if at := slices.Index(items, ivoa.ItemAt(r.From...)); at >= 0 {
				items[at], found = ivoa.ItemAt(r.To...), true
			}
		}
		wasRenumbered := !timing.UnlessExists.IsZero()
		found = wasRenumbered // its run may have been left out
		for _, in := range timing.AllInputs() {
			from, to := timing.ItemsOfRun(in, indices.Position(*r.Run))
			if wasRenumbered {
				from, to = 0, len(in.Items)
			}
			replaceItem(in.Items[from:to])
		}
		if len(timing.Sources) > 0 && *r.Run > 0 && *r.Run <= len(timing.Sources[0].Items) { // uploads come first
			items, size := timing.Sources[0].Items, int(min(max(1, timing.FilesPerRun), ivoa.MaxFilesPerRun))
			replaceItem(items[min(len(items), (*r.Run-1)*size):min(len(items), *r.Run*size)])
		}
	} else {
		for i, from := range r.From {
			at := slices.IndexFunc(request.Data, func(d ivoa.DataResource) bool {
				own := ivoa.LocationOf(d)
				return own == from || own == from.WithName(own.FileName())
			})
			if found = at >= 0; !found {
				break
			}
			var to []ivoa.Location // the last old part takes all new ones, once the others are gone
			if i == len(r.From)-1 {
				to = r.To
			}
			old := request.Data[at].(*ivoa.SimpleDataResource)
			if old.Location != from { // it was renamed in its run's group
				to = named(to, old.Location.FileName())
			}
			asked.Relocate(request, old, to)
		}
	}
	if !found {
		return fmt.Errorf("the job has no upload %.200q", r.From[0])
	}
	return nil
}

// keepCompleted leaves out the runs that have completed in the array that a timing retries, unless their results are gone.
func (svc *Service) keepCompleted(ctx context.Context, caller identity.Caller, request *ivoa.ExecutionRequest, indices ivoa.Indices, a *store.Array) error {
	timing := Wanted(request)
	id, err := identity.ParseUUID(timing.Retries)
	if err != nil {
		return wrong("retries", err)
	}
	earlier, err := svc.sessions.Anywhere(ctx, caller, id)
	if err != nil {
		return err
	}
	if owner := earlier.Row().User; owner != "" {
		return wrong("retries", errors.New("only its owner, "+owner+", can run "+called(earlier)+" again"))
	}
	if earlier.Array == nil || earlier.Array.Runs != int64(indices.Count) || !store.Terminal(earlier.Phase) {
		return wrong("retries", errors.New(called(earlier)+" is not a finished array with the same number of runs"))
	}
	if err := svc.checkNoRunOutlives(ctx, caller, earlier); err != nil {
		return err
	}
	runs, err := svc.runsOf(ctx, caller, earlier, ivoa.SessionCompleted)
	if err != nil {
		return err
	}
	completed, repeated := map[string]bool{}, map[string]map[string]bool{} // by index; by array and index
	a.Replaced = slices.Clone(earlier.Array.Replaced)
	mustRepeat := svc.whyRepeated(request)
	for _, run := range runs {
		at := ivoa.RunsAt(run.PartOf, run.Row().Site)
		switch {
		case mustRepeat(run) == "", slices.Contains(a.Replaced, at):
		case run.ResultsLost() != "" || !svc.Enabled(feature.SingleRunsRepeated): // a site that returns has all its runs again
			a.Replaced = append(a.Replaced, at)
		case repeated[run.PartOf] == nil:
			repeated[run.PartOf] = map[string]bool{run.Part: true}
		default:
			repeated[run.PartOf][run.Part] = true
		}
	}
	for _, array := range slices.Sorted(maps.Keys(repeated)) {
		a.Replaced = append(a.Replaced, ivoa.RunsOf(array, indices.Without(func(index int) bool { return !repeated[array][strconv.Itoa(index)] })))
	}
	for _, run := range runs {
		if repeated[run.PartOf][run.Part] || slices.Contains(a.Replaced, ivoa.RunsAt(run.PartOf, run.Row().Site)) {
			continue
		}
		completed[run.Part] = true
		if of, err := identity.ParseUUID(run.PartOf); err == nil && !slices.Contains(a.Earlier, of) {
			a.Earlier = append(a.Earlier, of)
		}
	}
	left := indices.Without(func(index int) bool { return completed[strconv.Itoa(index)] })
	switch {
	case left.Count == 0:
		return problem.New(problem.CodeConflict, "all runs of %s have completed; leave out --failed to rerun the whole array", called(earlier))
	case len(a.Earlier) > ivoa.MaxEarlier:
		return problem.New(problem.CodeConflict, "the completed runs of %s come from more than %d tries: rerun the whole array", called(earlier), ivoa.MaxEarlier)
	}
	a.Indices, a.Total, a.Kept = left.String(), left.Count, indices.Count-left.Count
	return nil
}

// checkNoRunOutlives refuses to repeat the runs of an array that a bug has failed while they go on. Any other array ends its runs.
func (svc *Service) checkNoRunOutlives(ctx context.Context, caller identity.Caller, array *ivoa.Session) error {
	if !slices.ContainsFunc(array.Meta.Messages, func(m ivoa.Message) bool { return m.Kind == store.MessageBug }) {
		return nil
	}
	runs, err := svc.runsOf(ctx, caller, array, ivoa.SessionCompleted, ivoa.SessionAccepted, ivoa.SessionWaiting, ivoa.SessionPreparing,
		ivoa.SessionAvailable, ivoa.SessionRunning, ivoa.SessionReleasing)
	if i := slices.IndexFunc(runs, func(run *ivoa.Session) bool { return !store.Terminal(run.Phase) }); i >= 0 {
		return problem.New(problem.CodeConflict, "run %s of %s hasn't ended; wait for it with `starling wait %s`, or cancel it", runs[i].Part, called(array), runs[i].UUID())
	}
	return err
}
