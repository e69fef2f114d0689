package store

import (
	"time"

	"starling/accounting"
	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/verdict"
	"starling/scheduling"
)

// OfferSet is what was asked and the answer to it. Its offers are sessions.
type OfferSet struct {
	ID       identity.UUID      `json:"id"`
	User     string             `json:"user"`
	Created  scheduling.Instant `json:"created"`
	Expires  scheduling.Instant `json:"expires,omitzero"`
	Offers   []identity.UUID    `json:"offers,omitempty"` // best first; none: the answer was NO
	Messages []ivoa.Message     `json:"messages,omitempty"`
	// Request is what was asked, as JSON of package ivoa, with every reference
	// by name made good.
	Request []byte `json:"request,omitempty"`
	// Submitted is the request of a job with predecessors as it came. Request has the places of their results instead.
	Submitted []byte `json:"submitted,omitempty"`
	// Origin is the encoded Origin of sessions that can move.
	Origin []byte `json:"origin,omitempty"`
	// For is whose question this answers, where another node has put it.
	For For `json:"for,omitzero"`
	// Automatic says that the offers are for a run, a step or a move, so a node accepts or rejects them at once.
	Automatic bool `json:"automatic,omitempty"`
	// Estimate says that the offers only tell a start and a price: they hold nothing, and can't be accepted.
	Estimate bool `json:"estimate,omitempty"`
	// Verdict is that of a NO, for whoever has asked.
	Verdict verdict.Verdict `json:"-"`
	// Elsewhere are the offers that other nodes have made, best first.
	Elsewhere []Foreign `json:"elsewhere,omitempty"`
}

// Yes reports whether there are offers.
func (s *OfferSet) Yes() bool { return len(s.Offers)+len(s.Elsewhere) > 0 }

// For is the offer set of another node that an offer set is part of.
type For struct {
	Node identity.NodeName `json:"node"`
	Set  identity.UUID     `json:"set"`
}

// Foreign is an offer of another node.
type Foreign struct {
	ID    identity.UUID     `json:"id"`
	Node  identity.NodeName `json:"node"`
	Set   identity.UUID     `json:"set"`   // the node's own, of which the offer is
	Place int               `json:"place"` // among all offers of the answer, from 0
	// Expires is when it does, by its node's clock.
	Expires scheduling.Instant `json:"expires"`
	// Offer is what was offered, as JSON of package ivoa, without what the request
	// says by itself.
	Offer []byte `json:"offer,omitempty"`
	// Messages are what this node has to say of it.
	Messages []ivoa.Message `json:"messages,omitempty"`
}

// OfferNotice is what another node is to be told, until it has heard it.
type OfferNotice struct {
	Node identity.NodeName `json:"node"`
	Set  identity.UUID     `json:"set"`
	// Accepted is the offer of this node's that was accepted, for the other's set; zero:
	// Keep are the other's offers that are still wanted, for this node's.
	Accepted identity.UUID      `json:"accepted,omitzero"`
	Keep     []identity.UUID    `json:"keep,omitempty"`
	Until    scheduling.Instant `json:"until"` // when it doesn't matter any more
	// Trace is that of the request by which it came to be so, and Span the part of it
	// that this node has recorded, if any.
	Trace identity.Trace `json:"trace,omitzero"`
	Span  identity.Span  `json:"span,omitzero"`
}

