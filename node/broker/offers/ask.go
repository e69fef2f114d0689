package offers

import (
	"bytes"
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"starling/accounting"
	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/api/submit"
	"starling/federation/fanout"
	"starling/federation/identity"
	"starling/federation/text"
	"starling/federation/tracing"
	"starling/node/audit"
	"starling/node/billing"
	"starling/node/broker/booking"
	"starling/node/broker/dispatch"
	"starling/node/broker/documents"
	"starling/node/broker/request"
	"starling/node/engine"
	"starling/node/policy"
	"starling/node/problem"
	"starling/node/site"
	"starling/node/store"
	"starling/node/workflow"
	"starling/scheduling"
	"starling/scheduling/placement"
)

// Asking is the options of a request, and the circumstances in which it is made. Only the options stay with the job.
type Asking struct {
	submit.Options
	// For is the offer set that another node puts together, and asks for.
	For identity.UUID
	// AtOnce says that the best offer is accepted as soon as it is made: it needs no share of
	// what may be held.
	AtOnce bool
	// InheritedSites says that Sites come from an earlier request, so some may have left the federation since.
	InheritedSites bool
	// MayBeUrgent says that the right to be urgent was checked for the array or workflow that the request is part of.
	MayBeUrgent bool
	// Auto says that the peer who asks will accept the best offer for its user, so the session may move later.
	Auto bool
	// Moving says that the request is for a session that waits elsewhere. It gets no room that the user's other offers hold.
	Moving bool
	// ArrayWorks says that the request is for a run of an array that has others which haven't failed.
	ArrayWorks bool
	// Forwarded says that a broker passes the request on, so no further broker is asked.
	Forwarded bool
	// Grants are those of the peer that asks, or of the job or array for which the request is made again.
	Grants fanout.Grants
	// Trial says that the request only tests whether an array, or a job that waits for others, could run.
	Trial bool
	// Heard, if not nil, is told what other sites say as each of them has, before the answer is
	// put together; by several goroutines at once.
	Heard func(SiteAnswer)
}

// SiteAnswer is what another site says to a question.
type SiteAnswer struct {
	Site   identity.NodeName
	Offers []*ivoa.Session // with paths for URLs; not to be changed
	Why    *ivoa.Message   // there are none; nil: there are
}

// Inquiry is a request while it is being answered.
type Inquiry struct {
	svc *Service
	request.Parsed
	encoded   []byte // the request as JSON, to be stored
	trace     identity.Trace
	Owners    accounting.Owners
	Funds     billing.Funds    // what limits there are for the owners
	Groups    []string         // of the caller's, by which quotas count
	openEnd   *store.Subject   // on whose behalf the node gives more time; nil: it doesn't
	retryFor  *store.Subject   // likewise, another attempt with more
	decision  *policy.Decision // the site's; nil where there are objections already
	tokenEnds time.Time        // when the user's token ends, where data want another in exchange
	// Lent says that results can't be sent without a token of the user's.
	Lent  bool
	lacks error // why the user can't lend a token with which programs are run as hers

	submit.Options

	atOnce bool
	moving bool

	arrayWorks bool
	custody    store.Custody
	origin     []byte
	set        identity.UUID // of the answer
	policy     placement.Policy
	Asked      store.For        // by whom, where another node asks
	plain      []byte           // the request as JSON, as it came; nil: no other node is asked
	keeper     identity.Tag     // of the node with the storage that is to be used again; zero: none
	heard      func(SiteAnswer) // is told of others' answers; nil: nobody is
	Others     others           // what other nodes say

	notifications request.NotifyPlan
	storeAccess   store.StoreAccess
	needs         store.Needs

	forBrokers []byte // as plain, for brokers of other makes; nil: none is asked
	brokers    []brokerAnswer

	outlooks map[identity.UUID]scheduling.Outlook // of batch systems, by their executors
}

