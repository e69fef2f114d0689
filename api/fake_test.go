package api

import (
	"bytes"
	"context"
	"errors"
	"io"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"starling/accounting"
	"starling/api/crate"
	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/api/submit"
	"starling/api/wire"
	"starling/consensus"
	"starling/federation/digest"
	"starling/federation/identity"
	"starling/node/broker/admission"
	"starling/node/broker/booking"
	"starling/node/broker/explain"
	"starling/node/broker/offers"
	"starling/node/broker/sessions"
	"starling/node/controller/staging"
	"starling/node/data/blob"
	"starling/node/data/tree"
	"starling/node/engine"
	"starling/node/foreign"
	"starling/node/policy"
	"starling/node/problem"
	"starling/node/record"
	"starling/scheduling"
)

// fake is a broker that remembers what it was asked and answers from fields.
// It keeps to the contract: paths where URLs will be, *node.Problem for clients, and
// no look at what is not the caller's.
type fake struct {
	queueFilter sessions.QueueFilter

	mu       sync.Mutex
	order    any // the last of the ledger's
	asked    *ivoa.ExecutionRequest
	notices  []ivoa.Notice
	how      offers.Asking
	caller   identity.Caller
	key      string
	change   ivoa.Update
	filter   sessions.SessionFilter
	cursor   string
	limit    int
	after    uint64
	wait     time.Duration
	reg      despatch.Registration
	reported despatch.Updates
	holding  []string // of a poll
	unwanted []string // of those
	done     despatch.Completion
	piece    despatch.Piece
	fence    uint64
	sent     string
	copies   int // of the session in a list
	heard    []offers.SiteAnswer
	history  accounting.HistoryFilter
	owner    accounting.StatementFilter
	strong   bool
	audited  accounting.AuditFilter
	// permitted is what Permit was asked for.
	permitted []string

	holder  string // who owns all sessions; "": whoever asks
	err     error  // answered to everything, if set
	throw   any    // thrown by everything, if set
	no      bool   // requests are answered NO
	phase   ivoa.SessionPhase
	steps   []ivoa.TaskStep
	program ivoa.Executable // of all sessions; nil: that of the sample
	next    string
	missing []ivoa.Message // of sessions
	copy    record.Copy    // what is read of the record
	// attempts makes the pages of the history, if set.
	attempts   func(ctx context.Context, cursor accounting.Cursor, limit int) ([]accounting.HistoryEntry, accounting.Cursor, error)
	list       []engine.Event
	live       chan engine.Event // after list, until closed; nil: closes after list
	output     []byte
	open       bool // the output grows
	idle       bool // no despatch before the wait is over
	waiting    chan struct{}
	wrong      []string
	warned     []string
	target     sessions.Target // of every connector
	grant      string          // that opens it
	unfinished int
	closedFor  []identity.NodeName
	planned    []string // maintenance
}

var (
	sessionID = mustUUID("01938f5e-0000-8000-8000-0123456789ab")
	offersID  = mustUUID("01938f5e-0000-8000-8001-0123456789ab")
	attemptID = mustUUID("01938f5e-0000-8000-8002-0123456789ab")
	workerID  = mustUUID("01938f5e-0000-8000-8003-0123456789ab")
	noonUTC   = time.Date(2026, 11, 22, 12, 0, 0, 0, time.UTC)
)

func mustUUID(text string) identity.UUID {
	id, err := identity.ParseUUID(text)
	if err != nil {
		panic(err)
	}
	return id
}

// enter notes the caller and gives what every call begins with.
func (f *fake) enter(caller identity.Caller) error {
	f.caller = caller
	if f.throw != nil {
		panic(f.throw)
	}
	return f.err
}

func (f *fake) mine(caller identity.Caller, id identity.UUID) error {
	if err := f.enter(caller); err != nil {
		return err
	}
	if f.holder != "" && !caller.MayRead(f.holder) || id != sessionID && id != offersID {
		return &problem.Problem{Code: problem.CodeNotFound, Detail: "there is no job " + id.String()}
	}
	return nil
}