// Session is one execution: an offer, and what became of it.
type Session struct {
	ID       identity.UUID `json:"id"`
	OfferSet identity.UUID `json:"offerSet"`
	Carried
	Owners  accounting.Owners `json:"owners"`
	Name    string            `json:"name,omitzero"`
	Kind    string            `json:"kind"`              // of the executable
	Summary string            `json:"summary,omitzero"`  // the beginning of what that runs, for lists
	Labels  map[string]string `json:"labels,omitempty"`  // the user's own
	Data    []string          `json:"data,omitempty"`    // kinds of data to be staged
	Schemes []string          `json:"schemes,omitempty"` // URL schemes to stage them from
	// Admission is nil in the jobs of earlier releases: see AdmissionOf.
	Admission *Admission `json:"admission,omitempty"`
	// Obstacle is why an accepted job, or the next run of an array, can't be placed at present.
	Obstacle *verdict.Obstacle `json:"obstacle,omitempty"`
	// Ran is what quotas count of its earlier attempts.
	Ran Ran `json:"ran,omitzero"`
	// Groups are those of the user's by which quotas count.
	Groups []string `json:"groups,omitempty"`
	// Queue is where a batch system is to have it.
	Queue despatch.Queue `json:"queue,omitzero"`
	// Phase is what the IVOA's API shows of its Stage. Only an Event changes it.
	Phase ivoa.SessionPhase `json:"phase"`
	// Span is the part of the trace Accepted that this node has recorded.
	Span     identity.Span      `json:"span,omitzero"`
	Modified scheduling.Instant `json:"modified"`
	Expires  scheduling.Instant `json:"expires,omitzero"` // of the offer
	// Arrived is when the job was first placed at this site; 0 means Created. It does not move with the job.
	Arrived scheduling.Instant `json:"arrived,omitzero"`

	// For is on whose behalf the engine of a workflow asks.
	For *Subject `json:"for,omitempty"`
	// Array says that other sessions are parts of this one.
	Array *Array `json:"array,omitempty"`
	// Deferred is set until a job with Predecessors, or one that was changed, is placed. An array has its own.
	Deferred *Deferred `json:"deferred,omitempty"`
	// Remote says that a broker of another make runs it.
	Remote *Remote `json:"remote,omitempty"`

	Interactive bool `json:"interactive,omitzero"` // a user connects to it
	// Wanted is the range of sizes that its request allows, for the site's rules; nil: only that of its plan.
	Wanted *SizeRange `json:"wanted,omitzero"`

	TimeBound bool `json:"timeBound,omitzero"` // the site's rules allow it at certain times only, so its start is reserved if it can be
	Front     bool `json:"front,omitzero"`     // an operator has moved it to the front of the queue
	// Notify is where its user is notified of its start and end.
	Notify []NotifyTarget `json:"notify,omitempty"`
	// Absent is set in a session that was read from the record.
	Absent *Absence `json:"-"`
	// Outlook is set in the copy of a queued session that a reader gets.
	Outlook *Outlook `json:"-"`

	Plan    Plan      `json:"plan"`
	Times   Times     `json:"times,omitzero"`
	Stages  int       `json:"stages,omitzero"`   // how many data are to be staged
	Staging []Staging `json:"staging,omitempty"` // of each, in their order
	Actions int       `json:"actions,omitzero"`  // how many actions the user wrote; 0: there is one, run
	Steps   int       `json:"steps,omitzero"`    // how many steps a task has; 0: it is none
	Results int       `json:"results,omitzero"`  // how many results are to be sent once it has run
	// SendsAlways says that they are sent also when a program has failed.
	SendsAlways bool      `json:"sendsAlways,omitzero"`
	Delivery    *Delivery `json:"delivery,omitempty"` // of the results, while it is under way
	Lent        bool      `json:"lent,omitzero"`      // there may be tokens of its user's with which they are sent
	Unsent      *Delivery `json:"unsent,omitempty"`   // what has become of it, where not all have arrived
	// StoreAccess is set if its request names places in stores.
	StoreAccess StoreAccess `json:"storeAccess,omitzero"`
	Needs
	Room Room `json:"room,omitzero"`
	// TokensOf is the array whose tokens the session uses; zero: it has its own, or needs none.
	TokensOf identity.UUID `json:"tokensOf,omitzero"`
	// RenewTokensBy is when the first of its own refresh tokens ends unless it is used before; zero: none has an end.
	RenewTokensBy time.Time `json:"renewTokensBy,omitzero"`
	// Bringing are the data that services of the site bring here; BringTokens is what package
	// credentials has sealed for asking them.
	Bringing    []Bringing      `json:"bringing,omitempty"`
	BringTokens []byte          `json:"bringTokens,omitempty"`
	Costs       []Amount        `json:"costs,omitempty"`
	Metrics     []Amount        `json:"metrics,omitempty"`
	Components  []identity.UUID `json:"components"` // in the order of package node's walk

	// Period is the one that an accepted session is charged in.
	Period accounting.Period `json:"period,omitzero"`
	// Billing is how its price counts against its payer's limits.
	Billing accounting.BillingTerms `json:"billing,omitzero"`
	// Tariff has priced its hold, and prices its charges. If it is empty, the site's present tariff does.
	Tariff accounting.TariffHash `json:"tariff,omitzero"`
	// Storage are the session's storage resources, in their order; Pinned is the
	// executor that has those of an earlier session, zero where there are none.
	Storage []Storage     `json:"storage,omitempty"`
	Pinned  identity.UUID `json:"pinned,omitzero"`

	// Added are the holds of the time that it got beyond what was accepted.
	Added []identity.UUID `json:"added,omitempty"`
	// OpenEnd is on whose behalf the node gives it more time when its time is nearly up; nil: it
	// doesn't.
	OpenEnd *Subject `json:"openEnd,omitempty"`
	// RetryFor is on whose behalf it is tried again with more, if its options ask for that.
	RetryFor *Subject `json:"retryFor,omitempty"`

	Messages []ivoa.Message `json:"messages,omitempty"`
	Trail    []Step         `json:"trail,omitempty"`
	Waited   []Wait         `json:"waited,omitempty"` // why it began no earlier; see Waits

	Attempt   Attempt            `json:"attempt,omitzero"`
	Fence     uint64             `json:"fence,omitzero"`     // of the newest attempt; never falls
	Tries     int                `json:"tries,omitzero"`     // attempts that count against sessions.attempts
	Unheard   int                `json:"unheard,omitzero"`   // despatches that nobody heard of
	NotBefore scheduling.Instant `json:"notBefore,omitzero"` // a veto: no despatch before it
	// Avoid is the executor at which the last attempt failed.
	Avoid identity.UUID `json:"avoid,omitzero"`
	// OtherPools are the pools of its machines but the first, while it is booked with several executors.
	OtherPools []identity.UUID `json:"otherPools,omitempty"`
	// Rates is the pool by whose name its offer was priced, where it has moved since.
	Rates    *string  `json:"rates,omitempty"`
	Progress *float64 `json:"progress,omitempty"`
	ExitCode *int     `json:"exitCode,omitempty"`
	// Connectors are the ways into the attempt, or into the last one.
	Connectors []Connector `json:"connectors,omitempty"`
	// Grants let browsers use connectors; they outlive an attempt.
	Grants []Grant `json:"grants,omitempty"`

	unchecked  []fired // see Fire
	lacksTerms bool    // see RestoreTerms
}

