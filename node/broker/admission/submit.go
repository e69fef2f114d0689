package admission

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strconv"

	"starling/api/feature"
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/audit"
	"starling/node/broker/documents"
	"starling/node/broker/offers"
	asked "starling/node/broker/request"
	"starling/node/broker/sessions"
	"starling/node/engine"
	"starling/node/problem"
	"starling/node/site"
	"starling/node/store"
	"starling/node/verdict"
)

// Bounds of what a user may ask for.
const (
	mostAfter  = 200  // sessions for which one waits: processMeerKAT names 110, and all must fit into accounting.MaxStateBytes
	mostArrays = 1000 // that one user has at a time
)

// The limits of earlier releases. They hold until an upgrade is finalised, since such a node may get the array.
const (
	FormerMaxActive = 256
	formerMaxRuns   = 100_000
	formerMaxItems  = 10_000
)

// Wanted is the array that a request asks for; nil: it asks for one execution, or a series.
func Wanted(request *ivoa.ExecutionRequest) *ivoa.ArrayTiming {
	if request.Schedule == nil {
		return nil
	}
	timing, _ := request.Schedule.Timing.(*ivoa.ArrayTiming)
	return timing
}

// Direct accepts a request in one step: as an array if it asks for one, as a deferred job if it waits for others or
// for their results, and otherwise as a plain session.
func (svc *Service) Direct(ctx context.Context, caller identity.Caller, request *ivoa.ExecutionRequest, notices []ivoa.Notice, key string, how offers.Asking) (*ivoa.Session, error) {
	return svc.sessions.Once(ctx, caller, key, func() (*ivoa.Session, error) { return svc.direct(ctx, caller, request, notices, key, how) })
}

// direct looks at the request only after the key: what a repeated request reads may be gone by now.
func (svc *Service) direct(ctx context.Context, caller identity.Caller, request *ivoa.ExecutionRequest, notices []ivoa.Notice, key string, how offers.Asking) (*ivoa.Session, error) {
	if request.Schedule == nil || request.Schedule.Timing == nil {
		wait, err := svc.mustWait(ctx, caller, request)
		if err != nil {
			return nil, err
		}
		if wait {
			markDeferred(request)
		}
	}
	if Wanted(request) != nil {
		return svc.acceptArray(ctx, caller, request, notices, key, how)
	}
	if err := svc.Resolve(ctx, caller, request); err != nil {
		return nil, err
	}
	return svc.sessions.AcceptBest(ctx, caller, request, notices, key, how)
}

// DeferStep accepts a workflow's step that has met an obstacle, as a job that is placed when that has gone.
func (svc *Service) DeferStep(ctx context.Context, caller identity.Caller, request *ivoa.ExecutionRequest, notices []ivoa.Notice, key string, how offers.Asking) (*ivoa.Session, error) {
	markDeferred(request)
	return svc.Direct(ctx, caller, request, notices, key, how)
}

func markDeferred(request *ivoa.ExecutionRequest) {
	request.Schedule = cmp.Or(request.Schedule, new(ivoa.RequestSchedule))
	request.Schedule.Timing = &ivoa.ArrayTiming{TimingKind: ivoa.TimingKind{Kind: ivoa.KindRunsTiming}}
}

// acceptArray is accepted, but doesn't let the first run of a rerun stand for all. That run has failed before, perhaps for
// want of its own input.
func (svc *Service) acceptArray(ctx context.Context, caller identity.Caller, request *ivoa.ExecutionRequest, notices []ivoa.Notice, key string, how offers.Asking) (*ivoa.Session, error) {
	if leavesOut(request) {
		defer svc.names.Claim(caller.User, nameOf(request))()
	}
	if Wanted(request).Retries == "" {
		return svc.accepted(ctx, caller, request, notices, key, how, "")
	}
	s, refusal := svc.accepted(ctx, caller, ivoa.Clone(request), notices, key, how, "")
	v := problem.VerdictOf(problem.OfInputs(refusal))
	if v.Outcome != verdict.Never {
		return s, refusal
	}
	if s, err := svc.accepted(ctx, caller, request, notices, key, how, v.Reason); err == nil {
		return s, nil
	}
	return nil, refusal
}