// sampleSession is a session with something in every part.
func sampleSession(phase ivoa.SessionPhase) *ivoa.Session {
	one, four := int64(1), int64(4)
	s := &ivoa.Session{Phase: phase}
	s.Kind = ivoa.KindScheduledSession
	s.Meta = &ivoa.Metadata{
		UUID: sessionID.String(), Name: "counts", URL: "/sessions/" + sessionID.String(), Description: "counts stars",
		Created: ivoa.At(noonUTC), Modified: ivoa.At(noonUTC),
		Messages: []ivoa.Message{ivoa.NewMessage(noonUTC, ivoa.LevelInfo, "urn:starling:message:site", "offered by {site}", "site", "kth")},
		Options:  []ivoa.Option{&ivoa.EnumValueOption{Target: ivoa.Target{Kind: ivoa.KindEnumValueOption, Path: "/phase"}, Values: []string{"CANCELLED"}}},
	}
	s.Costs = []ivoa.CostItem{ivoa.NewFloatCost(ivoa.CostMonetary, 1.5)}
	s.Metrics = []ivoa.MetricItem{ivoa.NewFloatMetric(ivoa.MetricIOThroughput, 2)}
	if phase == ivoa.SessionOffered {
		s.Expires = ivoa.At(noonUTC.Add(5 * time.Minute))
	}
	container := &ivoa.DockerContainer{
		Image:   &ivoa.DockerImage{Locations: []string{"ghcr.io/example/counts:1.4"}, Digest: "sha256:" + strings.Repeat("a", 64)},
		Command: []string{"--column", "flux"}, Environment: map[string]string{"TERM": "dumb"},
		Network: &ivoa.DockerNetwork{Ports: []ivoa.DockerPort{{Internal: &ivoa.DockerInternalPort{Port: ptr(int32(8080))}, Protocol: "HTTP"}}},
	}
	container.Kind = ivoa.KindDockerContainer
	container.Meta = &ivoa.Metadata{UUID: offersID.String(), Name: "program"}
	container.Phase = ivoa.LifecycleWaiting
	s.Executable = container
	mount := &ivoa.SimpleVolumeMount{Path: "/input", Mode: ivoa.ReadOnly, Resource: attemptID.String()}
	mount.Kind = ivoa.KindSimpleVolume
	compute := &ivoa.SimpleComputeResource{Cores: ivoa.Exactly(4), Memory: &ivoa.Range{Min: &one, Max: &four}}
	compute.Kind = ivoa.KindSimpleCompute
	compute.Volumes = []ivoa.VolumeMount{mount}
	schedule := &ivoa.Schedule{
		Preparing: &ivoa.StartDuration{Start: "2026-11-22T12:00:00.000Z", Duration: "PT10S"},
		Available: &ivoa.StartDuration{Start: "2026-11-22T12:00:10.000Z/PT0S", Duration: "PT30M"},
		Releasing: &ivoa.StartDuration{Start: "2026-11-22T12:30:10.000Z", Duration: "PT10S"},
	}
	compute.Schedule = schedule
	s.Compute = compute
	storage := &ivoa.SimpleStorageResource{Size: ivoa.Exactly(1)}
	storage.Kind = ivoa.KindSimpleStorage
	storage.Data = []string{attemptID.String()}
	s.Storage = []ivoa.StorageResource{storage}
	data := &ivoa.SimpleDataResource{Location: ivoa.ParseLocation("https://example.org/table.vot")}
	data.Kind = ivoa.KindSimpleData
	data.Meta = &ivoa.Metadata{UUID: attemptID.String(), Name: "table"}
	data.Storage = workerID.String()
	s.Data = []ivoa.DataResource{data}
	s.Connectors = []ivoa.Connector{
		{Kind: ivoa.KindDockerStdout, Status: ivoa.ConnectorAvailable, Protocol: "HTTP", Location: "/sessions/" + sessionID.String() + "/stdout"},
		{Kind: "urn:example:elsewhere", Status: ivoa.ConnectorPreparing, Protocol: "HTTPS", Location: "https://elsewhere.example/x"},
	}
	s.Schedule = schedule
	return s
}

func ptr[T any](value T) *T { return &value }

func (f *fake) Ask(_ context.Context, caller identity.Caller, req *ivoa.ExecutionRequest, notices []ivoa.Notice, how offers.Asking) (*ivoa.OfferSet, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.asked, f.notices, f.how = req, notices, how
	if err := f.enter(caller); err != nil {
		return nil, err
	}
	for _, a := range f.heard {
		how.Heard(a)
	}
	return f.offers(), nil
}

