// Package documents shows what a node stores as the documents of the API: sessions, their
// components and connectors, and offer sets.
package documents

import (
	"slices"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/site"
	"starling/node/store"
	"starling/scheduling"
)

// ViewOfferSet is an offer set as the API shows it. Sessions are those of its own
// offers, in their order; others are other nodes', by UUID.
func ViewOfferSet(set *store.OfferSet, request *ivoa.ExecutionRequest, sessions []*store.Session, others map[identity.UUID]*ivoa.Session) *ivoa.OfferSet {
	view := &ivoa.OfferSet{Result: ivoa.No}
	view.Kind = ivoa.KindOfferSet
	meta := view.NeedMeta()
	meta.UUID = set.ID.String()
	meta.URL = "/offersets/" + set.ID.String()
	meta.Created = store.Instant(set.Created)
	meta.Messages = set.Messages
	if !set.Yes() {
		if !set.For.Set.IsZero() {
			view.Verdict = viewVerdict(set.Verdict)
		}
		return view
	}
	view.Result = ivoa.Yes
	view.Offers = make([]*ivoa.Session, 0, len(sessions)+len(others))
	for _, s := range sessions {
		view.Offers = append(view.Offers, ViewSession(s, ivoa.Clone(request)))
	}
	for _, f := range set.Elsewhere { // they are in the order of their places
		if s := others[f.ID]; s != nil {
			s.OfferSet = set.ID.String()
			view.Offers = slices.Insert(view.Offers, min(f.Place, len(view.Offers)), viewForeign(f, s))
		}
	}
	if set.Estimate && set.For.Set.IsZero() { // a peer takes only what is offered, and says this to its own user
		for _, offer := range view.Offers {
			offer.Phase, offer.Expires, offer.Meta.Options = ivoa.SessionExpired, meta.Created, nil
		}
	}
	return view
}

// ViewSession is a session as the API shows it, with paths for URLs. The parts
// of the request become the view's own.
func ViewSession(s *store.Session, request *ivoa.ExecutionRequest) *ivoa.Session {
	view := &ivoa.Session{Phase: s.Phase, Components: request.Components, Schedule: schedule(s), OfferSet: s.OfferSet.String()}
	if request.Schedule != nil {
		view.Repeats, view.Array = viewRepeats(s, request.Schedule.Timing), viewArray(s, request.Schedule.Timing)
	}
	if !s.Part.Of.IsZero() {
		view.PartOf, view.Part = s.Part.Of.String(), s.Part.Name
	}
	for _, p := range s.Predecessors {
		view.After = append(view.After, p.ID.String())
	}
	view.RerunOf = s.RerunOf
	if s.ExitCode != nil {
		code := int64(*s.ExitCode)
		view.ExitCode = &code
	}
	view.Started, view.Ended = store.Instant(s.Attempt.Running), ended(s)
	if store.Terminal(s.Phase) && s.Attempt.Running != 0 {
		view.ChargedUntil = store.Instant(s.Attempt.ChargedUntil)
	}
	view.Priority, view.NoRestart, view.Requeue, view.Waiting = string(s.Priority), s.NoRestart, s.Requeue, waiting(s)
	view.Blocked = whyBlocked(s)
	view.Crate, view.Stopping = s.Crate, store.StillStopping(s)
	view.Steps, view.Usage = viewSteps(s.Attempt.Steps), viewUsage(s.Attempt.Usage)
	view.MaxCost = maxCost(s)
	view.RetryWithMore = int64(s.RetryWithMore)
	view.Retries = int64(s.Retries)
	view.RetryOn = s.RetryOn
	view.Notify = viewNotify(s)
	view.SharedWith = store.SharedWith(s)
	view.Kind = ivoa.KindScheduledSession
	view.Costs, view.Metrics = costs(s.Costs), metrics(s.Metrics)
	if s.In(store.StageOffered) {
		view.Expires = store.Instant(s.Expires)
	}
	meta := view.NeedMeta()
	meta.UUID, meta.Name, meta.URL = s.ID.String(), s.Name, site.SessionPath(s.ID)
	meta.Created, meta.Modified = store.Instant(s.Created), store.Instant(s.Modified)
	meta.Messages = messagesOf(s)
	meta.Options = optionsIn(s.Phase)
	if s.In(store.Waiting|store.StageDeferred) && !store.Repeats(s) {
		meta.Options = append(meta.Options, &ivoa.StringValueOption{Target: ivoa.Target{Kind: ivoa.KindStringValueOption, Path: ivoa.PathDuration}})
	}
	meta.Options = append(meta.Options, queueOptions(s, false)...)
	view.Connectors = connectors(s)
	fillComponents(view, s)
	return view
}

