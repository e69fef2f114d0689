package accounting

import "strings"

// erasuresSince is the version of commands that can erase a user.
const erasuresSince = 5

// FreeTextSince is the version from which an erasure can reach free text. Older ones must replay as they were applied.
const FreeTextSince = 6

// PseudonymPrefix begins the id that takes an erased user's place. The rest is random.
const PseudonymPrefix = "erased-"

// An Erasure is what is left to do after a user was erased from the record: each site deletes what only it has.
// The row is deleted when the last one has. It never says which pseudonym is the user's.
type Erasure struct {
	User    OwnerID    `json:"user"`
	Time    Instant    `json:"time"`
	Waiting []NodeName `json:"waiting"`
}

// ConfirmErasure says that a site has deleted its part, or has left the federation.
type ConfirmErasure struct {
	// Time names the erasure: a command with the user's name would put that into the log once more.
	Time Instant  `json:"time"`
	Node NodeName `json:"node"`
}

func (ConfirmErasure) commandType() string { return "confirm-erasure" }

// Validate is described at Command.
func (c ConfirmErasure) Validate() error {
	return firstOf(validateTime("erasure", "time", c.Time), validateName("erasure", "node", string(c.Node), maxShort))
}

func validateErased(user OwnerID) error {
	return firstOf(validateName("erasure", "user", string(user), maxOwnerName),
		check(!strings.HasPrefix(string(user), PseudonymPrefix), "erasure", "that is a pseudonym already"))
}

func validatePseudonym(c Approve) error {
	if c.Motion.Erase == "" {
		return check(c.Pseudonym == "" && !c.FreeText, "approval", "only an erasure has a pseudonym")
	}
	random, is := strings.CutPrefix(string(c.Pseudonym), PseudonymPrefix)
	return check(is && len(random) == 16 && strings.Trim(random, "0123456789abcdef") == "", "approval", "a pseudonym is "+PseudonymPrefix+" and 16 hexadecimal digits")
}
