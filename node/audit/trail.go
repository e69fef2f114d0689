package audit

import (
	"cmp"
	"context"
	"slices"

	"starling/accounting"
	"starling/federation/identity"
	"starling/federation/text"
	"starling/node/engine"
	"starling/node/problem"
	"starling/scheduling"
)

// The audit trail says who did what at this node, and who was refused. What was
// allowed goes on record in the write that does it, so that neither is there without
// the other. What changes nothing by itself (a refusal, a look at what is another's)
// is gathered: whoever does the same again and again within a minute is one record
// with a count, and can't fill the log.

// Action is what somebody wanted to do, in one word.
type Action string

// The actions that are recorded. Asking and reading one's own isn't.
const (
	ActionAccept   Action = "accept"
	ActionDirect   Action = "direct" // asked and accepted in one
	ActionReject   Action = "reject" // another's offer
	ActionCancel   Action = "cancel"
	ActionChange   Action = "change"
	ActionExtend   Action = "extend"
	ActionHold     Action = "hold"
	ActionRelease  Action = "release"
	ActionFront    Action = "front" // a session was moved to the front of the queue
	ActionShare    Action = "share"
	ActionUnshare  Action = "unshare"
	ActionSend     Action = "send"    // results, once more
	ActionDelete   Action = "delete"  // results
	ActionRead     Action = "read"    // another's session, offers or history
	ActionOpen     Action = "open"    // another's files or output
	ActionConnect  Action = "connect" // to what runs in another's session
	ActionLink     Action = "link"    // a browser was let in by a one-time link
	ActionShell    Action = "shell"   // a command was run inside a job
	ActionAsk      Action = "ask"
	ActionList     Action = "list"
	ActionRegister Action = "register" // an executor
	ActionDrive    Action = "drive"    // take an executor's work, or report on it
	ActionAllocate Action = "allocate"
	ActionPledge   Action = "pledge"
	ActionEnrol    Action = "enrol"
	ActionCorrect  Action = "correct"
	ActionCredit   Action = "credit"
	ActionLeave    Action = "leave"
	ActionExpel    Action = "expel"
	ActionRevoke   Action = "revoke"
	ActionErase    Action = "erase"    // a user
	ActionAssign   Action = "assign"   // the files and limits of an ambiguous name
	ActionFinalise Action = "finalise" // an upgrade
	ActionClose    Action = "close"    // a period
	ActionDrain    Action = "drain"    // and resume
	ActionReadAll  Action = "read-all" // what only those may read who see everything

	ActionStageIn  Action = "stage-in"  // another node reads a store for a job, or for a copy
	ActionStageOut Action = "stage-out" // or writes to it

	ActionAnnounce Action = "announce" // that files of a home will expire
	ActionExpire   Action = "expire"   // they were moved to its trash
	ActionPurge    Action = "purge"    // and deleted there

	ActionDispute   Action = "dispute" // or answer one
	ActionApprove   Action = "approve" // an exchange rate, or who may allocate
	ActionReinstate Action = "reinstate"
)

// RuleOwner is the rule that something is for whose it is. Where a role decides, that is
// the rule; those of the site's policy have names of theirs.
const RuleOwner = "owner"

// RuleShared is the rule by which the members of a proposal read what its owner has shared.
const RuleShared = "shared with the proposal"

// RuleManager is the rule by which a manager acts on her proposal's jobs and members.
const RuleManager = "manager of the proposal"

// RuleNode is the rule where the node does by itself what the owner might have done.
const RuleNode = "node, for the owner"

// An Event is what a caller did or wanted to do.
type Event struct {
	Caller identity.Caller
	Action Action
	Object string // "session:UUID"
	Route  string // "GET /metrics", if its rule has refused the caller
	Rule   string // what decided it
	Reason string // what the caller was told
	// Concealed: that is that there is no such thing.
	Concealed bool
}

// Object names something for the record.
func Object(kind string, id interface{ String() string }) string { return kind + ":" + id.String() }

// audited is an event as the record keeps it.
func (svc *Service) audited(d Event, decision accounting.Verdict, now scheduling.Instant) accounting.AuditRecord {
	r := accounting.AuditRecord{
		ID: accounting.AuditID(svc.Mint.New(now).String()), Time: accounting.Instant(now), Node: accounting.NodeName(svc.Name),
		User: accounting.OwnerID(text.Line(d.Caller.User, 256)), Issuer: text.Line(d.Caller.Subject.Issuer, 256),
		Action: string(d.Action), Object: text.Line(d.Object, 256), Decision: decision, Rule: text.Line(d.Rule, 256),
		Reason: text.Line(cmp.Or(d.Reason, d.Caller.Reason), accounting.MaxAuditReason), Concealed: d.Concealed,
		Trace: accounting.Trace(d.Caller.Trace), Route: d.Route,
	}
	for _, n := range d.Caller.Via[:min(len(d.Caller.Via), 16)] {
		r.Via = append(r.Via, accounting.NodeName(n))
	}
	for _, role := range d.Caller.Roles[:min(len(d.Caller.Roles), 16)] {
		r.Roles = append(r.Roles, text.Line(string(role), 256))
	}
	return r
}

// Allowed is the command that goes with the write of what a caller may do.
func (svc *Service) Allowed(d Event) accounting.Command {
	return accounting.RecordAudit{Records: []accounting.AuditRecord{svc.audited(d, accounting.Allowed, svc.Now())}}
}

// Refuse notes that a caller may not do something, and returns why. Strangers are not
// noted: they could fill the record.
func (svc *Service) Refuse(d Event, p *problem.Problem) error {
	d.Reason, d.Concealed = p.Detail, p.Code == problem.CodeNotFound
	svc.Note(d, accounting.Denied)
	return p
}

// Note gathers what changes nothing. The node's own executors are not noted.
func (svc *Service) Note(d Event, decision accounting.Verdict) {
	if d.Caller.User == "" || d.Caller.Has(identity.RoleBuiltIn) {
		return
	}
	key := noteKey{user: d.Caller.User, issuer: d.Caller.Subject.Issuer, action: d.Action, object: text.Line(d.Object, 256), route: d.Route, rule: d.Rule, decision: decision}
	now := svc.Now()
	first := func(object string) accounting.AuditRecord {
		if object != key.object { // the reason is about one of them
			d.Object, d.Reason = object, ""
		}
		return svc.audited(d, decision, now)
	}
	if !svc.notes.add(key, now, first) {
		svc.Counts.Unnoted.Inc()
	}
}

// Run writes what is gathered, until ctx ends.
func (svc *Service) Run(ctx context.Context) {
	svc.notes.writer.Run(ctx)
	_ = svc.writeNotes(true) // it logs a failure
}

// writeNotes writes what is to be written now, or all there is.
func (svc *Service) writeNotes(all bool) error {
	now := svc.Now()
	records := svc.notes.due(now, all)
	for chunk := range slices.Chunk(records, accounting.MaxAuditRecords) {
		ticket := svc.Engine.Decide(func(tx *engine.Tx) { tx.Record(accounting.RecordAudit{Records: chunk}) })
		if err := ticket.Wait(); err != nil {
			svc.Log.Warn("what was refused or looked at can't be recorded yet", "error", err)
			return err
		}
	}
	svc.notes.settle(records, now)
	return nil
}