// Outlook is where a queued session stands.
type Outlook struct {
	Ahead  int
	Reason scheduling.PendingReason
}

// Grant lets whoever knows a secret use one connector of the session.
type Grant struct {
	Hash      string             `json:"hash"` // SHA-256 of the secret, hexadecimal
	Connector string             `json:"connector"`
	User      string             `json:"user"` // for whom it was made
	Made      scheduling.Instant `json:"made"`
}

// Connector is a way into what runs in a session, as its executor reported it.
type Connector struct {
	despatch.Connector
	Opened scheduling.Instant `json:"opened"`
	Closed scheduling.Instant `json:"closed,omitzero"` // by the executor, before the attempt's end
}

// Plan is where and when a session runs. While it is OFFERED the slot is held;
// afterwards it is booked. A queued session has no slot, and its times are an estimate.
type Plan struct {
	Pool      identity.UUID `json:"pool,omitzero"` // zero: the node's own capacity
	Simulated bool          `json:"simulated,omitzero"`
	// Unreserved says that its start isn't promised, and Queued that it has no slot at present.
	Unreserved bool `json:"unreserved,omitzero"`
	Queued     bool `json:"queued,omitzero"`
	scheduling.Resources
	// Machines is the number of equal machines that have these resources together; 0 counts as 1.
	Machines int `json:"machines,omitzero"`
	// Start and End bound the slot: preparation, the run and release.
	Start scheduling.Instant `json:"start"`
	End   scheduling.Instant `json:"end"`
	// Latest is the last instant at which preparation may begin: an offer can
	// be taken up at any time before it expires.
	Latest scheduling.Instant `json:"latest"`
	// Earliest is how far the plan may be moved forward when others end early.
	Earliest scheduling.Instant `json:"earliest,omitzero"`
	// NotAfter is the last instant at which the user lets preparation begin;
	// zero: any.
	NotAfter  scheduling.Instant `json:"notAfter,omitzero"`
	Preparing scheduling.Span    `json:"preparing,omitzero"`
	Duration  scheduling.Span    `json:"duration"`
	Releasing scheduling.Span    `json:"releasing,omitzero"`
	Bytes     int64              `json:"bytes,omitzero"` // to be staged, as far as is known
	// Label says what is good about the offer: earliest, larger, …
	Label string `json:"label,omitzero"`
}