// Inquire reads a request on behalf of a caller.
func (svc *Service) Inquire(ctx context.Context, caller identity.Caller, req *ivoa.ExecutionRequest, notices []ivoa.Notice, how Asking) (*Inquiry, error) {
	ctx, span := tracing.Start(ctx, "read request")
	defer span.End()
	if err := svc.mayAsk(caller); err != nil {
		return nil, err
	}
	if err := dispatch.Recordable(audit.Owners(caller), ""); err != nil {
		return nil, problem.New(problem.CodeForbidden, "the names in your token can't be recorded, and nothing could be charged: %v", err)
	}
	placed, asked, err := svc.asking(caller, how)
	if err != nil {
		return nil, err
	}
	if how.Shared && caller.Proposal == "" {
		return nil, &problem.Problem{Code: problem.CodeInvalid, Field: submit.ShareHeader,
			Detail: "a job is shared with the proposal that pays for it, and none pays for this one: add --proposal NAME (`starling whoami` lists yours)"}
	}
	if how.InheritedSites || how.Moving { // what was accepted goes on, even if a release without this check accepted it
		how.Sites = svc.remainingSites(caller, how.Sites)
	} else if err := submit.Require(how.Options, svc.Require); err != nil {
		return nil, err
	}
	if err := svc.CheckSites(caller, how.Sites); err != nil {
		return nil, err
	}
	if err := svc.Engine.Writable(); err != nil {
		return nil, err
	}
	notices = append(notices, svc.Install(ctx, caller, req)...)
	workflow.PlaceData(req, svc.mayRunImage)
	stores := svc.lookUp(ctx, caller, req, how.Grants)
	onlyHere := svc.lacksGrants(stores, how)
	if onlyHere && !svc.canGetGrantsLater(caller, req, how) {
		stores.requireGrants()
	}
	missing := svc.applyToInputs(caller, req, stores)
	if steps := workflow.StepData(req); len(steps.Data) > 0 && !how.Moving {
		missing = append(missing, svc.applyToInputs(caller, steps, svc.lookUp(ctx, caller, steps, nil))...)
	}
	unknown, untold, err := svc.locate(ctx, caller, req)
	if err != nil && len(missing) == 0 {
		return nil, err
	}
	if missing = append(missing, unknown...); len(missing) == 0 {
		missing = request.ApplyPins(req, svc.Now().Time())
	}
	var plain []byte
	keeper := svc.keeperOf(req)
	keeps := svc.KeepsSessions()
	if svc.AsksOthers(caller) || svc.asksBrokers(caller, how) || keeps {
		if plain, err = ivoa.Encode(ivoa.JSON, req); err != nil { // before what follows reads it, and changes it
			return nil, err
		}
	}
	known := svc.Known(ctx, caller, req)
	known.Directories.Mounts = stores.mounts()
	parsed, err := request.Parse(req, notices, svc.Now().Time(), svc.Offers, known)
	if err != nil {
		return nil, err
	}
	q := &Inquiry{
		svc:    svc,
		Parsed: *parsed, atOnce: how.AtOnce, set: svc.Mint.New(svc.Now()), policy: placed, Asked: asked, plain: plain, keeper: keeper, heard: how.Heard, trace: caller.Trace,
		Options: how.Options, arrayWorks: how.ArrayWorks,
	}
	q.keepAccess(caller, stores)
	q.needs = stores.needsOf(req)
	if svc.asksBrokers(caller, how) {
		q.forBrokers = plain
	}
	if q.moving = how.Moving; keeps {
		q.prepareCustody(caller, plain, how)
	}
	if q.custody.Auto = how.AtOnce || how.Auto; !svc.AsksOthers(caller) || onlyHere {
		q.plain = nil
	}
	if !caller.Run.IsZero() {
		q.Part.Of, q.Part.During = caller.Run.Session, caller.Run.Attempt
	}
	q.planNotifications(caller)
	q.needTokens(caller)
	q.needSent(ctx, caller)
	q.needPlaces(ctx, caller, stores)
	q.Remarks = append(q.Remarks, untold...)
	if len(missing) > 0 {
		q.Hopeless, q.Objections = true, append(q.Objections, missing...)
	}
	if err := svc.Record.Err(); err != nil { // what ran here couldn't be recorded
		q.Objections = append(q.Objections, ivoa.NewMessage(svc.Now().Time(), ivoa.LevelError, ivoa.MessageResourceLimit,
			"{site} takes no new work: it can't write the record of history and accounts. Its operators have been alerted", "site", string(svc.Name), temporaryValue, "true"))
	}
	if svc.DiskNearlyFull() != nil {
		q.Objections = append(q.Objections, ivoa.NewMessage(svc.Now().Time(), ivoa.LevelError, ivoa.MessageResourceLimit,
			"{site} takes no new jobs: its disk is nearly full. Use another site, or try again later", "site", string(svc.Name), temporaryValue, "true"))
	}
	if why := PriorityObjection(svc.Name, svc.Scheduling().Urgent, caller, q.Priority, svc.Now().Time()); why != nil && !how.MayBeUrgent {
		q.Objections = append(q.Objections, *why)
	}
	if q.Demand.Machines > 1 && q.Priority != scheduling.Normal {
		q.Hopeless, q.Objections = true, append(q.Objections, ivoa.NewMessage(svc.Now().Time(), ivoa.LevelError, ivoa.MessageNotSupported,
			"a job on several machines neither preempts nor is preempted: leave out the priority {priority}", "priority", q.Priority.String()))
	}
	q.judge(caller)
	q.openEnd = openEnd(caller, parsed)
	if how.RetryWithMore > 0 {
		q.retryFor = new(store.SubjectOf(caller))
	}
	q.Owners = svc.audit.Lineage(ctx, audit.Owners(caller))
	if q.Funds, err = svc.billing.FundsOf(ctx, q.Owners); err != nil {
		return nil, err
	}
	encoded, err := ivoa.Encode(ivoa.JSON, req)
	q.encoded = bytes.Clone(encoded) // it is kept while offers are open: without the room for an answer
	return q, err
}

