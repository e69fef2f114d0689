package accounting

// finaliseSince is the first version of the commands that a federation uses only on an operator's order.
const finaliseSince = 5

// FinaliseUpgrade lets the log take commands of a version. It is encoded as of that version: the log counts the
// version of what it has applied, and older programs can't go past this command.
type FinaliseUpgrade struct {
	Node NodeName `json:"node"` // where it was ordered
	Time Instant  `json:"time"`
	// Version is absent for finaliseSince, whose programs don't know the field.
	Version int `json:"version,omitzero"`
}

func (c FinaliseUpgrade) needs() int { return c.Version }

func (FinaliseUpgrade) commandType() string { return "finalise-upgrade" }

// Validate is described at Command.
func (c FinaliseUpgrade) Validate() error {
	return firstOf(validateName("upgrade", "node", string(c.Node), maxShort), validateTime("upgrade", "time", c.Time),
		check(c.Version == 0 || finaliseSince < c.Version && c.Version <= Version, "upgrade", "there is no such version"))
}

// Finalises reports whether an encoded command is a FinaliseUpgrade.
func Finalises(data []byte) bool {
	c, _ := Decode(data)
	_, is := c.(FinaliseUpgrade)
	return is
}