// Storage is a storage resource of a session.
type Storage struct {
	ID   identity.UUID `json:"id"`
	Name string        `json:"name,omitzero"`
	Size int64         `json:"size"` // GiB
	// Keep is how long after the session's end it is kept, KeepUntil until when
	// at least. Neither: as the executor keeps outputs.
	Keep      scheduling.Span    `json:"keep,omitzero"`
	KeepUntil scheduling.Instant `json:"keepUntil,omitzero"`
	// Existing says that an earlier session has left it.
	Existing bool `json:"existing,omitzero"`
	// Until is when it is released, once the session has ended and left it.
	Until scheduling.Instant `json:"until,omitzero"`
	// Released says that it has been, by the time it is looked at.
	Released bool `json:"-"`
}

// Lasts returns until when the storage is kept of a session that ends at a time;
// zero: it isn't kept.
func (s Storage) Lasts(end scheduling.Instant) scheduling.Instant {
	if s.Keep == 0 && s.KeepUntil == 0 {
		return 0
	}
	return max(end.Add(s.Keep), s.KeepUntil)
}

// Kept is storage that outlives its session.
type Kept struct {
	Storage
	User     string        `json:"user"`
	Session  identity.UUID `json:"session"`  // that had it last
	Executor identity.UUID `json:"executor"` // that has it
}

// Times is when and how often a session is executed, as its request's timing
// says.
type Times struct {
	Timing scheduling.Timing `json:"timing,omitzero"` // without a kind: once, within the plan's bounds
	// Window is that in which the execution under way has begun, or the next is
	// to begin.
	Window scheduling.StartInterval `json:"window,omitzero"`
	Done   scheduling.Executed      `json:"done,omitzero"`
	// Failed counts the executions that did not complete, Missed the windows in
	// which none began.
	Failed     int  `json:"failed,omitzero"`
	Missed     int  `json:"missed,omitzero"`
	LastFailed bool `json:"lastFailed,omitzero"`
	// Hold is that of the execution; zero: the session's own, as for the first.
	// Unpaid says that the next execution or attempt has none yet.
	Hold   identity.UUID `json:"hold,omitzero"`
	Unpaid bool          `json:"unpaid,omitzero"`
	// Unweighed says that nobody has checked yet whether the hold will do for the next start.
	Unweighed bool `json:"unweighed,omitzero"`
	// Paid is what the holds of the execution have paid for attempts that failed. Its next hold is less by that.
	Paid []accounting.Quantity `json:"spent,omitempty"`
}

// AwaitsFunds reports whether the next start waits until the funds have been read.
func (t Times) AwaitsFunds() bool { return t.Unpaid || t.Unweighed }

// Outcome says how the last execution ended.
func (t Times) Outcome() string {
	if t.LastFailed {
		return "failed"
	}
	return "completed"
}