// asking reads how a question is to be answered.
func (svc *Service) asking(caller identity.Caller, how Asking) (placement.Policy, store.For, error) {
	policy, err := placement.ByName(cmp.Or(how.Placement, svc.Placement.Policy))
	if err != nil {
		return nil, store.For{}, &problem.Problem{Code: problem.CodeInvalid, Field: submit.PlacementHeader, Detail: err.Error()}
	}
	if how.For.IsZero() {
		return policy, store.For{}, nil
	}
	if len(caller.Via) == 0 || how.For.Owner() != caller.Via[len(caller.Via)-1].Tag() {
		return nil, store.For{}, &problem.Problem{Code: problem.CodeInvalid, Field: "Starling-Offer-Set", Detail: "only a node asks for an offer set, and for one of its own"}
	}
	return policy, store.For{Node: caller.Via[len(caller.Via)-1], Set: how.For}, nil
}

// Answer decides on offers, and holds them. A NO for want of funds is given only on the
// strength of a record that has all that was decided before, where that can be had. Then,
// if not nil, is done in the same decision; its error isn't the answer's.
func (svc *Service) Answer(ctx context.Context, caller identity.Caller, q *Inquiry, then func(*engine.Tx, *store.OfferSet, []*store.Session)) (set *store.OfferSet, sessions []*store.Session, err error) {
	ctx, span := tracing.Start(ctx, "make offers")
	defer func() { span.Count(tracing.Offers, len(sessions)); span.End() }()
	defer func() { q.releaseBrokerOffers(sessions) }()
	q.askBatchSystems(ctx)
	for fresh := false; ; fresh = true {
		short, stale := false, false
		var pending error
		err = svc.Engine.Do(ctx, func(tx *engine.Tx) error {
			if set, sessions, short = svc.propose(tx, caller, q); short && !set.Yes() && !fresh {
				stale = true // decide again once the record has caught up
				return nil   // not an error: propose may have withdrawn the user's oldest offers
			}
			if !set.Yes() {
				if pending = q.pendingElsewhere(); pending != nil {
					return nil
				}
			}
			tx.Store(func(disk *store.Tx) error { return disk.PutOfferSet(set) })
			svc.Notify(tx, Traced(caller, q.Others.unwanted(set))...)
			if then != nil {
				then(tx, set, sessions)
			}
			return nil
		})
		if err = cmp.Or(err, pending); err != nil || !stale {
			return set, sessions, err
		}
		_ = svc.billing.CatchUp(ctx, site.RecordPatience)
		if q.Funds, err = svc.billing.FundsOf(ctx, q.Owners); err != nil {
			return nil, nil, err
		}
	}
}