func (f *fake) offers() *ivoa.OfferSet {
	o := &ivoa.OfferSet{Result: ivoa.Yes, Offers: []*ivoa.Session{sampleSession(ivoa.SessionOffered)}}
	o.Kind = ivoa.KindOfferSet
	o.Meta = &ivoa.Metadata{UUID: offersID.String(), URL: "/offersets/" + offersID.String(), Created: ivoa.At(noonUTC)}
	if f.no {
		o.Result, o.Offers = ivoa.No, nil
		o.AddMessages(ivoa.NewMessage(noonUTC, ivoa.LevelError, ivoa.MessageResourceLimit, "{n} cores are more than there are", "n", "99"))
	}
	return o
}

func (f *fake) Whereabouts(_ context.Context, _ identity.Caller, names []string, _ []ivoa.DataResource) (all []wire.Whereabouts) {
	for _, name := range names {
		all = append(all, wire.Whereabouts{
			Name: name, Catalogue: "ska", Asked: ivoa.At(time.Date(2026, 12, 1, 0, 0, 0, 0, time.UTC)), Files: 1, Bytes: 5, Checksums: []ivoa.Checksum{{Type: "md5", Value: "0"}},
			Copies: []wire.Copies{{At: "JPSRC_STORM", Files: 1, Bytes: 5, Tape: true}}, Sites: []wire.Distance{{Node: "jodrell", Seconds: 1.5, Moved: 5}}, Problem: "it is slow",
		})
	}
	return all
}

func (f *fake) CheckPolicy(_ context.Context, caller identity.Caller, whom wire.PolicySubject, req *ivoa.ExecutionRequest, notices []ivoa.Notice, _ scheduling.Priority, at time.Time) (*wire.PolicyCheck, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.asked, f.notices = req, notices
	if err := f.enter(caller); err != nil {
		return nil, err
	}
	return &wire.PolicyCheck{
		Node: "jodrell", As: whom, Result: ivoa.No, Rule: "quota user *", Messages: []string{"too much"},
		Rules:  []wire.PolicyStep{{Rule: "small", Then: "cap", Result: "match"}, {Rule: "late", Then: "deny", Result: "not reached", Detail: "too late"}},
		Caps:   []wire.PolicyCap{{What: "cores", Most: 8, Rule: "small"}},
		Offer:  wire.PolicyOffer{Start: at, End: at.Add(time.Hour), Cores: 8, Memory: 16, Price: map[string]float64{"monetary": 2.5}},
		Quotas: []wire.PolicyQuota{{Quota: "quota user *", For: "user", Name: "alice", What: policy.LimitSessions, Used: 3, Asked: 1, Limit: 3}},
	}, nil
}

func (f *fake) Direct(_ context.Context, caller identity.Caller, req *ivoa.ExecutionRequest, notices []ivoa.Notice, key string, how offers.Asking) (*ivoa.Session, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.asked, f.notices, f.key, f.how = req, notices, key, how
	if err := f.enter(caller); err != nil {
		return nil, err
	}
	if f.no {
		return nil, &problem.Problem{Code: problem.CodeRefused, Detail: "no", Offers: f.offers()}
	}
	return sampleSession(ivoa.SessionAccepted), nil
}

func (f *fake) Submission(_ context.Context, caller identity.Caller, id identity.UUID) (*sessions.Submission, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	return &sessions.Submission{Request: []byte("{}"), Phase: ivoa.SessionFailed, Options: submit.Options{Sites: []identity.NodeName{"kth"}}}, f.mine(caller, id)
}

func (f *fake) Provenance(_ context.Context, caller identity.Caller, id identity.UUID) (crate.Lineage, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	return crate.Lineage{Jobs: []*crate.Job{{ID: id.String(), Ended: noonUTC}}}, f.mine(caller, id)
}

func (f *fake) LocalProvenance(ctx context.Context, caller identity.Caller, id identity.UUID, _ int) (crate.Lineage, error) {
	return f.Provenance(ctx, caller, id)
}

func (f *fake) Rerun(ctx context.Context, caller identity.Caller, _ identity.UUID, _ *sessions.Submission, _ admission.Again, key string) (*ivoa.Session, error) {
	return f.Direct(ctx, caller, nil, nil, key, offers.Asking{})
}

func (f *fake) OfferSet(_ context.Context, caller identity.Caller, id identity.UUID) (*ivoa.OfferSet, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if err := f.mine(caller, id); err != nil {
		return nil, err
	}
	return f.offers(), nil
}

