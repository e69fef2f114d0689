package accounting

// WitnessesSince is the version of the commands from which one site's word no longer makes another silent, and the
// affairs of a removed site take two others.
const WitnessesSince = 6

// AbsenceSince is the version of the commands from which a site keeps its rights after a recovery, and an erasure waits
// for sites that have left, but not for lost attempts.
const AbsenceSince = 8

// ReportSilence lists the sites that a node has called in vain. It replaces the node's last report, and refutes all
// reports about the node itself.
type ReportSilence struct {
	Node   NodeName   `json:"node"`
	Silent []NodeName `json:"silent,omitempty"`
	Time   Instant    `json:"time,omitzero"`
}

func (ReportSilence) commandType() string { return "report-silence" }

// Validate is described at Command.
func (c ReportSilence) Validate() error {
	const subject = "report of silence"
	problems := []error{validateName(subject, "node", string(c.Node), maxShort), check(len(c.Silent) <= MaxLimit, subject, "too many sites")}
	if c.Time != 0 {
		problems = append(problems, validateTime(subject, "time", c.Time))
	}
	for _, site := range c.Silent {
		problems = append(problems, validateName(subject, "site", string(site), maxShort), check(site != c.Node, subject, "it names its own node"))
	}
	return firstOf(problems...)
}

// RecordRemoval says that an operator has taken a site out for good, until that site refutes it. That a site is no
// member doesn't show this: after a recovery, none is until it has joined again.
type RecordRemoval struct {
	Site NodeName `json:"site"`
}

func (RecordRemoval) commandType() string { return "record-removal" }

// Validate is described at Command.
func (c RecordRemoval) Validate() error {
	return validateName("removal", "site", string(c.Site), maxShort)
}