// propose decides on offers, beside those of other nodes, and holds its own. The sessions of a NO are none; short says that some were left out since
// nobody could pay for them.
func (svc *Service) propose(tx *engine.Tx, caller identity.Caller, q *Inquiry) (set *store.OfferSet, sessions []*store.Session, short bool) {
	now := tx.Now()
	set = &store.OfferSet{
		ID: q.set, User: caller.User, Created: now, Request: q.encoded, For: q.Asked, Automatic: q.automatic(),
		Expires: now.Add(scheduling.SpanOf(svc.Offers.HoldTime)), Messages: slices.Clone(q.Remarks),
	}
	own := svc.prospects(tx, caller, q, set)
	q.brokerProspects(tx, caller, set, &own)
	sessions = q.choose(tx, set, own)
	level := ivoa.LevelError
	if set.Yes() { // then it is only worth knowing
		level = ivoa.LevelInfo
	}
	for _, why := range own.reasons {
		why.Level = level
		set.Messages = append(set.Messages, why)
	}
	set.Messages = append(set.Messages, q.messagesOfOthers(set, level)...)
	set.Messages = append(set.Messages, q.messagesOfBrokers(set, own, sessions, level)...)
	q.putWantedFirst(set)
	if len(sessions) == 0 {
		if len(set.Elsewhere) == 0 {
			set.Expires = 0
		}
		return set, nil, own.short
	}
	set.Origin = q.origin
	svc.booking.OpenSet(tx, set)
	return set, sessions, own.short
}

// automatic reports whether the request is one of many that a node makes and accepts for a user.
func (q *Inquiry) automatic() bool { return q.moving || q.custody.Auto && !q.Part.Of.IsZero() }

// holdShare is how much of a pool all offers together may hold.
func (q *Inquiry) holdShare() float64 {
	if q.atOnce || q.automatic() {
		return 0
	}
	return q.svc.Offers.HoldShare
}

// candidates are the pools that could run a question's executable, and of each the executor
// that would.
func (svc *Service) candidates(tx *engine.Tx, caller identity.Caller, q *Inquiry) (candidates []scheduling.Candidate, pools []*booking.Pool, able []*booking.Executor) {
	now := tx.Now()
	taken := svc.taken(tx, q)
	all, terms := svc.booking.PoolsInOrder(tx), q.terms()
	candidates = make([]scheduling.Candidate, 0, len(all))
	for _, p := range all {
		e := p.Able(&q.Parsed, now)
		if e == nil || e.Registration.Simulated && taken || q.neverKept(tx, e) {
			continue
		}
		candidates = append(candidates, scheduling.Candidate{
			Timeline: p.Timeline, Terms: executorTerms{terms, e}, Shared: p.Shared(), MaxDuration: p.MaxDuration, Outlook: q.outlooks[e.ID],
		})
		pools, able = append(pools, p), append(able, e)
	}
	return candidates, pools, able
}

// taken reports whether an executor of any pool really runs what a question asks for. Then
// nobody simulates it.
func (svc *Service) taken(tx *engine.Tx, q *Inquiry) bool {
	now := tx.Now()
	for _, e := range svc.booking.Executors(tx) {
		if e.Alive(now) && !e.Registration.Simulated && e.RunsLike(&q.Parsed) {
			return true
		}
	}
	return false
}