func (f *fake) Usage(_ context.Context, caller identity.Caller, id identity.UUID) (*ivoa.SessionUsage, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if err := f.mine(caller, id); err != nil {
		return nil, err
	}
	return &ivoa.SessionUsage{
		Phase: ivoa.SessionRunning, Started: ivoa.At(noonUTC), Booked: ivoa.Booked{Cores: 2, MemoryBytes: 4 << 30, Machines: 1},
		Usage:   &ivoa.Usage{Seconds: 2, CPUSeconds: new(3.5), PeakMemoryBytes: new(int64(159 << 20))},
		Samples: []ivoa.UsageSample{{Seconds: 2, Cores: 1.75, MemoryBytes: 159 << 20}},
	}, nil
}

func (f *fake) Explanation(_ context.Context, caller identity.Caller, id identity.UUID) (*explain.Explanation, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if err := f.mine(caller, id); err != nil {
		return nil, err
	}
	return &explain.Explanation{
		Session: id.String(), Name: "n", Node: "kth", Phase: "RUNNING", Summary: "it waited 12s: why", WaitedSeconds: 12,
		Chapters: []explain.Chapter{{
			Phase: "WAITING", From: 1, Until: 2, Seconds: 12, Attempt: 1,
			Reasons: []ivoa.Message{ivoa.NewMessage(noonUTC, ivoa.LevelInfo, "k", "{a}", "a", "why")},
		}},
		Asked: someTrace, Accepted: someTrace, Unknown: []ivoa.Message{ivoa.NewMessage(noonUTC, ivoa.LevelInfo, "k", "much")},
	}, nil
}

func (f *fake) Session(_ context.Context, caller identity.Caller, id identity.UUID) (*ivoa.Session, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if err := f.mine(caller, id); err != nil {
		return nil, err
	}
	return f.session(), nil
}

// session is the one that there is.
func (f *fake) session() *ivoa.Session {
	s := sampleSession(f.phaseNow())
	if f.program != nil {
		s.Executable, s.Steps = f.program, f.steps
	}
	return s
}

func (f *fake) phaseNow() ivoa.SessionPhase {
	if f.phase == "" {
		return ivoa.SessionRunning
	}
	return f.phase
}

func (f *fake) Update(_ context.Context, caller identity.Caller, id identity.UUID, change ivoa.Update, key string) (*ivoa.Session, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.change, f.key = change, key
	if err := f.mine(caller, id); err != nil {
		return nil, err
	}
	if value, ok := change.(*ivoa.EnumValueUpdate); ok && value.Value == "ACCEPTED" {
		return sampleSession(ivoa.SessionAccepted), nil
	}
	return nil, &problem.Problem{Code: problem.CodeConflict, Detail: "a job that is RUNNING can't be REJECTED", Session: sampleSession(f.phaseNow())}
}

func (f *fake) DeleteResults(
	_ context.Context, caller identity.Caller, id identity.UUID, _ wire.DeleteResults,
) (wire.DeletedResults, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	return wire.DeletedResults{Jobs: 1, Bytes: 5}, f.mine(caller, id)
}

func (f *fake) SendResults(_ context.Context, caller identity.Caller, id identity.UUID) (*ivoa.Session, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if err := f.mine(caller, id); err != nil {
		return nil, err
	}
	return sampleSession(f.phaseNow()), nil
}

func (f *fake) Sessions(_ context.Context, caller identity.Caller, filter sessions.SessionFilter, cursor string, limit int) (sessions.SessionPage, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.filter, f.cursor, f.limit = filter, cursor, limit
	if err := f.enter(caller); err != nil {
		return sessions.SessionPage{}, err
	}
	return sessions.SessionPage{Sessions: slices.Repeat([]*ivoa.Session{f.session()}, max(1, f.copies)), Cursor: f.next, Messages: f.missing}, nil
}

func (f *fake) Events(ctx context.Context, caller identity.Caller, id identity.UUID, after uint64) (<-chan engine.Event, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.after = after
	if err := f.mine(caller, id); err != nil {
		return nil, err
	}
	out := make(chan engine.Event)
	list, live := slices.Clone(f.list), f.live
	go func() {
		defer close(out)
		send := func(e engine.Event) bool {
			if e.Seq != 0 && e.Seq <= after {
				return true
			}
			select {
			case out <- e:
				return true
			case <-ctx.Done():
				return false
			}
		}
		for _, e := range list {
			if !send(e) {
				return
			}
		}
		if live == nil {
			return
		}
		for {
			select {
			case e, ok := <-live:
				if !ok || !send(e) {
					return
				}
			case <-ctx.Done():
				return
			}
		}
	}()
	return out, nil
}