// accepted accepts an array if there is an estimate for its first run, which tells what each costs. The runs are asked
// for one by one, the first at once. If firstFails says why that run can't start, the estimate is without its own data.
func (svc *Service) accepted(
	ctx context.Context, caller identity.Caller, request *ivoa.ExecutionRequest, notices []ivoa.Notice, key string, how offers.Asking, firstFails string,
) (*ivoa.Session, error) {
	d, err := svc.newArray(ctx, caller, request, how)
	if err != nil {
		return nil, err
	}
	s := d.session
	d.firstFails = firstFails
	if firstFails != "" && s.Array.Total == 1 {
		return nil, errNoOffer
	}
	if err := svc.offers.NotifyOfArray(caller, request, s); err != nil {
		return nil, err
	}
	notices = append(notices, svc.offers.Install(ctx, caller, request)...) // the same for all runs
	svc.offers.MarkDirectories(ctx, caller, request)
	s.Needs = asked.NeedsOf(request)
	stored, err := svc.pack(caller.User, request, s.Staging)
	if err == nil && isAlone(s) {
		stored.request, err = withoutTiming(request)
	}
	if err != nil {
		return nil, err
	}
	s.Array.ItemList, s.Staging = stored.location, stored.uploads
	first, err := svc.trial(ctx, caller, request, d)
	if err != nil {
		return nil, err
	}
	tellResultDirectories(s, request, svc.Now())
	warnOfUnsentProduct(s, request, first, svc.Now())
	warnOfNumberedResults(s, request, svc.Now())
	first.RerunOf = request.RerunOf // so that it is checked
	if svc.mayDefer(s.Array) {      // the site that runs it notifies
		first.Notify = request.Notify
	}
	how.Purpose, how.Estimate = max(how.Purpose, offers.ToAccept), true
	q, err := svc.offers.Inquire(ctx, caller, first, notices, how)
	if err != nil {
		return nil, err
	}
	s.Admission = q.Admitted
	s.StoreAccess.Grants = q.GrantsForRuns(ctx, caller, s.ID, request, Wanted(request))
	s.Name = nameOf(request)
	for range documents.Walk(&request.Components) {
		s.Components = append(s.Components, svc.Mint.New(s.Created))
	}
	var origin []byte
	if s.Custody.Kept = svc.KeepsSessions(); s.Custody.Kept {
		origin, s.Custody.Fixed = svc.EncodeOrigin(store.Origin{
			Request: stored.request, Subject: s.Array.For, Options: how.Options, Email: asked.EmailFor(request.Notify, caller.Subject.Email),
			Grants: s.StoreAccess.Grants,
		})
		if stored.uncopied != nil {
			s.Custody.Fixed = stored.uncopied.Error()
		}
		if s.Array.Unlisted { // another node might number them differently
			s.Custody.Fixed = "its files are listed when it starts, and only " + string(svc.Name) + " has that list"
		}
	}
	tokens, err := svc.acquire(ctx, caller, s, request, q, d.datasets)
	if err != nil {
		return nil, err
	}
	peerTokens := svc.AcquirePeerTokens(ctx, caller, s.ID, nil)
	if err := svc.checkLookUps(ctx, caller, request, s.Array, peerTokens); err != nil {
		return nil, err
	}
	svc.askOthers(ctx, caller, q, peerTokens)
	s.Messages = slices.Concat(s.Messages, peerTokens.Warning(svc.Now().Time(), svc.Name, s), svc.NoTakeover(svc.Now().Time()))
	return svc.submit(ctx, caller, q, d, stored, key, origin, tokens, peerTokens)
}

func nameOf(request *ivoa.ExecutionRequest) string {
	if request.Executable == nil {
		return ""
	}
	return request.Executable.Base().Name()
}