// waiting says how sure the start of an offer or a waiting session is.
func waiting(s *store.Session) *ivoa.Waiting {
	if s.In(store.Unplaced|store.Waiting) && s.Held {
		return &ivoa.Waiting{Start: ivoa.StartEstimated, Reason: ivoa.ReasonHeld}
	}
	if s.In(store.StageDeferred) {
		return &ivoa.Waiting{Start: ivoa.StartEstimated, Reason: ivoa.ReasonDependency, Verdict: viewObstacle(s)}
	}
	if !s.In(store.StageOffered | store.Waiting) {
		return nil
	}
	w := &ivoa.Waiting{Start: ivoa.StartReserved, Verdict: viewObstacle(s)}
	if s.Plan.Unreserved || s.Outlook != nil || slices.ContainsFunc(s.Messages, func(m ivoa.Message) bool { return m.Kind == store.MessageExpected }) {
		w.Start = ivoa.StartEstimated
	}
	if s.Outlook != nil {
		w.Reason = string(s.Outlook.Reason)
	}
	if s.Outlook != nil && s.Plan.Queued {
		w.Ahead = new(int64(s.Outlook.Ahead))
	}
	return w
}

// ended is when a session came to its end; zero: it hasn't.
func ended(s *store.Session) ivoa.Time {
	if !store.Terminal(s.Phase) {
		return ivoa.Time{}
	}
	if s.Remote != nil && s.Remote.Ended != 0 { // this node heard of it later
		return store.Instant(s.Remote.Ended)
	}
	for _, step := range slices.Backward(s.Trail) {
		if step.Phase == s.Phase {
			return store.Instant(step.At)
		}
	}
	return store.Instant(s.Modified)
}

// viewSteps shows how far the steps of a task have come.
func viewSteps(steps []despatch.Step) []ivoa.TaskStep {
	var views []ivoa.TaskStep
	for _, s := range steps {
		view := ivoa.TaskStep{Started: ivoa.At(s.Start)}
		if !s.End.IsZero() {
			view.Ended = ivoa.At(s.End)
			view.Stdout, view.Stderr = &ivoa.FilePart{From: s.Stdout.From, To: s.Stdout.To}, &ivoa.FilePart{From: s.Stderr.From, To: s.Stderr.To}
		}
		if s.ExitCode != nil {
			code := int64(*s.ExitCode)
			view.ExitCode = &code
		}
		views = append(views, view)
	}
	return views
}

// optionsIn lists what may be done with a session in a phase.
func optionsIn(phase ivoa.SessionPhase) []ivoa.Option {
	values := choices(phase)
	if values == nil {
		return nil
	}
	return []ivoa.Option{&ivoa.EnumValueOption{
		Target: ivoa.Target{Kind: ivoa.KindEnumValueOption, Path: "/phase"}, Values: values,
	}}
}

// TellUser says first whose a session is, where it isn't the caller's own, and adds an operator's options.
func TellUser(view *ivoa.Session, s *store.Session, caller identity.Caller) {
	addOperatorOptions(view, s, caller)
	if IsOnlyManaged(s, caller) {
		*view = *viewManaged(view, s)
	}
	if user := string(s.Owners.User.ID); anothers(caller, user) {
		whose := ivoa.NewMessage(s.Created.Time(), ivoa.LevelInfo, store.MessageUser, "it is {label}'s", "user", user, "label", s.Owners.User.Label())
		if name := s.Owners.User.Name; name != "" {
			whose.Values["userName"] = name
		}
		view.Meta.Messages = append([]ivoa.Message{whose}, view.Meta.Messages...)
		hideSignatures(view)
		if !caller.SeesAll() {
			redact(view)
		}
	}
}

// HideSignatures does so in all offers of a set that isn't the caller's own.
func HideSignatures(view *ivoa.OfferSet, owner string, caller identity.Caller) {
	if !anothers(caller, owner) {
		return
	}
	for _, offer := range view.Offers {
		hideSignatures(offer)
	}
}

// hideSignatures cuts the queries off the URLs to which results are sent: whoever knows such a
// signature can write there. The document by which the task was asked for has them, too.
func hideSignatures(view *ivoa.Session) {
	hidePages(view)
	for _, d := range view.Data {
		if simple, ok := d.(*ivoa.SimpleDataResource); ok && writes(view, simple) {
			simple.Location = simple.Location.Redacted()
		}
	}
	task, ok := view.Executable.(*ivoa.Task)
	if !ok {
		return
	}
	task.Origin = nil
	for i, result := range task.Results {
		task.Results[i].Location = result.Location.Redacted()
	}
}