// reader is an opened output.
type reader struct{ *bytes.Reader }

func (reader) Close() error { return nil }

func (f *fake) sampleFile(name string) sessions.File {
	return sessions.File{
		File:     despatch.File{Name: name, Bytes: int64(len(f.output)), SHA256: sha256Of(f.output)},
		Modified: noonUTC, Open: f.open,
	}
}

func (f *fake) Results(context.Context, identity.Caller, identity.UUID, ...identity.UUID) (*sessions.Results, error) {
	return nil, errors.ErrUnsupported
}

func (f *fake) ListFiles(_ context.Context, caller identity.Caller, id identity.UUID, _ string, _ int, _ ...identity.UUID) (sessions.Listing, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	file := f.sampleFile("maps/m 1.fits")
	return sessions.Listing{Open: file.Open, Totals: tree.Totals{Files: 1, Bytes: file.Bytes}, Entries: []tree.Entry{
		{Path: "maps/last.fits", Kind: tree.Link, Target: "m 1.fits"},
		{Path: file.Name, Kind: tree.File, Size: file.Bytes, SHA256: file.SHA256, Modified: file.Modified},
	}}, f.mine(caller, id)
}

func (f *fake) OpenFile(_ context.Context, caller identity.Caller, id identity.UUID, name string, _ ...identity.UUID) (io.ReadSeekCloser, sessions.File, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if err := f.mine(caller, id); err != nil {
		return nil, sessions.File{}, err
	}
	if strings.HasPrefix(name, "none") {
		return nil, sessions.File{}, &problem.Problem{Code: problem.CodeNotFound, Detail: "no such file"}
	}
	return reader{bytes.NewReader(slices.Clone(f.output))}, f.sampleFile(name), nil
}

func (f *fake) OpenOutput(_ context.Context, caller identity.Caller, id identity.UUID, role string, _ ...identity.UUID) (io.ReadSeekCloser, sessions.File, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if err := f.mine(caller, id); err != nil {
		return nil, sessions.File{}, err
	}
	return reader{bytes.NewReader(slices.Clone(f.output))}, f.sampleFile(role), nil
}

func (f *fake) Register(_ context.Context, caller identity.Caller, r despatch.Registration) (despatch.Registered, bool, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	created := f.reg.Name != r.Name
	f.reg = r
	return despatch.Registered{UUID: workerID.String(), RenewSeconds: 30}, created, f.enter(caller)
}

func (f *fake) Executors(_ context.Context, caller identity.Caller) ([]wire.Executor, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	return []wire.Executor{{
		UUID: workerID.String(), Name: "lt-1", Kinds: []string{ivoa.KindDockerContainer}, Capacity: despatch.Capacity{Cores: 8, Memory: 32},
		Windows: []despatch.Window{{Start: noonUTC, End: noonUTC.Add(time.Hour)}}, Simulated: true, Alive: true, LastSeen: noonUTC, Running: 1,
		Closures: []wire.Closure{closure},
	}}, f.enter(caller)
}

func (f *fake) Estimates(_ context.Context, caller identity.Caller, _ identity.UUID, _ []despatch.Estimate, _ time.Duration) ([]despatch.Shape, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	return []despatch.Shape{{ID: "a", Resources: despatch.Capacity{Cores: 2}, WalltimeSeconds: 60}}, f.enter(caller)
}

func (f *fake) SignOff(_ context.Context, caller identity.Caller, id identity.UUID) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	if id != workerID {
		return &problem.Problem{Code: problem.CodeNotFound, Detail: "no such executor"}
	}
	return f.enter(caller)
}

func (f *fake) Hold(_ context.Context, caller identity.Caller, _ identity.UUID, holding []string) ([]string, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.holding = holding
	return f.unwanted, f.enter(caller)
}