// trial returns the request of one run of an array, without the data that don't exist yet.
func (svc *Service) trial(ctx context.Context, caller identity.Caller, request *ivoa.ExecutionRequest, d draft) (*ivoa.ExecutionRequest, error) {
	first, a, index := ivoa.Clone(request), d.session.Array, ""
	if indices, err := ivoa.ParseOwnIndices(a.Indices); err == nil {
		index = strconv.Itoa(indices.At(d.position))
	}
	if timing := Wanted(first); a.Unlisted { // any name will do: that file is dropped
		index, timing.Indices, timing.Each.Items, timing.FilesPerRun = "1", "1", []string{d.session.ID.String()}, 0
	}
	common := commonData(first)
	if err := RunOf(first, d.session.ID, index); err != nil {
		return nil, err
	}
	if d.firstFails != "" {
		store.Tell(d.session, svc.Now(), ivoa.LevelWarn, "run {index} will fail again: {reason}", "index", index, "reason", d.firstFails)
	}
	if d.firstFails != "" || d.lacksOwnData {
		for _, data := range slices.Clone(first.Data) {
			if !slices.Contains(common, data) {
				asked.DropData(first, data)
			}
		}
	}
	if a.Unlisted {
		if own, err := dataOf(first, Wanted(request).Each); err == nil {
			asked.DropData(first, own)
		}
	}
	for _, array := range a.AfterEach {
		d.unfinished = append(d.unfinished, identity.JobID{Session: array}, identity.JobID{Session: array, Run: index})
	}
	svc.dropUnwritten(ctx, caller, first, d.unfinished)
	return first, svc.Resolve(ctx, caller, first, a.AfterAny...)
}

// commonData returns the data that are the same for all runs of an array.
func commonData(request *ivoa.ExecutionRequest) []ivoa.DataResource {
	timing := Wanted(request)
	return slices.DeleteFunc(slices.Clone(request.Data), func(d ivoa.DataResource) bool {
		isListed := func(in *ivoa.ArrayInput) bool { return in.Data == d.Base().Name() }
		return varies(d, timing) || slices.ContainsFunc(timing.AllInputs(), isListed)
	})
}

// submit makes offers for the first run, and stores the array in the decision that makes them.
func (svc *Service) submit(ctx context.Context, caller identity.Caller, q *offers.Inquiry, d draft, stored packed, key string, origin, tokens []byte, peerTokens site.PeerTokens) (*ivoa.Session, error) {
	s := d.session
	var refusal error
	var uncovered []ivoa.Message // only the answer has it, since the budget changes
	tried, _, err := svc.offers.Answer(ctx, caller, q, func(tx *engine.Tx, tried *store.OfferSet, sessions []*store.Session) {
		reaches := canReach(s, q, sessions, tried)
		switch {
		case !tried.Yes() && (!d.mayWait(q, tried.Verdict) || isAlone(s) && !reaches):
			refusal = errNoOffer
			return
		case isAlone(s) && !reaches:
			refusal = errCannotHold(q.Here)
			return
		}
		fill(tx, s, q)
		noteRefreshTokens(tx, s, q, peerTokens)
		if svc.mayDefer(s.Array) && reaches {
			svc.deferJob(tx, s, q, tried, q.CostsOfBest(tried, sessions))
		} else {
			s.Costs = costsOfAll(s, q.CostsOfBest(tried, sessions))
			if q.BestWaits { // an array starts with its first run
				s.Plan = s.Plan.StartingAt(q.BestStart)
			}
			uncovered = svc.billing.Uncovered(tx, q.Funds, s)
		}
		s.OfferSet, s.AcceptKey = svc.Mint.New(s.Created), key
		stored.save(tx, s)
		tx.Add(s)
		peerTokens.Save(tx)
		if tokens != nil {
			tx.Store(func(disk *store.Tx) error { return disk.PutCredentials(s.ID, tokens) })
		}
		if s.Custody.Kept {
			svc.Keep(tx, s, origin)
		}
		svc.sessions.Remember(tx, caller, key, s.ID)
		tx.Record(svc.audit.Allowed(audit.Event{Caller: caller, Action: audit.ActionDirect, Object: audit.Object("session", s.ID), Rule: audit.RuleOwner}))
	})
	if err == nil && refusal == errNoOffer {
		svc.Counts.Asked(false)
		return nil, sessions.SaysNo(tried, q.Request)
	}
	if err := cmp.Or(err, refusal); err != nil {
		return nil, err
	}
	svc.Counts.Asked(true)
	request, err := site.DecodeRequest(&store.OfferSet{ID: s.OfferSet, Request: stored.request})
	if err != nil {
		return nil, err
	}
	view := documents.ViewSession(s, request)
	view.AddMessages(uncovered...)
	return view, nil
}

var errNoOffer = errors.New("there is no offer")

