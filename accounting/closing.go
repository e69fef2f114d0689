package accounting

import "slices"

// closingSince is the version of the commands that close periods and delete what is old.
const closingSince = 5

// A Closing moves the attempts of a period that had ended when it began from the record into an archive. Attempts
// that end later stay, and go into the period's next part.
type Closing struct {
	Period Period       `json:"period"`
	Part   int          `json:"part"` // from 1
	State  ClosingState `json:"state"`
	Began  Instant      `json:"began"`
	Node   NodeName     `json:"node"` // where it began
	// Sites have provided or earned something in it. Those that are still members must sign.
	Sites      []NodeName  `json:"sites,omitempty"`
	Seal       Seal        `json:"seal,omitzero"` // from the first signature on
	Signatures []Signature `json:"signatures,omitempty"`
	// Removed counts the attempts that have left the record so far.
	Removed int64 `json:"removed,omitzero"`
}

// ClosingState is how far a closing has come.
type ClosingState string

// The states of a closing, in order.
const (
	Signing  ClosingState = "signing"  // its attempts can't be changed; sites write their archives and sign
	Removing ClosingState = "removing" // all have signed; its attempts are being deleted
	Closed   ClosingState = "closed"
)

// SignedBy reports whether a site has signed.
func (c *Closing) SignedBy(site NodeName) bool {
	return slices.ContainsFunc(c.Signatures, func(s Signature) bool { return s.Node == site })
}

// Awaited returns the sites whose signatures are missing, and whether one more of any member is needed beyond those.
// No site of a federation closes alone, even if all the work was its own: its archive would be the only evidence.
func (c *Closing) Awaited(members []NodeName) (sites []NodeName, witness bool) {
	for _, site := range c.Sites {
		if slices.Contains(members, site) && !c.SignedBy(site) {
			sites = append(sites, site)
		}
	}
	return sites, len(c.Signatures)+len(sites) < min(2, len(members))
}

// A Seal says what an archive holds.
type Seal struct {
	Attempts int64 `json:"attempts"`
	// SHA256 is of the attempts' records in the order of their refs, each with a newline behind it.
	SHA256 string `json:"sha256"`
}

// A Signature is a site's word that it has the archive, and that this is what its copy of the record held.
type Signature struct {
	Node        NodeName `json:"node"`
	Time        Instant  `json:"time"`
	File        string   `json:"file"`        // SHA-256 of the Parquet file that this site wrote
	Certificate []byte   `json:"certificate"` // DER
	Value       []byte   `json:"value"`
	// Authority has issued the certificate, in DER. The federation may have another CA by the time that the next site signs.
	Authority []byte `json:"authority,omitempty"`
}

// BeginClosing begins the next part of a period's archive. While one is under way it does nothing.
type BeginClosing struct {
	Period Period   `json:"period"`
	Node   NodeName `json:"node"`
	Time   Instant  `json:"time"`
}

// SignClosing adds a site's signature. With the last that is needed, the attempts may be deleted.
type SignClosing struct {
	Period    Period    `json:"period"`
	Began     Instant   `json:"began"` // names the closing: a cancelled one has the same part as the next
	Seal      Seal      `json:"seal"`
	Signature Signature `json:"signature"`
}

// authoritiesSince is the version of the commands whose signatures have their CA.
const authoritiesSince = 8

func (c SignClosing) needs() int {
	if len(c.Signature.Authority) > 0 {
		return authoritiesSince
	}
	return closingSince
}

func (c SignClosing) without(int) Command {
	c.Signature.Authority = nil
	return c
}

// CancelClosing gives up a closing that not all have signed.
type CancelClosing struct {
	Period Period  `json:"period"`
	Began  Instant `json:"began"`
}

// AdvanceClosing deletes the next rows of a closing that has all the signatures that it needs. Any node may send it.
type AdvanceClosing struct {
	Period Period `json:"period"`
}

// CountLines adds the next lines of statements to running totals, until all have some. Any node may send it.
type CountLines struct{}

// ExpireAudit deletes audit records of one node.
type ExpireAudit struct {
	Node    NodeName   `json:"node"`
	Records []AuditKey `json:"records"`
}

// An AuditKey names an audit record.
type AuditKey struct {
	Time Instant `json:"time"`
	ID   string  `json:"id"`
}

func (BeginClosing) commandType() string   { return "begin-closing" }
func (SignClosing) commandType() string    { return "sign-closing" }
func (CancelClosing) commandType() string  { return "cancel-closing" }
func (AdvanceClosing) commandType() string { return "advance-closing" }
func (CountLines) commandType() string     { return "count-lines" }
func (ExpireAudit) commandType() string    { return "expire-audit" }

// Validate is described at Command.
func (c BeginClosing) Validate() error {
	const subject = "closing"
	return firstOf(c.Period.ValidateOf(subject), validateName(subject, "node", string(c.Node), maxShort), validateTime(subject, "time", c.Time))
}

// maxCertificate bounds a certificate and a signature, in bytes.
const maxCertificate = 8 << 10

// Validate is described at Command.
func (c SignClosing) Validate() error {
	const subject = "signature"
	s := c.Signature
	return firstOf(
		c.Period.ValidateOf(subject),
		validateTime(subject, "time", s.Time),
		validateName(subject, "node", string(s.Node), maxShort),
		Fingerprint(c.Seal.SHA256).validate(subject),
		optionalName(subject, "file", s.File, 64),
		check(len(s.Authority) <= maxCertificate, subject, "the certificate of its CA is too long"),
		check(c.Seal.Attempts >= 0, subject, "the number of attempts is negative"),
		check(min(len(s.Certificate), len(s.Value)) > 0 && max(len(s.Certificate), len(s.Value)) <= maxCertificate, subject, "its certificate or its value is missing or too long"),
	)
}

// Validate is described at Command.
func (c CancelClosing) Validate() error { return c.Period.ValidateOf("closing") }

// Validate is described at Command.
func (c AdvanceClosing) Validate() error { return c.Period.ValidateOf("closing") }

// Validate is described at Command.
func (CountLines) Validate() error { return nil }

// Validate is described at Command.
func (c ExpireAudit) Validate() error {
	const subject = "expiry of audit records"
	err := firstOf(validateName(subject, "node", string(c.Node), maxShort), check(len(c.Records) <= MaxLimit, subject, "too many records in one command"))
	for i := 0; err == nil && i < len(c.Records); i++ {
		err = validateUUID(subject, "record", c.Records[i].ID)
	}
	return err
}

// An ArchivedAttempt is all that the record held of an attempt.
type ArchivedAttempt struct {
	// HistoryEntry has the notes and the adjustments. What the executor reported is in Updates, as it came.
	HistoryEntry
	Size    Size     `json:"size,omitzero"`
	Updates []Update `json:"updates,omitempty"`
}

// Used is what the attempt used, by its newest correction if it has one.
func (a *ArchivedAttempt) Used() []Quantity {
	if a.Corrected != nil {
		return a.Corrected.Resources
	}
	return a.Resources
}
