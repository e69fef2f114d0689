package ledger

import "starling/accounting"

// Who may send a command, in the words of the table in docs/accounting.md.
const (
	bySite          = "a site, in its own name"
	bySiteOfJob     = "a site, in its own name, for a job that it accepted or was given"
	bySiteOfAttempt = "the site of the attempt"
	bySiteOrCleaner = "the site concerned; any site once that one is removed"
	byCustodian     = "the site that has the job; another only if a third has found that site silent, or it is removed"
	byJudge         = "the site that decides the order; two sites once that one is removed"
	byLoneSite      = "a site that is the only one"
	byAnySite       = "any site"
)

// rules has every command of the log: who may send it (promise 17), the check of that, and what it does. A command
// without a row is refused. The table is never changed.
var rules = tableOf(
	allow(bySiteOfJob, mayOpenAttempt, applyOpenAttempt),
	allow(bySiteOfJob, mayPlaceHold, applyPlaceHold),
	allow(bySiteOfJob, mayKeepSession, applyKeepSession),

	allow(bySiteOfAttempt, func(c accounting.RecordUpdates, s *state) error { return s.ofAttempt(c.Ref, c, s.sentBy) }, applyRecordUpdates),
	allow(bySiteOfAttempt, mayCompleteAttempt, applyCompleteAttempt),

	allow(bySiteOrCleaner, func(c accounting.StallAttempt, s *state) error { return s.ofAttempt(c.Ref, c, s.sentByOrFor) }, applyStallAttempt),
	allow(bySiteOrCleaner, func(c accounting.AddNote, s *state) error { return s.ofAttempt(c.Ref, c, s.sentByOrFor) }, applyAddNote),
	allow(bySiteOrCleaner, func(c accounting.VoidHold, s *state) error { return s.ofHold(c.Hold, c, s.sentByOrFor) }, applyVoidHold),
	allow(bySiteOrCleaner, func(c accounting.ConfirmErasure, s *state) error { return s.sentByOrFor(c.Node, c) }, applyConfirmErasure),
	allow(bySiteOrCleaner, mayRecordRemoval, applyRecordRemoval),
	allow(bySiteOrCleaner, mayReturnAllowance, applyReturnAllowance),

	allow(byCustodian, func(c accounting.MoveSession, s *state) error { return s.ofCustody(c.Session, c.Epoch, c) }, applyMoveSession),
	allow(byCustodian, func(c accounting.NoteSession, s *state) error { return s.ofCustody(c.Session, c.Epoch, c) }, applyNoteSession),
	allow(byCustodian, mayCloseSession, applyCloseSession),

	allow(byJudge, mayAllocate, applyAllocate),
	allow(byJudge, mayAllocateTable, applyAllocateTable),
	allow(byJudge, mayOrder, applyEnrolOwner),
	allow(byJudge, mayOrder, applyCorrect),
	allow(byJudge, mayOrder, applyCredit),
	allow(byJudge, mayOrder, applyAnswerDispute),

	allow(bySite, func(c accounting.GrantAllowance, s *state) error { return s.sentBy(c.Node, c) }, applyGrantAllowance),
	allow(bySite, func(c accounting.RecordTariff, s *state) error { return s.sentBy(c.Node, c) }, applyRecordTariff),
	allow(bySite, func(c accounting.Pledge, s *state) error { return s.sentBy(c.Node, c) }, applyPledge),
	allow(bySite, func(c accounting.EndSession, s *state) error { return s.sentBy(c.Node, c) }, applyEndSession),
	allow(bySite, func(c accounting.ClearNotice, s *state) error { return s.sentBy(c.Node, c) }, applyClearNotice),
	allow(bySite, func(c accounting.TakeRequests, s *state) error { return s.sentBy(c.Node, c) }, applyTakeRequests),
	allow(bySite, func(c accounting.ExpireOutcomes, s *state) error { return s.sentBy(c.Node, c) }, applyExpireOutcomes),
	allow(bySite, func(c accounting.ExpireAudit, s *state) error { return s.sentBy(c.Node, c) }, applyExpireAudit),
	allow(bySite, func(c accounting.ReportSilence, s *state) error { return s.sentBy(c.Node, c) }, applyReportSilence),
	allow(bySite, func(c accounting.BeginClosing, s *state) error { return s.sentBy(c.Node, c) }, applyBeginClosing),
	allow(bySite, func(c accounting.SignClosing, s *state) error { return s.sentBy(c.Signature.Node, c) }, applySignClosing),
	allow(bySite, func(c accounting.FinaliseUpgrade, s *state) error { return s.sentBy(c.Node, c) }, applyFinaliseUpgrade),
	allow(bySite, mayRecordAudit, applyRecordAudit),
	allow(bySite, mayApprove, applyApprove),

	allow(byLoneSite, func(c accounting.RevokeCertificate, s *state) error { return s.sentAlone(c) }, applyRevokeCertificate),

	allow(byAnySite, anySite, applyOpenDispute),    // payers dispute at any node, and the charge stands
	allow(byAnySite, anySite, applyCancelClosing),  // a closing freezes every site's attempts, so each can object
	allow(byAnySite, anySite, applyAdvanceClosing), // it deletes only what the sites have signed
	allow(byAnySite, anySite, applyCountLines),     // it adds up what is on record
)

// A rule is a row of the table.
type rule struct {
	command, senders string
	check            func(accounting.Command, *state) error
	apply            func(accounting.Command, *state) (accounting.Result, error)
}

func allow[C accounting.Command](senders string, check func(C, *state) error, apply func(C, *state) (accounting.Result, error)) rule {
	var zero C
	return rule{
		command: accounting.TypeOf(zero), senders: senders,
		check: func(c accounting.Command, s *state) error { return check(c.(C), s) },
		apply: func(c accounting.Command, s *state) (accounting.Result, error) { return apply(c.(C), s) },
	}
}

func tableOf(rows ...rule) map[string]rule {
	table := map[string]rule{}
	for _, r := range rows {
		table[r.command] = r
	}
	return table
}

// authorize returns a command's rule, or refuses the command.
func (s *state) authorize(c accounting.Command) (rule, error) {
	r, found := rules[accounting.TypeOf(c)]
	switch {
	case !found:
		return r, accounting.Forbidden(accounting.TypeOf(c), "no rule allows it")
	case s.origin.Sender == "":
		return r, nil
	}
	return r, r.check(c, s)
}

// Authorize returns the refusal that the log would give a command for its sender, or nil. It changes nothing.
func Authorize(view accounting.View, origin Origin, c accounting.Command) error {
	_, err := (&state{under: view, staged: map[string][]byte{}, origin: origin}).authorize(c)
	return err
}