// Staging is from where a piece of data comes.
type Staging struct {
	// Source is its storage element, or the host of its URL; "": nobody knows.
	Source string `json:"source,omitzero"`
	Host   bool   `json:"host,omitzero"` // it is a host
	Local  bool   `json:"local,omitzero"`
	// Location is its URL, where the request doesn't say so itself.
	Location ivoa.Location `json:"location,omitzero"`
	Bytes    int64         `json:"bytes,omitzero"` // as the request says; 0: it doesn't
	// Files are the chosen copies of each file of data that have several, by their places in
	// what a catalogue has found.
	// A large dataset has one for each group of files, and its Location is that of their list.
	Files []int `json:"files,omitempty"`
	Count int   `json:"count,omitzero"` // of the files of a large dataset
	// InPlace are the files or groups that are mounted where they lie, by their places in Files; 0 for a
	// single file. Mounts is how many files that is.
	InPlace []int `json:"inPlace,omitempty"`
	Mounts  int   `json:"mounts,omitzero"`
	// Stamp is fanout.Finding.Stamp, of an input in a store that is read in place, and so gets no checksum.
	Stamp string `json:"stamp,omitzero"`
	// BringTo is the storage element of the site to which a service brings it first, By the name of
	// the catalogue whose service that is, and Within the URL below which it will lie; "": nobody does.
	BringTo string `json:"bringTo,omitzero"`
	By      string `json:"by,omitzero"`
	Within  string `json:"within,omitzero"`
	// Live says that it is a directory which is mounted itself, and nothing is staged.
	Live bool `json:"live,omitzero"`
}

// Amount is a value of some type of cost or metric.
type Amount struct {
	Type  string  `json:"type"`
	Value float64 `json:"value"`
	Unit  string  `json:"unit,omitzero"`
}

// Step is one event of a session's life: a phase it came to, or a message.
type Step struct {
	Seq     uint64             `json:"seq"`
	At      scheduling.Instant `json:"at"`
	Phase   ivoa.SessionPhase  `json:"phase,omitzero"`
	Message string             `json:"message,omitzero"`
	// RunFailed says that the message reports the failure of one of an array's runs.
	RunFailed bool `json:"runFailed,omitzero"`
}

// Attempt is the despatch that a session is under, or was last.
type Attempt struct {
	Ref      identity.UUID      `json:"ref,omitzero"`
	Number   int                `json:"number,omitzero"`
	Fence    uint64             `json:"fence,omitzero"`
	Executor identity.UUID      `json:"executor,omitzero"`
	Started  scheduling.Instant `json:"started,omitzero"`
	Running  scheduling.Instant `json:"running,omitzero"` // when the run action began
	Queued   scheduling.Instant `json:"queued,omitzero"`  // since when its next program waits for a machine of a batch system; 0: it doesn't
	Begins   scheduling.Instant `json:"begins,omitzero"`  // when it is booked to begin then
	Why      string             `json:"why,omitzero"`     // what it waits for there, in its executor's words
	Stop     string             `json:"stop,omitzero"`    // the reason of an order to stop
	Ended    bool               `json:"ended,omitzero"`   // nothing of it is running any more
	// Protocol is the version that its executor spoke when it was given the work.
	Protocol int `json:"protocol,omitzero"`
	// Drained says that it was preempted for a drain, and not for an urgent job.
	Drained bool `json:"drained,omitzero"`
	// Withdrawn says that it was preempted while it waited in a batch system.
	Withdrawn bool `json:"withdrawn,omitzero"`
	// Machine is where a batch system runs it; zero: that is unknown.
	Machine despatch.Machine `json:"machine,omitzero"`
	// LastStart is when the latest of its programs began.
	LastStart scheduling.Instant `json:"lastStart,omitzero"`
	// Saving is when its executor began to save the results, since its programs had ended; 0: it hasn't begun.
	Saving scheduling.Instant `json:"saving,omitzero"`
	// EndedUnstopped says that no stop had been ordered by then.
	EndedUnstopped bool `json:"endedUnstopped,omitzero"`
	// ChargedUntil is set when it has ended. An attempt that is lost costs nothing.
	ChargedUntil scheduling.Instant `json:"chargedUntil,omitzero"`
	// ClockLag is by how much its executor's clock is known to be behind.
	ClockLag scheduling.Span `json:"clockLag,omitzero"`
	// Vacated is when it gave up its cores, if its results were still to be sent then.
	Vacated scheduling.Instant `json:"vacated,omitzero"`
	// Checkpoints says that its executor saves and restores checkpoints.
	Checkpoints bool `json:"checkpoints,omitzero"`
	// Shared says that its executor works in the site's shared directory.
	Shared bool `json:"shared,omitzero"`
	// RemovesUploads says that a workflow's results lack its uploads if it succeeds. Earlier releases kept them.
	RemovesUploads bool `json:"removesUploads,omitzero"`
	// Steps are those of a task that have begun. The last has no end while it runs.
	Steps []despatch.Step `json:"steps,omitempty"`
	// Usage is set when it has ended, without samples. A reader's copy has that of an attempt in progress, with them.
	Usage *despatch.Usage `json:"usage,omitempty"`
	// Members are the other executors of a session on several machines, from rank 1 on.
	Members []Member `json:"members,omitempty"`
}

