package documents

import (
	"strings"

	"starling/api/ivoa"
	"starling/node/store"
	"starling/scheduling"
)

// Reason is why a job waits, in one of four vocabularies: why the scheduler has moved it, why it is queued at present,
// why it has waited (which is stored), and the API's own ivoa.Reason constants.
type Reason interface {
	scheduling.Cause | scheduling.PendingReason | store.Cause | string
}

// Variant selects among the sentences for one reason.
type Variant int

// The variants.
const (
	Usual       Variant = iota
	NoJob               // {count} is 0
	OneJob              // {count} is 1
	MoreJobs            // {count} is a lower bound
	Requeued            // it has no slot now
	SharedPool          // others use its batch system too
	Ongoing             // it still waits
	AnyEnd              // its predecessor needn't complete
	ByManager           // its owner can't undo it
	Quarantined         // only an operator can
)

// Counted returns the variant that agrees with a number of jobs.
func Counted(jobs int) Variant { return map[int]Variant{0: NoJob, 1: OneJob}[jobs] }

const (
	bookedFor = "its start was booked for {start}: "
	dueAt     = "it was due at {due}, and "
	estimate  = "; the estimated start is {start}, in {time}"
	movesTo   = "the start moves to {start}"
)

type wording struct {
	reason   any
	variant  Variant
	brief    string // for a column; only stored causes need one, since the others are brief themselves
	sentence string // a template for ivoa.NewMessage
}

// wordings is what users read for each reason. A reason's usual row comes first. Users aren't notified of the
// scheduler's other causes.
var wordings = []wording{
	{scheduling.Overtaken, Usual, "", "other jobs have overtaken this one for too long, so its start is now reserved: {start}"},
	{scheduling.ExecutorCame, Usual, "", "an executor that can run this has connected: the start is {start}"},
	{scheduling.ExecutorCame, Requeued, "", "an executor that can run this has connected: it is back in the queue"},
	{scheduling.ExecutorLeft, Usual, "", "another executor takes the job, and " + movesTo},
	{scheduling.PoolShrank, Usual, "", "the executor's capacity or hours have changed: " + movesTo},
	{scheduling.PoolShrank, Requeued, "", "the executor's capacity or hours have changed: the job is back in the queue"},
	{scheduling.PoolShrank, SharedPool, "", "the machines are busy for longer than expected: " + movesTo},
	{scheduling.NoData, Usual, "", "its data are still on their way: " + movesTo},

	{scheduling.NoCapacity, Usual, "", "it is next in the queue, and waits for free resources" + estimate},
	{scheduling.BehindOthers, Usual, "", "{count} jobs are ahead of yours" + estimate},
	{scheduling.BehindOthers, OneJob, "", "{count} job is ahead of yours" + estimate},
	{scheduling.TooEarly, Usual, "", "it waits for its earliest allowed start" + estimate},
	{scheduling.CoresKept, Usual, "", "the free cores are kept for short jobs" + estimate},
	{scheduling.NoExecutor, Usual, "", "no executor that can run it takes work at present, so its start is unknown"},
	{scheduling.NoRoom, Usual, "", "it waits for room for its results, so its start is unknown" + adviseRoom},
	{scheduling.OnHold, Usual, "", "it is held" + adviseRelease}, // also ivoa.ReasonHeld
	{scheduling.OnHold, ByManager, "", "it is held until a manager of its proposal releases it"},
	{scheduling.OnHold, Quarantined, "", "it is quarantined because of a bug in Starling, until an operator releases it"},

	{ivoa.ReasonDependency, Usual, "", "it starts when job {session} has completed"},
	{ivoa.ReasonDependency, AnyEnd, "", "it starts when job {session} has ended"},

	{store.Wanted, Usual, "as asked", bookedFor + "the request or the offered price allows no earlier start"},
	{store.Ruled, Usual, "allowed hours", bookedFor + "the request and the site's allowed hours leave no earlier start"},
	{store.Brought, Usual, "resources", bookedFor + "its data have to be copied to the site first"},
	{store.Chosen, Usual, "as chosen", bookedFor + "the accepted offer starts later, at a lower price or with more resources"},
	{store.Closed, Usual, "executor closed", bookedFor + "its executor is closed until then"},
	{store.Offered, Usual, "resources", bookedFor + "nothing earlier was free when it was offered"},
	{store.OpenOffers, Usual, "open offers", bookedFor + "another user's open offer held the resources until {ends}, or for longer if that offer was accepted"},
	{store.Taken, Usual, "resources", bookedFor + "{count} jobs and open offers were ahead of it, and had the {resources}"},
	{store.Taken, NoJob, "", bookedFor + "until then the site was short of {resources}"},
	{store.Taken, OneJob, "", bookedFor + "another job or open offer was ahead of it, and had the {resources}"},
	{store.Taken, MoreJobs, "", bookedFor + "more than {count} jobs and open offers were ahead of it, and had the {resources}"},
	{store.Behind, Usual, "resources", "{count} jobs were ahead of it in the queue when it was accepted"},
	{store.Behind, OneJob, "", "{count} job was ahead of it in the queue when it was accepted"},
	{store.Gave, Usual, "behind a late one", "its start moved to {start}: a job ahead of it was delayed"},
	{store.Moved, Usual, "moved", "its start moved to {start}"},
	{store.Nobody, Usual, "no executor", dueAt + "for {time} no executor that can run it asked for work"},
	{store.Stalled, Usual, "outage", dueAt + "waited {time} for the site's shared directory, which was unavailable"},
	{store.Crowded, Usual, "resources", dueAt + "the job before it took {time} longer"},
	{store.Unpaid, Usual, "funds", dueAt + "reserving its funds took {time}"},
	{store.Unpaid, Ongoing, "", "it waits for funds for its next run"},
	{store.Queued, Usual, "in a queue", "it waited in the queue of a batch system for {time}"},
	{store.Queued, Ongoing, "", "it has waited in the queue of a batch system for {time}"},
	{store.After, Usual, "resources", "it had to wait for job {session}, which ended {time} later"},
}