// mayWait reports whether a draft is accepted although no site would start it now. A step waits for whatever can pass. A job
// that waits for others, or is held, isn't refused for what other jobs take today.
func (d draft) mayWait(q *offers.Inquiry, v verdict.Verdict) bool {
	s := d.session
	if !s.Part.During.IsZero() {
		return v.Passes()
	}
	startsLater := len(d.unfinished)+len(s.Array.AfterEach) > 0 || s.Held
	return startsLater && v.MayAwaitSite() && len(q.Objections) == 0
}

// fill accepts a draft, and says whose it is and what one run takes.
func fill(tx *engine.Tx, s *store.Session, q *offers.Inquiry) {
	now, d := tx.Now(), q.Demand
	s.Owners, s.Groups, s.Kind, s.Created, s.Modified = q.Owners, q.Groups, q.Kind, now, now
	s.Terms.MaxCost = q.MaxCost
	s.Staging = slices.Concat(q.Staging, s.Staging) // so that files which the user has sent are kept until the last run
	s.Plan = store.Plan{
		Resources: d.Min, Start: now, Latest: now, End: now.Add(d.Total()),
		Preparing: d.Preparing, Duration: d.Duration, Releasing: d.Releasing,
	}
	s.Messages = append(s.Messages, q.MountWarnings()...)
	store.Note(s, store.Step{At: now, Phase: ivoa.SessionAccepted})
	store.Fire(s, store.EventAdmit, now)
	if s.Held {
		store.Tell(s, now, ivoa.LevelInfo, "held by {user} at submission", "user", s.Array.For.User)
	}
}

// costsOfAll returns what the runs of an array cost together.
func costsOfAll(s *store.Session, each []store.Amount) (all []store.Amount) {
	for _, c := range each {
		c.Value *= float64(s.Array.Total)
		all = append(all, c)
	}
	return all
}

// draft is an array that hasn't been accepted yet.
type draft struct {
	session    *store.Session
	unfinished []identity.JobID // of the sessions that it waits for
	datasets   []*ivoa.Found    // over whose files it runs
	firstFails string           // why its first run can't start; "": it can
	// position is that of the run which stands for the others in an estimate. lacksOwnData leaves out that run's own data.
	position     int
	lacksOwnData bool
}

// newArray reads what the timing of a request asks for. It writes the files that it finds into the timing.
func (svc *Service) newArray(ctx context.Context, caller identity.Caller, request *ivoa.ExecutionRequest, how offers.Asking) (d draft, err error) {
	now, timing := svc.Now(), Wanted(request)
	a := &store.Array{Deferred: store.Deferred{For: store.SubjectOf(caller), ByOperator: caller.Has(identity.RoleOperator)}, Total: 1}
	d.session = &store.Session{
		ID: svc.Mint.New(now), Span: caller.Span, Array: a,
		Carried: store.Carried{
			Created: now, Asked: caller.Trace, Accepted: caller.Trace, Options: how.Options, RerunOf: request.RerunOf,
			Part: store.Part{Of: caller.Run.Session, During: caller.Run.Attempt},
		},
	}
	if a.MaxFailures = int(timing.MaxFailures); a.MaxFailures < 0 {
		return d, wrong("maxFailures", errors.New("it must be a number of runs, or 0 for no limit"))
	}
	if err := svc.takeHold(timing, d.session); err != nil {
		return d, err
	}
	if err := svc.readItemList(caller, timing); err != nil {
		return d, err
	}
	if err := cmp.Or(readValues(timing), readSources(request)); err != nil {
		return d, err
	}
	if timing.ByValue {
		if err := svc.Require(feature.ArrayValues, "--values"); err != nil {
			return d, err
		}
	}
	if len(timing.Columns) > 0 {
		if err := cmp.Or(svc.Require(feature.Tables, "--table"), checkPlaceholders(request)); err != nil {
			return d, err
		}
	}
	if err := svc.readFollowed(ctx, caller, request, a); err != nil {
		return d, err
	}
	if err := readGroups(request); err != nil {
		return d, err
	}
	if timing.FilesPerRun > 0 {
		if err := svc.Require(feature.FileGroups, "--files-per-run"); err != nil {
			return d, err
		}
	}
	if timing.NeedsPipelineKind() {
		if err := svc.Require(feature.ArrayRules, "--max-failures, --after-each, or this form of --each (**, a list, several places or an array's results)"); err != nil {
			return d, err
		}
	}
	if d.unfinished, err = svc.readAfter(ctx, caller, request, a); err != nil {
		return d, err
	}
	if refs, _ := referencesIn(request); len(refs)+len(timing.AllInputs()) > 0 || timing.Kind == ivoa.KindRunsTiming {
		if err := svc.Require(feature.RunInputs, "using per-run inputs, --after-any or rerun --failed"); err != nil { // a former program would ignore them
			return d, err
		}
	}
	l := &listing{svc: svc, caller: caller, request: request}
	a.Unlisted = unlisted(timing) && !timing.Inherited && !onlyUploads(timing) && len(d.unfinished) > 0
	if err := l.leaveOutGiven(ctx, a); err != nil {
		return d, err
	}
	if !a.Unlisted {
		err = l.findRuns(ctx, a.AfterEach)
		a.Unlisted = errors.Is(err, errUnlisted)
	}
	if a.Unlisted {
		return d, cmp.Or(listLater(timing, d.session), svc.mayHaveMore(caller))
	}
	d.datasets = l.datasets
	l.warnOfEqualNames()
	l.tell(d.session)
	if err == nil && timing.Indices == "" && (len(a.After) == 0 && !isAlone(d.session) || len(timing.Inputs) > 0 || timing.Retries != "") {
		err = wrong("indices", errors.New("specify the indices of the runs, or the jobs to wait for"))
	}
	if err == nil && timing.Indices != "" {
		err = svc.readRuns(ctx, caller, request, d.session)
	}
	return d, cmp.Or(err, svc.mayHaveMore(caller))
}