// AttemptRef is what is kept of every attempt, to answer late reports.
type AttemptRef struct {
	Session  identity.UUID `json:"session"`
	Executor identity.UUID `json:"executor"`
	// Owner and BuiltIn are the executor's: it may be forgotten by then.
	Owner   string `json:"owner,omitzero"`
	BuiltIn bool   `json:"builtIn,omitzero"`
	// Shared says that the executor works in the site's shared directory.
	Shared bool   `json:"shared,omitzero"`
	Fence  uint64 `json:"fence"`
	// Completion is the digest of the completion that was taken, if any.
	Completion string `json:"completion,omitzero"`
	// Results is nil where the completion had no manifest.
	Results *Results `json:"results,omitempty"`
	// Samples are its usage over time.
	Samples []despatch.Sample `json:"samples,omitempty"`
	// Ended, KWh and Provenance are for its crate, which outlasts the history.
	Ended      scheduling.Instant  `json:"ended,omitzero"`
	KWh        float64             `json:"kWh,omitzero"`
	Provenance despatch.Provenance `json:"provenance,omitzero"`
}

// InArea reports whether the attempt's files lie where its executor wrote them, and weren't sent to the node.
func (a AttemptRef) InArea() bool { return a.BuiltIn || a.Shared }

// Allowance is the node's own count of what it may spend of a budget with a
// hard limit.
type Allowance struct {
	Budget    accounting.BudgetID `json:"budget"`
	Remaining accounting.Amount   `json:"remaining"`
	Credited  accounting.Amount   `json:"credited"`       // of all that the record has ever granted
	Number    uint64              `json:"number"`         // of the newest command about it
	Asked     bool                `json:"asked,omitzero"` // what was granted to it may not be credited yet
	Used      scheduling.Instant  `json:"used,omitzero"`
}

// Executor is a registered executor.
type Executor struct {
	ID           identity.UUID         `json:"id"`
	Owner        string                `json:"owner"` // the user whose token registered it
	BuiltIn      bool                  `json:"builtIn,omitzero"`
	Registration despatch.Registration `json:"registration"`
	Seen         scheduling.Instant    `json:"seen"`
	Left         scheduling.Instant    `json:"left,omitzero"` // when it signed off; 0: it didn't
}

// InArea reports whether the node reads the files of the executor's attempts where they lie.
func (e *Executor) InArea() bool { return e.BuiltIn || e.Registration.Shared != nil }

// OnItsOwn reports whether the executor's capacity is not that of the node's machine, which
// the built-in ones share.
func (e *Executor) OnItsOwn() bool { return !e.BuiltIn || e.Registration.Elsewhere }