// writes reports whether a session sends what it writes to where data are.
func writes(view *ivoa.Session, d *ivoa.SimpleDataResource) bool {
	return view.Compute != nil && slices.ContainsFunc(view.Compute.Mounted().Volumes, func(v ivoa.VolumeMount) bool {
		volume, ok := v.(*ivoa.SimpleVolumeMount)
		return ok && volume.Mode.Writable() && (volume.Resource == d.UUID() || volume.Resource == d.Storage)
	})
}

// fillComponents gives a session's components their UUIDs, phases and sizes,
// and turns references by place into references by UUID.
func fillComponents(view *ivoa.Session, s *store.Session) {
	for i, c := range Walk(&view.Components) {
		meta := c.Base().NeedMeta()
		if i < len(s.Components) {
			meta.UUID = s.Components[i].String()
		}
		meta.URL, meta.Options = "", nil
		meta.Created, meta.Modified = store.Instant(s.Created), store.Instant(s.Modified)
		if l, ok := c.(Living); ok {
			l.Life().Phase, l.Life().Schedule = lifecycle(s), nil
		}
		switch c := c.(type) {
		case *ivoa.SimpleComputeResource:
			c.Cores, c.Memory = ivoa.Exactly(s.Plan.PerMachine().Cores), ivoa.Exactly(s.Plan.PerMachine().Memory)
			c.Extras = extras(s)
			c.Costs, c.Metrics = view.Costs, view.Metrics
			c.Schedule = schedule(s)
		case *ivoa.SimpleStorageResource:
			c.Data = resolveAll(c.Data, s.Components)
		case *ivoa.SimpleVolumeMount:
			c.Resource = Resolve(c.Resource, s.Components)
		case ivoa.DataResource:
			c.Place().Storage = Resolve(c.Place().Storage, s.Components)
			c.Place().Found = shortened(c.Place().Found)
		}
	}
	fillStorage(view, s)
}

// mostShown is how many files of a dataset a session names. Every offer would repeat them all.
const mostShown = 20

// shortened leaves out the files of a dataset that has many: GET /data tells them.
func shortened(found *ivoa.Found) *ivoa.Found {
	if found == nil || found.Count() <= mostShown {
		return found
	}
	return &ivoa.Found{Catalogue: found.Catalogue, Asked: found.Asked}
}

// lifecycle is the phase of a session's components.
func lifecycle(s *store.Session) ivoa.LifecyclePhase {
	switch s.Phase {
	case ivoa.SessionOffered:
		return ivoa.LifecycleInitializing
	case ivoa.SessionAccepted:
		return ivoa.LifecycleWaiting
	case ivoa.SessionRejected, ivoa.SessionExpired:
		return ivoa.LifecycleCancelled
	}
	return ivoa.LifecyclePhase(s.Phase)
}

// schedule says from when to when a session is held. What is available may
// start at any time of its interval: an offer stays good until it expires.
func schedule(s *store.Session) *ivoa.Schedule {
	p := s.Plan
	earliest, latest := p.RunStart(), max(p.Latest, p.Start).Add(p.Preparing)
	releasing := p.RunStart().Add(p.Duration)
	return &ivoa.Schedule{
		Preparing: &ivoa.StartDuration{Start: ivoa.FormatInstant(p.Start.Time()), Duration: store.Duration(p.Preparing)},
		Available: &ivoa.StartDuration{
			Start:    ivoa.FormatStart(ivoa.Interval{Start: earliest.Time(), End: latest.Time()}),
			Duration: store.Duration(p.Duration),
		},
		Releasing: &ivoa.StartDuration{Start: ivoa.FormatInstant(releasing.Time()), Duration: store.Duration(p.Releasing)},
	}
}

func costs(amounts []store.Amount) []ivoa.CostItem {
	var items []ivoa.CostItem
	for _, a := range amounts {
		cost := ivoa.NewFloatCost(a.Type, a.Value)
		cost.Description = a.Unit // the schema has no other place for it
		items = append(items, cost)
	}
	return items
}

// maxCost is a job's limit on money, with what extensions have added; nil if it has none.
func maxCost(s *store.Session) *ivoa.MaxCost {
	limit := store.Price(store.Amounts(s.Terms.Room(store.Spent{})))
	if limit.Type == "" {
		return nil
	}
	return &ivoa.MaxCost{Value: limit.Value, Unit: limit.Unit}
}