// unable says why no pool of this node could run a question's executable.
func (q *Inquiry) unable(tx *engine.Tx) ivoa.Message {
	now := tx.Now()
	if why := q.whyNeverKept(tx); why != nil {
		return why[0]
	}
	if q.Executor != (identity.UUID{}) {
		return ivoa.NewMessage(now.Time(), ivoa.LevelError, ivoa.MessageNotSupported,
			"{site}: the executor with the storage that you want to reuse can't run this job, or is offline", "site", string(q.svc.Name))
	}
	var kinds []string
	var nearest *booking.Executor // that runs the kind, and lacks least
	taken := q.svc.taken(tx, q)
	for _, id := range slices.SortedFunc(maps.Keys(q.svc.booking.Executors(tx)), store.CompareUUIDs) {
		e := q.svc.booking.Executors(tx)[id]
		if !e.Alive(now) {
			continue
		}
		if e.Runs(q.Kind) && (!taken || !e.Registration.Simulated) && (nearest == nil || e.Lacks(q.DataKinds) < nearest.Lacks(q.DataKinds)) {
			nearest = e
		}
		for _, k := range e.Registration.Kinds {
			if !request.IsData(k) {
				kinds = request.AddOnce(kinds, ivoa.ShortKind(k))
			}
		}
	}
	if nearest != nil {
		return q.unstageable(tx, nearest)
	}
	program := ivoa.ShortKind(q.Kind)
	text.SortByNearness(kinds, program)
	if q.Kind == ivoa.KindDockerContainer {
		program = "containers" // what people ask for who name an image
	}
	known := strings.Join(kinds, ", ")
	if known == "" {
		known = "nothing at present"
	}
	return ivoa.NewMessage(now.Time(), ivoa.LevelError, ivoa.MessageNotSupported,
		"{site} has no executor that runs {program}; its executors run: {kinds}", "site", string(q.svc.Name), "program", program, "kind", q.Kind, "kinds", known)
}

// unstageable says which data an executor that runs the kind can't stage.
func (q *Inquiry) unstageable(tx *engine.Tx, e *booking.Executor) ivoa.Message {
	if why := cmp.Or(q.unlent(e), q.unlocated()); why != nil {
		return *why
	}
	for _, kind := range q.DataKinds {
		if why := q.unrunnable(e, kind); why != nil {
			return *why
		}
		if name, wanted, is := store.NeededAttribute(kind); is && !e.Stages(kind) {
			return q.withoutAttribute(tx, name, wanted)
		}
		if kind == despatch.KindKeptStorage && !slices.Contains(e.Registration.Kinds, kind) {
			return ivoa.NewMessage(q.svc.Now().Time(), ivoa.LevelError, ivoa.MessageNotSupported,
				"{site} has no executor that runs {program} and keeps storage after the job's end", "site", string(q.svc.Name), "program", ivoa.ShortKind(q.Kind), "kind", q.Kind)
		}
		if kind == despatch.KindDataToken && !slices.Contains(e.Registration.Kinds, kind) {
			return ivoa.NewMessage(q.svc.Now().Time(), ivoa.LevelError, ivoa.MessageNotSupported,
				"{site} has no executor that runs {program} and fetches data that need a token", "site", string(q.svc.Name), "program", ivoa.ShortKind(q.Kind), "kind", q.Kind)
		}
		if strings.HasPrefix(kind, despatch.KindChecksums) && !e.Stages(kind) {
			return ivoa.NewMessage(q.svc.Now().Time(), ivoa.LevelError, ivoa.MessageNotSupported,
				"{site} has no executor that runs {program} and compares checksums other than SHA-256", "site", string(q.svc.Name), "program", ivoa.ShortKind(q.Kind), "kind", q.Kind)
		}
		if name, scheme, located := strings.Cut(kind, request.LocatedAt); !e.Stages(kind) && located {
			return ivoa.NewMessage(q.svc.Now().Time(), ivoa.LevelError, ivoa.MessageNotSupported,
				"{site} can't fetch {data} by {schemes}", "site", string(q.svc.Name), "data", ivoa.ShortKind(name), "kind", name, "schemes", scheme)
		} else if !e.Stages(kind) {
			return ivoa.NewMessage(q.svc.Now().Time(), ivoa.LevelError, ivoa.MessageNotSupported,
				"{site} can't fetch the data ({data}): none of its catalogues says where they are", "site", string(q.svc.Name), "data", ivoa.ShortKind(name), "kind", name)
		}
	}
	return ivoa.NewMessage(q.svc.Now().Time(), ivoa.LevelError, ivoa.MessageNotSupported,
		"{site} can't fetch data from {schemes}; it supports {known}", "site", string(q.svc.Name),
		"schemes", strings.Join(q.Schemes, " "), "known", strings.Join(e.Registration.Schemes, " "))
}