func (f *fake) Despatch(ctx context.Context, caller identity.Caller, _ identity.UUID, wait time.Duration) (*despatch.Despatch, despatch.Reasons, error) {
	f.mu.Lock()
	f.wait = wait
	err, idle, waiting := f.enter(caller), f.idle, f.waiting
	f.mu.Unlock()
	if err != nil {
		return nil, nil, err
	}
	if waiting != nil {
		close(waiting)
		<-ctx.Done()
		return nil, nil, ctx.Err()
	}
	if idle {
		return nil, despatch.Reasons{despatch.ReasonNotYet: 3, despatch.ReasonTooLarge: 1}, nil
	}
	return &despatch.Despatch{
		HistoryRef: attemptID.String(), Fence: 7, Attempt: 1,
		Lease:           despatch.Lease{Seconds: 60, Expires: noonUTC},
		Session:         despatch.SessionRef{UUID: sessionID.String(), URL: "/sessions/" + sessionID.String()},
		Identification:  despatch.Identification{User: despatch.Name{ID: "alice"}, Proposal: despatch.Name{ID: "p1", Name: "Stars"}},
		Resources:       despatch.Capacity{Cores: 1},
		WalltimeSeconds: 60,
		Sequence: []despatch.Action{
			{ID: "stage-1", Kind: despatch.ActionStageData, Stage: &despatch.Stage{Data: attemptID.String(), Kind: ivoa.KindSimpleData, Location: "https://example.org/a", Path: "/input"}},
			{ID: "run", Kind: despatch.ActionRun, Run: &despatch.Run{Executable: []byte(`{"kind":"x"}`), Volumes: []despatch.Volume{{Path: "/out", Mode: despatch.ReadWrite}}}},
		},
	}, nil, nil
}

func (f *fake) Report(_ context.Context, caller identity.Caller, _ identity.UUID, updates despatch.Updates, wait time.Duration) (despatch.UpdatesAnswer, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.reported, f.wait = updates, wait
	return despatch.UpdatesAnswer{
		Accepted: len(updates.Updates), Lease: despatch.Lease{Seconds: 60, Expires: noonUTC},
		Stop: &despatch.Stop{Reason: despatch.StopCancelled, Message: "by its owner"},
	}, f.enter(caller)
}

func (f *fake) Receive(_ context.Context, caller identity.Caller, _ identity.UUID, fence uint64, piece despatch.Piece, body io.Reader) (despatch.Received, error) {
	content, err := io.ReadAll(body)
	f.mu.Lock()
	defer f.mu.Unlock()
	f.piece, f.fence, f.sent = piece, fence, string(content)
	return despatch.Received{Bytes: piece.Offset + int64(len(content))}, errors.Join(err, f.enter(caller))
}

func (f *fake) RoomFor(caller identity.Caller) (staging.Room, error) {
	return staging.Room{Node: "jodrell", Largest: 1 << 30, Space: 2 << 30, Used: 5, Retention: time.Hour}, f.enter(caller)
}

func (f *fake) Send(caller identity.Caller, piece despatch.Piece, body io.Reader) (despatch.Received, error) {
	return f.Receive(context.Background(), caller, identity.UUID{}, 0, piece, body)
}

func (f *fake) SendUnhashed(caller identity.Caller, _ despatch.Piece, _ string, _ io.Reader) (wire.UploadReceived, error) {
	return wire.UploadReceived{Similar: true}, f.enter(caller)
}

func (f *fake) NameUpload(caller identity.Caller, _ string, piece despatch.Piece) (wire.UploadReceived, error) {
	return wire.UploadReceived{Bytes: piece.Bytes}, f.enter(caller)
}

func (f *fake) DeleteUploads(_ context.Context, caller identity.Caller) (blob.Removal, error) {
	return blob.Removal{}, f.enter(caller)
}

func (f *fake) DeleteUpload(_ context.Context, caller identity.Caller, _ string) error {
	return f.enter(caller)
}

func (f *fake) StepRefused(identity.Run, string, string) {}

func (f *fake) Inputs(identity.Caller) *staging.Inputs { return nil }

// Sent has a file of everybody's.
func (f *fake) Sent(caller identity.Caller, _ string) (*os.File, error) {
	if err := f.enter(caller); err != nil {
		return nil, err
	}
	file, err := os.CreateTemp("", "sent")
	if err == nil {
		_ = os.Remove(file.Name())
		_, err = file.WriteAt(f.output, 0)
	}
	return file, err
}

func (f *fake) SaveCheckpoint(_ context.Context, caller identity.Caller, _ identity.UUID, _ uint64, piece despatch.Piece, body io.Reader) (despatch.Received, error) {
	return f.Send(caller, piece, body)
}