func metrics(amounts []store.Amount) []ivoa.MetricItem {
	var items []ivoa.MetricItem
	for _, a := range amounts {
		items = append(items, ivoa.NewFloatMetric(a.Type, a.Value))
	}
	return items
}

// connectors are the ways to a session's output.
func connectors(s *store.Session) []ivoa.Connector {
	if s.Attempt.Ref.IsZero() {
		return nil
	}
	status := ivoa.ConnectorPreparing
	switch {
	case s.Attempt.Ended:
		status = ivoa.ConnectorFinished
	case s.Phase == ivoa.SessionRunning || s.Phase == ivoa.SessionReleasing:
		status = ivoa.ConnectorAvailable
	}
	kinds := map[string]string{"stdout": ivoa.KindDockerStdout, "stderr": ivoa.KindDockerStderr}
	var list []ivoa.Connector
	for _, name := range []string{"stdout", "stderr"} {
		list = append(list, ivoa.Connector{
			Kind: kinds[name], Status: status, Protocol: "HTTP", Location: site.SessionPath(s.ID) + "/" + name,
		})
	}
	return append(list, endpoints(s)...)
}

// anothers reports whether the caller sees something by a role or as a colleague, and not as its owner.
func anothers(caller identity.Caller, owner string) bool { return owner != caller.User }

// choices lists the phases that a user may ask for now.
func choices(phase ivoa.SessionPhase) []string {
	switch {
	case phase == ivoa.SessionOffered:
		return []string{string(ivoa.SessionAccepted), string(ivoa.SessionRejected)}
	case store.MayRequest(phase, ivoa.SessionCancelled):
		return []string{string(ivoa.SessionCancelled)}
	}
	return nil
}

// viewRepeats shows how far a session that is repeated has come; nil for others.
func viewRepeats(s *store.Session, timing ivoa.Timing) *ivoa.Repeats {
	if !store.Repeats(s) {
		return nil
	}
	t := s.Times
	view := &ivoa.Repeats{
		Timing: timing, Execution: int64(t.Done.Count), Completed: int64(t.Done.Count - t.Failed), Failed: int64(t.Failed), Missed: int64(t.Missed),
	}
	if store.Terminal(s.Phase) {
		return view
	}
	view.Execution++
	view.Window = IntervalOf(t.Window)
	if most := store.MostOf(s, s.Plan.Start); most > 0 {
		view.Most = &most
	}
	return view
}

// viewArray shows how far the runs of an array have come; nil for others.
func viewArray(s *store.Session, timing ivoa.Timing) *ivoa.Array {
	if s.Array == nil {
		return nil
	}
	a := s.Array
	if asked, is := timing.(*ivoa.ArrayTiming); is {
		timing = asked.WithoutItems()
	}
	view := &ivoa.Array{
		Cancelled: int64(a.Cancelled),
		Timing:    timing, Runs: int64(a.Total + a.Kept), Running: int64(a.Active()), Completed: int64(a.Completed + a.Kept), Failed: int64(a.Failed),
		Single: a.Indices == "" && !a.Unlisted, Unlisted: a.Unlisted, Replaced: a.Replaced,
	}
	indices, _ := ivoa.ParseOwnIndices(a.Indices) // none if it has none yet
	view.Pending, view.Held, view.GivenUp = indices.Select(a.Pending().All).String(), indices.Select(a.Held.All).String(), indices.Select(a.GivenUp.All).String()
	if store.Terminal(s.Phase) {
		view.Held = ""
	}
	for _, id := range a.Earlier {
		view.Earlier = append(view.Earlier, id.String())
	}
	for _, site := range s.Sites {
		view.Sites = append(view.Sites, string(site))
	}
	return view
}

// IntervalOf writes a window as people and the API read it; "" where it has no
// ends.
func IntervalOf(w scheduling.StartInterval) string {
	if w.Earliest <= scheduling.Beginning || w.Latest >= scheduling.Forever {
		return ""
	}
	return ivoa.FormatInterval(ivoa.Interval{Start: w.Earliest.Time(), End: w.Latest.Time()})
}

// viewForeign is another node's offer as this one shows it.
func viewForeign(f store.Foreign, s *ivoa.Session) *ivoa.Session {
	s.AddMessages(f.Messages...)
	s.Meta.Options = optionsIn(s.Phase)
	return s
}