// unrunnable says which program an executor can't run; nil: the need is no program's, or it can.
func (q *Inquiry) unrunnable(e *booking.Executor, need string) *ivoa.Message {
	if e.Stages(need) {
		return nil
	}
	no := func(template string, pairs ...string) *ivoa.Message {
		m := ivoa.NewMessage(q.svc.Now().Time(), ivoa.LevelError, ivoa.MessageNotSupported, "{site} "+template,
			append([]string{"site", string(q.svc.Name), "program", ivoa.ShortKind(q.Kind), "kind", q.Kind}, pairs...)...)
		return &m
	}
	locations, isImage := request.IsImage(need)
	files, isFile := request.NeededImageFiles(need)
	switch {
	case strings.HasPrefix(need, despatch.KindLive):
		return no("has no executor that runs {program} in a directory of its homes or stores (shared.directory): upload a local --workdir, or use another site")
	case strings.HasPrefix(need, request.EngineNeed("")):
		return no("has no executor with the engine {engine} that can run this at present", "engine", strings.TrimPrefix(need, request.EngineNeed("")))
	case need == request.ByDescriptor:
		return no("can give its containers only a whole home or store, and no directory in one. Name the home itself, or run a process")
	case need == despatch.KindSIF:
		return no("runs no SIF images: that takes Apptainer or Singularity. Name an image in a Docker registry instead")
	case isFile:
		return no("has no image {image}: its directories for images are {directories}. A relative path sends your own file along",
			"image", strings.Join(files, ", "), "directories", cmp.Or(strings.Join(e.Registration.ImageDirectories, ", "), "none"))
	case isImage && len(locations) > 0 && len(e.Registration.ListedImages) > 0:
		return no("runs only the images that its platform lists, and not {image}; the nearest are {images}",
			"image", strings.Join(locations, ", "), "images", strings.Join(nearestImages(e.Registration.ListedImages, locations[0]), ", "))
	case isImage && len(e.Registration.Images) > 0 && !request.HasDigest(locations):
		return no("doesn't run the image {image}; it runs {images}",
			"image", strings.Join(locations, ", "), "images", strings.Join(e.Registration.Images, ", "))
	case (isImage || need == ivoa.KindDockerContainer) && len(e.Registration.Images) > 0:
		return no("has no container engine, which is needed for an image with a digest, a platform, ports, labels, or no command")
	case isImage && len(locations) > 0:
		return no("can't run the image {image}: it runs no containers", "image", strings.Join(locations, ", "))
	case isImage || need == ivoa.KindDockerContainer:
		return no("runs no containers")
	case need == ivoa.KindProcess:
		return no("has no executor that runs {program} with a {step} as a step", "step", ivoa.ShortKind(need))
	case strings.HasPrefix(need, despatch.KindPorts):
		return no("has no executor that runs {program} and forwards ports")
	case request.IsGangKind(need):
		return no("can't run a {program} on several machines: {why}", "why", whyNoGang(e.Registration))
	case need == despatch.KindAlias:
		return no("can't give a {program} its directory under the absolute path that the script names: write relative paths")
	case need == despatch.KindChanges:
		return no("has no executor that can pass on a directory or copy a writable input: --fresh-workdir starts from your own files, and an input without :rw needs no copy")
	case need == despatch.KindTask:
		return no("has no executor that runs {program} and can redirect its output to files or rename its inputs")
	}
	return nil
}

