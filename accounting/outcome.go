package accounting

// OutcomesSince is the version of the commands from which the record keeps outcomes.
const OutcomesSince = 6

// KeepsOutcomes reports whether every program that can apply a command also keeps outcomes.
func KeepsOutcomes(c Command) bool { return ours.versionOf(c) >= OutcomesSince }

// An Outcome replaces a session's Custody when the session ends, so that any node can answer for it. It is deleted when
// its period is closed, its node expires the session, or its user is erased.
type Outcome struct {
	// Custody is the session's last. Closed and Note are set only if the session was ended without its node.
	Custody
	Phase string  `json:"phase"`
	Time  Instant `json:"time,omitzero"` // 0 if it ended just before the upgrade was finalised
	// RequestAt is the node that has taken a copy of the request.
	RequestAt NodeName `json:"requestAt,omitempty"`
}

// ExpireOutcomes deletes the outcomes of sessions that their node no longer keeps.
type ExpireOutcomes struct {
	Node     NodeName    `json:"node"`
	Sessions []SessionID `json:"sessions"`
}

func (ExpireOutcomes) commandType() string { return "expire-outcomes" }

// Validate is described at Command.
func (c ExpireOutcomes) Validate() error {
	problems := []error{validateNode(c.Node), check(len(c.Sessions) <= MaxLimit, "outcomes", "too many sessions")}
	for _, id := range c.Sessions {
		problems = append(problems, validateUUID("outcomes", "session", string(id)))
	}
	return firstOf(problems...)
}

// TakeRequests says that a node has copied the requests of sessions that have ended, and deletes them from the record.
// The first node to take one keeps it.
type TakeRequests struct {
	Node     NodeName    `json:"node"`
	Sessions []SessionID `json:"sessions"`
}

func (TakeRequests) commandType() string { return "take-requests" }

// Validate is described at Command.
func (c TakeRequests) Validate() error { return ExpireOutcomes(c).Validate() }
