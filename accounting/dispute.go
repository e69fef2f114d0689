package accounting

// A Dispute is a payer's objection to what an attempt was charged. It is open until the site answers, corrects or refunds.
type Dispute struct {
	Ref     Ref        `json:"historyRef"`
	Node    NodeName   `json:"node"` // that ran the attempt
	Payer   Owner      `json:"payer"`
	User    OwnerID    `json:"user"` // whose session it was
	Charged []Quantity `json:"charged,omitempty"`
	Opened  Remark     `json:"opened"`
	Answer  *Remark    `json:"answer,omitempty"`
}

// A Remark is what one side of a dispute says.
type Remark struct {
	Reason string  `json:"reason"`
	By     OwnerID `json:"by"`
	Time   Instant `json:"time"`
}

// SeesDispute reports whether the caller is the session's user, may read the payer's account, or sees everything.
func (c Caller) SeesDispute(d Dispute) bool {
	return c.SeesAccount(d.Payer) || c.SeesAccount(User(d.User))
}

// OpenDispute disputes an attempt's charge. Any node may send it, so that the site in question can't keep it out.
// It takes the place of an earlier dispute that was answered.
type OpenDispute struct {
	Ref Ref `json:"ref"`
	Remark
}

// AnswerDispute closes a dispute, and changes no charge.
type AnswerDispute struct {
	Ref Ref `json:"ref"`
	Remark
}

func (OpenDispute) commandType() string   { return "open-dispute" }
func (AnswerDispute) commandType() string { return "answer-dispute" }

// Validate is described at Command.
func (c OpenDispute) Validate() error { return c.validate(c.Ref) }

// Validate is described at Command.
func (c AnswerDispute) Validate() error { return c.validate(c.Ref) }

func (r Remark) validate(ref Ref) error {
	return validateAdjustment("dispute of attempt "+Clip(string(ref)), AdjustmentID(ref), r.Reason, r.By, r.Time)
}