// offer makes a session of a proposal.
func (q *Inquiry) offer(set *store.OfferSet, p scheduling.Proposal) *store.Session {
	s := &store.Session{
		ID: q.svc.Mint.New(set.Created), OfferSet: set.ID, Owners: q.Owners, Name: q.Name, Part: q.Part,
		Kind: q.Kind, Schemes: q.Schemes, Stages: q.LastStaged(), Staging: q.Staging, Actions: request.OwnActions(q.Request.Executable), Steps: request.Steps(q.Request.Executable),
		Groups: q.Groups, Asked: q.trace, Created: set.Created, Modified: set.Created, Expires: set.Expires,
		Costs: q.svc.amounts(p.Quote.Costs), Metrics: q.svc.amounts(p.Quote.Metrics),
		Plan: store.Plan{
			Resources: p.Resources,
			Machines:  q.Demand.Machines,
			Start:     p.Preparing.Start,
			End:       p.Slot.End,
			Latest:    p.Start.Latest.Add(-q.Demand.Preparing),
			Preparing: q.Demand.Preparing, Duration: q.Demand.Duration, Releasing: q.Demand.Releasing,
			Bytes: q.Bytes, Label: string(p.Label),
			Unreserved: p.Commitment != scheduling.Reservation, Queued: p.Commitment == scheduling.QueuePlace,
		},
		Options: q.Options, Interactive: q.interactive(), RerunOf: q.Request.RerunOf,
	}
	s.Summary = store.Summary(q.Request.Executable)
	s.Labels = request.Labels(q.Request.Executable)
	s.Expires = min(s.Expires, max(s.Plan.Latest, s.Plan.Start))
	window := q.window(p.Available.Start)
	s.Plan.Earliest, s.Plan.NotAfter = q.svc.booking.StartBounds(window, p.Preparing.Start, q.Demand.Preparing)
	if q.svc.Policy().JudgesTimes() && !s.Plan.Queued { // it may begin when it was judged for, and not before
		s.Plan.Earliest = max(s.Plan.Earliest, s.Plan.Start)
	}
	if q.Bringing > 0 {
		s.NotBefore = set.Created.Add(q.Bringing)
	}
	if q.Times.Kind != "" {
		s.Times = store.Times{Timing: q.Times, Window: window}
	}
	for range documents.Walk(&q.Request.Components) {
		s.Components = append(s.Components, q.svc.Mint.New(set.Created))
	}
	for _, w := range q.Storages {
		if w.Existing != nil {
			s.Components[w.Place] = w.Existing.ID
		}
	}
	s.Pinned, s.Results, s.Lent, s.OpenEnd = q.Executor, q.Results, q.Lent, q.openEnd
	s.StoreAccess, s.Needs, s.RetryFor, s.Room = q.storeAccess, q.needs, q.retryFor, q.resultRoom()
	s.SendsAlways = request.SendsAlways(q.Request.Executable)
	s.Storage = request.StoragesOf(&q.Parsed, s)
	pairs := pairsOf(p.Reason.Values, "site", string(q.svc.Name), "label", string(p.Label))
	s.Messages = []ivoa.Message{ivoa.NewMessage(set.Created.Time(), ivoa.LevelInfo, store.MessageOffer, "{site}: "+p.Reason.Template, pairs...)}
	if store.Repeats(s) {
		s.Messages = append(s.Messages, q.svc.booking.SeriesMessage(s))
	}
	s.Messages = append(s.Messages, q.svc.NoTakeover(set.Created.Time())...)
	q.notifications.Apply(s)
	store.Fire(s, store.EventOffer, set.Created)
	return s
}

// window is when the request lets work begin, about an instant.
func (q *Inquiry) window(at scheduling.Instant) scheduling.StartInterval {
	times := q.Times
	if times.Kind == "" {
		times = scheduling.Timing{Kind: scheduling.Flexible, Start: q.Demand.Start}
	}
	window, _ := times.Next(at, scheduling.Executed{})
	return window
}

func (svc *Service) amounts(list []scheduling.Amount) []store.Amount {
	var out []store.Amount
	for _, a := range list {
		out = append(out, store.Amount{Type: a.Type, Value: a.Value, Unit: billing.UnitOf(svc.Costs(), a.Type)})
	}
	return out
}