// The advice that the sentences about a job that waits may have.
const (
	adviseRoom    = "; `starling ls --stores` shows what yours take"
	adviseRelease = "; `starling release {session}` lets it start"
	adviseExplain = "; `starling explain {array}` says why"
	AdviseSites   = " (`starling nodes` says why)"
)

// WithRemedyOf adds a remedy to a message's pairs if its template has one of these pieces of advice.
func WithRemedyOf(template string, pairs []string) []string {
	switch {
	case strings.Contains(template, adviseRoom):
		return ivoa.WithRemedy(ivoa.RemedyFreeSpace, adviseRoom, pairs...)
	case strings.Contains(template, adviseRelease):
		return ivoa.WithRemedy(ivoa.RemedyRelease, adviseRelease, pairs...)
	case strings.Contains(template, adviseExplain):
		return ivoa.WithRemedy(ivoa.RemedyInspect, adviseExplain, append(pairs, "what", "explanation")...)
	case strings.Contains(template, AdviseSites):
		return ivoa.WithRemedy(ivoa.RemedyInspect, AdviseSites, append(pairs, "what", "sites")...)
	}
	return pairs
}

func wordingOf(reason any, variant Variant) (found wording) {
	for _, w := range wordings {
		if w.reason == reason && (w.variant == Usual || w.variant == variant) {
			found = w
		}
	}
	return found
}

// Sentence returns the template for a reason: the usual one if it has no such variant.
func Sentence[R Reason](reason R, variant Variant) string { return wordingOf(reason, variant).sentence }

// Brief returns a stored cause in a word or two.
func Brief(cause store.Cause) string { return wordingOf(cause, Usual).brief }
