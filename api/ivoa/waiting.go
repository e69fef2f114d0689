package ivoa

// Waiting says how sure the start of an offer or of a waiting session is, and what it waits for. It is ours.
type Waiting struct {
	// Start is StartReserved or StartEstimated.
	Start string `json:"start"`
	// Ahead counts the queued jobs that go before it. It is absent unless the session is in the queue.
	Ahead *int64 `json:"ahead,omitempty"`
	// Reason is why a session in the queue, or one that is held, hasn't started.
	Reason string `json:"reason,omitempty"`
	// Verdict is the obstacle for which an accepted job waits, if any.
	Verdict *Verdict `json:"verdict,omitempty"`
}

// Verdict says why a job can't start. It is ours.
type Verdict struct {
	// Outcome is "later" or "never".
	Outcome string `json:"outcome"`
	// Cause is the kind of obstacle, such as "quota".
	Cause string `json:"cause"`
	// Until is when the obstacle ends, if that is known.
	Until Time `json:"until,omitzero"`
	// Fits says that a machine which is out of service could run the job.
	Fits bool `json:"fits,omitzero"`
	// Occupied says that other jobs hold what the job needs, and give that up when they end.
	Occupied bool `json:"occupied,omitzero"`
}

// The values of Waiting.Start.
const (
	StartReserved  = "reserved"  // the session has a slot, and starts then or earlier
	StartEstimated = "estimated" // it may start earlier or later
)

// ReasonHeld is the Waiting.Reason of a session that doesn't start until it is released.
const ReasonHeld = "held"

// ReasonDependency is that of a job which is placed when the jobs before it have ended.
const ReasonDependency = "dependency"

// ReasonNoExecutor is the Waiting.Reason of a session whose start is unknown, since no executor that can run it takes work.
const ReasonNoExecutor = "no executor"
