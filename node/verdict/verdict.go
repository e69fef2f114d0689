// Package verdict has the outcome of placing one start of a job: placed, later or never (promise 26). The code that
// meets an obstacle names its cause, so nobody has to guess from a message whether waiting helps.
package verdict

import (
	"slices"

	"starling/scheduling"
)

// Outcome says whether a job can start.
type Outcome string

// The outcomes.
const (
	Placed Outcome = ""
	Later  Outcome = "later"
	Never  Outcome = "never"
)

// Cause is a kind of obstacle. Users read it in the queue, and nodes store and send it.
type Cause string

// The causes.
const (
	Quota      Cause = "quota"
	Hours      Cause = "allowed hours"
	Funds      Cause = "funds"
	Drain      Cause = "drained"
	Closed     Cause = "executor closed"
	Full       Cause = "resources"
	SiteDown   Cause = "site down"
	InputDown  Cause = "input unreachable"
	Dependency Cause = "dependency"
	// Pending is no refusal: a look-up goes on, or the job has just been changed.
	Pending Cause = "pending"
	// Unfit says that no site runs such a job: none has the executor or the size, or its rules deny it. That may be an
	// operator's mistake or an executor's restart, so the job waits for sessions.lapse, and only then fails.
	Unfit Cause = "no site"
	// Invalid says that the job itself is at fault, such as by an input that doesn't exist.
	Invalid Cause = "invalid"
)

type causeInfo struct {
	cause Cause
	// ends completes "it starts when".
	ends     string
	maxPause scheduling.Span
}

// The bounds of the pause between two tries.
const (
	MinPause = scheduling.Second
	MaxPause = scheduling.Minute
	// outagePause is shorter, since nothing tells a job of a site's return.
	outagePause = 15 * scheduling.Second
)

// waitingCauses are the causes of the outcome Later.
func waitingCauses() []causeInfo {
	return []causeInfo{
		{Quota, "the quota has room", MaxPause},
		{Hours, "the site's rules allow it", MaxPause},
		{Funds, "other jobs release their holds, the limit is raised, or the price falls", MaxPause},
		{Drain, "the maintenance is over", MaxPause},
		{Closed, "an executor is open for long enough", MaxPause},
		{Full, "resources are free", MaxPause},
		{SiteDown, "the site works again", outagePause},
		{InputDown, "its input can be read again", outagePause},
		{Dependency, "that job has ended", outagePause},
		{Pending, "that is done", MinPause},
		{Unfit, "a site can run it", MaxPause},
	}
}

// WaitingCauses lists the causes for which a job waits.
func WaitingCauses() (causes []Cause) {
	for _, info := range waitingCauses() {
		causes = append(causes, info.cause)
	}
	return causes
}

func (c Cause) info() causeInfo {
	all := waitingCauses()
	return all[max(0, slices.IndexFunc(all, func(info causeInfo) bool { return info.cause == c }))]
}

// Ends says what ends an obstacle, to follow "it starts when".
func (c Cause) Ends() string { return c.info().ends }

// Verdict is the outcome with its cause. The zero value is Placed. Any other is an error too.
type Verdict struct {
	Outcome Outcome `json:"outcome,omitzero"`
	Cause   Cause   `json:"cause,omitzero"`
	// Reason is for the job's user.
	Reason string `json:"reason,omitzero"`
	// Until is when the obstacle ends; 0: that is unknown.
	Until scheduling.Instant `json:"until,omitzero"`
	// Fits says that a machine which is out of service could run the job. A drained site doesn't check a job's size.
	Fits bool `json:"fits,omitzero"`
	// Occupied says that other jobs hold what it needs, and give that up when they end.
	Occupied bool `json:"occupied,omitzero"`
}

// Because returns the verdict on a job that meets an obstacle. A cause of a later release counts as Unfit.
func Because(cause Cause, reason string) Verdict {
	switch {
	case cause == Invalid:
		return Verdict{Outcome: Never, Cause: cause, Reason: reason}
	case cause.info().cause != cause:
		cause = Unfit
	}
	return Verdict{Outcome: Later, Cause: cause, Reason: reason}
}

// Error implements error.
func (v Verdict) Error() string { return v.Reason }

// IsPlaced reports whether nothing is in the job's way.
func (v Verdict) IsPlaced() bool { return v.Outcome == Placed }

// Passes reports whether the job waits however long the obstacle lasts.
func (v Verdict) Passes() bool { return v.Outcome == Later && v.Cause != Unfit }

// MayAwaitSite reports whether work that has no site yet is accepted or changed although it meets the obstacle: a quota, a
// machine out of service, or funds that only holds take. The jobs that it waits for may be those in its way.
func (v Verdict) MayAwaitSite() bool {
	return v.Cause == Quota || v.Fits || v.Cause == Funds && v.Occupied
}

// severity orders verdicts from Placed to Never.
func (v Verdict) severity() int {
	switch {
	case v.IsPlaced():
		return 0
	case v.Passes():
		return 1
	case v.Outcome == Later:
		return 2
	}
	return 3
}

// And combines two obstacles at one site. The job must pass both, so the worse counts; of equal ones, the first.
func (v Verdict) And(other Verdict) Verdict {
	if other.severity() > v.severity() {
		return other
	}
	return v
}

// Or combines the refusals of two sites or executors. One of them will do, so the better counts; of equal ones, the first.
// The zero value stands for one that had no say.
func (v Verdict) Or(other Verdict) Verdict {
	if v.IsPlaced() || !other.IsPlaced() && other.severity() < v.severity() {
		return other
	}
	return v
}

// Obstacle is the verdict for which an accepted job waits.
type Obstacle struct {
	Verdict
	// Since is when a try first met this cause, after any other.
	Since scheduling.Instant `json:"since"`
	// Blocked says that it has lasted for the lapse, with no end in sight. The job goes on waiting, but clients needn't.
	Blocked bool `json:"blocked,omitzero"`
}

// Meet returns the obstacle of a job after another try, given that of the last try or nil. Its outcome is Never once no
// site has been fit for the lapse.
func Meet(last *Obstacle, v Verdict, now scheduling.Instant, lapse scheduling.Span) Obstacle {
	o := Obstacle{Verdict: v, Since: now}
	if last != nil && last.Cause == v.Cause {
		o.Since = last.Since
	}
	if v.Cause == Unfit && v.Outcome == Later {
		o.Until = o.Since.Add(lapse)
		if now >= o.Until {
			o.Outcome = Never
		}
	}
	o.Blocked = v.MayLastForEver(now) && now.Sub(o.Since) >= lapse
	return o
}

// MayLastForEver reports whether an obstacle may stay until the job's user does something. A drain or an outage ends
// without her, however long it takes. A job that another waits for has an obstacle of its own.
func (v Verdict) MayLastForEver(now scheduling.Instant) bool {
	return v.Passes() && v.Until <= now && !v.Occupied && slices.Contains([]Cause{Funds, Quota}, v.Cause)
}

// NextTry is when to try again. The pause grows with the time that the job has waited.
func (o Obstacle) NextTry(now scheduling.Instant) scheduling.Instant {
	next := now.Add(min(max(now.Sub(o.Since), MinPause), o.Cause.info().maxPause))
	if o.Until > now {
		return min(next, o.Until)
	}
	return next
}