// listLater prepares an array whose runs are known only when other jobs have ended.
func listLater(timing *ivoa.ArrayTiming, s *store.Session) error {
	if timing.Each == nil {
		timing.Each, timing.Inherited = new(ivoa.ArrayInput), true
	}
	if !unlisted(timing) || len(timing.Inputs) > 0 || timing.Retries != "" {
		return wrong("each", errors.New("files that are listed after other jobs have ended can't be combined with inputs or retries"))
	}
	s.Staging = uploadsOfSources(timing)
	return nil
}

// readRuns notes which runs an array has to make, and the uploads that they need.
func (svc *Service) readRuns(ctx context.Context, caller identity.Caller, request *ivoa.ExecutionRequest, s *store.Session) error {
	timing := Wanted(request)
	indices, err := ivoa.ParseIndices(timing.Indices)
	if err != nil {
		return wrong("indices", err)
	}
	if err := cmp.Or(svc.checkSize(s, indices), checkInputs(request, indices)); err != nil {
		return err
	}
	s.Array.Indices, s.Array.Total = timing.Indices, indices.Count
	if timing.Retries != "" {
		if err := svc.keepCompleted(ctx, caller, request, indices, s.Array); err != nil {
			return err
		}
	}
	s.Staging, err = svc.uploadsOf(caller, timing, s.Array)
	return err
}

// mayHaveMore bounds how many arrays and deferred jobs a user has.
func (svc *Service) mayHaveMore(caller identity.Caller) (err error) {
	svc.Engine.Decide(func(tx *engine.Tx) {
		n := 0
		for _, s := range tx.Resident() {
			if store.DeferredOf(s) != nil && string(s.Owners.User.ID) == caller.User {
				n++
			}
		}
		if n >= mostArrays {
			err = problem.New(problem.CodeConflict, "you have %d unfinished arrays or jobs that wait for others, which is this site's limit for one user", n)
		}
	})
	return err
}

// checkSize refuses an array that is too large before an upgrade is finalised, and warns one that is too wide.
func (svc *Service) checkSize(s *store.Session, indices ivoa.Indices) error {
	if indices.Count > formerMaxRuns {
		return svc.Require(feature.LargeArrays, "an array of this size")
	}
	if !svc.Enabled(feature.PendingRuns) && min(indices.Count, cmp.Or(indices.AtOnce, indices.Count)) > FormerMaxActive {
		store.Tell(s, svc.Now(), ivoa.LevelWarn, "at most {runs} runs start at a time until an operator finalises the federation's upgrade", "runs", strconv.Itoa(FormerMaxActive))
	}
	return nil
}