func (f *fake) Staged(_ context.Context, caller identity.Caller, _ identity.UUID, action string) (*staging.File, error) {
	file, err := f.Sent(caller, action)
	return &staging.File{ReadSeekCloser: file, SHA256: sha256Of(f.output)}, err
}

func (f *fake) Listing(context.Context, identity.Caller, identity.UUID, string) (despatch.Listing, error) {
	return despatch.Listing{}, nil
}

func (f *fake) Complete(_ context.Context, caller identity.Caller, _ identity.UUID, done despatch.Completion) (record.CompletionAnswer, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.done = done
	return record.CompletionAnswer{HistoryEntry: sampleEntry(), Duplicate: true}, f.enter(caller)
}

func (f *fake) Ready() []string {
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.Clone(f.wrong)
}

func (f *fake) Warnings() []string {
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.Clone(f.warned)
}

func (f *fake) LogStatus() consensus.Status {
	return consensus.Status{Node: "kth", Role: "leader", Leader: "kth", Error: "none"}
}

func (f *fake) Unfinished() int { return f.unfinished }

func (f *fake) Brokers() []*foreign.Broker { return nil }

func (f *fake) Maintenance() booking.MaintenanceOrders { return closed{f.planned} }

// closed is a node that takes no new work.
type closed struct{ planned []string }

func (c closed) Planned() []string { return c.planned }

var closure = wire.Closure{Executor: "lt-1", From: noonUTC, To: noonUTC.Add(time.Hour), Reason: "new disks", By: "oscar"}

func (closed) Drain(context.Context, identity.Caller, wire.Closure) (wire.Drained, error) {
	return wire.Drained{Closure: closure, Running: []wire.RunningSession{{UUID: sessionID.String(), User: "alice", Name: "m31", Ends: noonUTC}}}, nil
}
func (closed) Resize(context.Context, identity.Caller, wire.Resize) (wire.Resized, error) {
	return wire.Resized{Capacity: despatch.Capacity{Cores: 4, Memory: 8}, Messages: []string{"there are no built-in executors"}}, nil
}
func (closed) Resume(context.Context, identity.Caller, string) error { return nil }
func (closed) Closures(context.Context, identity.Caller) []wire.Closure {
	return []wire.Closure{closure}
}

func (f *fake) PrepareToLeave() error { return nil }

func (f *fake) HandOverUploads(context.Context) (int, error) { return 0, nil }

func (f *fake) CloseFor(node identity.NodeName) { f.closedFor = append(f.closedFor, node) }

func (f *fake) Digest() (digest.Fast, digest.Slow) {
	eight := scheduling.Resources{Cores: 8}
	return digest.Fast{Capacity: eight, Largest: eight, Free: eight, Profile: []digest.Point{{Free: eight}}}, digest.Slow{Kinds: []string{ivoa.KindProcess}}
}

func (f *fake) Connect(_ context.Context, caller identity.Caller, id identity.UUID, name string) (sessions.Target, error) {
	if err := f.mine(caller, id); err != nil {
		return sessions.Target{}, err
	}
	target := f.target
	target.Session, target.Connector, target.User = id, name, caller.User
	return target, nil
}

func (f *fake) Link(ctx context.Context, caller identity.Caller, id identity.UUID, name string) (string, time.Time, error) {
	_, err := f.Connect(ctx, caller, id, name)
	return "secret", noonUTC, err
}

func (f *fake) Enter(_ context.Context, id identity.UUID, _, secret string) (string, error) {
	if id != sessionID || secret != "secret" {
		return "", &problem.Problem{Code: problem.CodeGone, Detail: "this link was used"}
	}
	return f.grant, nil
}

func (f *fake) ConnectGranted(ctx context.Context, grant string, id identity.UUID, name string) (sessions.Target, error) {
	if grant == "" || grant != f.grant {
		return sessions.Target{}, &problem.Problem{Code: problem.CodeForbidden, Detail: "no such grant"}
	}
	return f.Connect(ctx, identity.Caller{User: f.holder}, id, name)
}

func (f *fake) DiskUse(context.Context) (wire.DiskUse, error) {
	return wire.DiskUse{Node: "uksrc", Disks: []wire.Disk{}, Owners: []wire.OwnerUse{}}, nil
}
