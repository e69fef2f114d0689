package accounting

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
)

// sitesSince is the version of the commands by which sites answer for themselves: approvals, tariffs and disputes. From
// this version on, the log also says which node has sent a command.
const sitesSince = 5

// SendersSince is the version that an entry with its sender needs.
const SendersSince = sitesSince

// SpeaksSites reports whether a log whose members all know a version has these commands.
func SpeaksSites(version int) bool { return version >= sitesSince }

// A Motion is an order that concerns all sites, so that no single site may give it. Exactly one field is set.
type Motion struct {
	// Rate sets or removes an exchange rate.
	Rate *ExchangeRate `json:"rate,omitempty"`
	// Grantors names the sites that may allocate.
	Grantors *Grantors `json:"grantors,omitempty"`
	// RequireGrants says whether every site refuses the jobs of proposals and their members that no grant pays for.
	RequireGrants *bool `json:"requireGrants,omitzero"`
	// Revoke makes all nodes refuse a certificate.
	Revoke *Certificate `json:"revoke,omitempty"`
	// Reinstate takes back all revocations of a node's certificates.
	Reinstate NodeName `json:"reinstate,omitempty"`
	// Erase replaces a user by a pseudonym.
	Erase OwnerID `json:"erase,omitempty"`
	// Order describes an order about what a removed site has earned or granted. Only nodes write it; see WitnessesSince.
	Order string `json:"order,omitempty"`
}

// Grantors are the sites that may allocate. Without any, all may.
type Grantors struct {
	Sites []NodeName `json:"sites"` // sorted
}

// Include reports whether a site may allocate.
func (g Grantors) Include(site NodeName) bool {
	return len(g.Sites) == 0 || slices.Contains(g.Sites, site)
}

func (g Grantors) String() string {
	if len(g.Sites) == 0 {
		return "any site"
	}
	return JoinNames(g.Sites)
}

// JoinNames lists nodes for a message.
func JoinNames(nodes []NodeName) string {
	names := make([]string, len(nodes))
	for i, node := range nodes {
		names[i] = string(node)
	}
	return strings.Join(names, ", ")
}

// A Certificate is one of a node.
type Certificate struct {
	Node        NodeName    `json:"node"`
	Fingerprint Fingerprint `json:"fingerprint"`
}

// Subject names what a motion is about. A motion that passes ends the others on its subject.
func (m Motion) Subject() string {
	switch {
	case m.Rate != nil:
		return "rate:" + string(min(m.Rate.Base, m.Rate.Quote)) + "/" + string(max(m.Rate.Base, m.Rate.Quote))
	case m.RequireGrants != nil:
		return "federation:require-grants"
	case m.Revoke != nil:
		return "certificate:" + string(m.Revoke.Fingerprint)
	case m.Reinstate != "":
		return "node:" + string(m.Reinstate)
	case m.Erase != "":
		return User(m.Erase).String()
	case m.Order != "":
		return fmt.Sprintf("order:%x", sha256.Sum256([]byte(m.Order)))
	}
	return "federation:grantors"
}

// String says what a motion would do. Motions with the same subject and the same words are the same.
func (m Motion) String() string {
	switch {
	case m.Rate != nil && m.Rate.Price == "":
		return fmt.Sprintf("remove the rate between %s and %s", min(m.Rate.Base, m.Rate.Quote), max(m.Rate.Base, m.Rate.Quote))
	case m.Rate != nil:
		return "set " + m.Rate.String()
	case m.Revoke != nil:
		return fmt.Sprintf("revoke certificate %.16s of %s", m.Revoke.Fingerprint, m.Revoke.Node)
	case m.Grantors != nil:
		return fmt.Sprintf("let %s allocate", m.Grantors)
	case m.RequireGrants != nil && *m.RequireGrants:
		return "require grants"
	case m.RequireGrants != nil:
		return "require grants no longer"
	case m.Erase != "":
		return "erase " + string(m.Erase)
	case m.Order != "":
		return m.Order
	}
	return "reinstate " + string(m.Reinstate)
}

// maxGrantors bounds the list, which every allocation reads.
const maxGrantors = 256

// Validate checks all that can be checked without the state.
func (m Motion) Validate() error {
	const subject = "motion"
	var problems []error // one for each field that is set
	if m.Rate != nil {
		problems = append(problems, m.Rate.validate())
	}
	if m.Grantors != nil {
		sites := m.Grantors.Sites
		err := check(len(sites) <= maxGrantors && slices.IsSorted(sites), subject, "the sites are too many, or not sorted")
		for _, site := range sites {
			err = firstOf(err, validateName(subject, "site", string(site), maxShort))
		}
		problems = append(problems, err)
	}
	if m.RequireGrants != nil {
		problems = append(problems, nil)
	}
	if m.Revoke != nil {
		problems = append(problems, firstOf(m.Revoke.Fingerprint.validate(subject), validateName(subject, "node", string(m.Revoke.Node), maxShort)))
	}
	if m.Reinstate != "" {
		problems = append(problems, validateName(subject, "node", string(m.Reinstate), maxShort))
	}
	if m.Erase != "" {
		problems = append(problems, validateErased(m.Erase))
	}
	if m.Order != "" {
		problems = append(problems, validateText(subject, "order", m.Order))
	}
	return firstOf(check(len(problems) == 1, subject, "it must have exactly one of rate, grantors, requireGrants, revoke, reinstate and erase"), firstOf(problems...))
}

// Approve is one site's vote for a motion. The motion passes with the approval of a second site.
type Approve struct {
	Motion Motion   `json:"motion"`
	Node   NodeName `json:"node"`
	// Pseudonym is for an erasure: that of the approval with which it passes is taken.
	Pseudonym OwnerID `json:"pseudonym,omitempty"`
	// FreeText says that the erasure also clears the texts of audit records that mention the user; see FreeTextSince.
	FreeText bool `json:"freeText,omitzero"`
	// Alone says that the federation has no other site, so that this approval is enough.
	Alone  bool    `json:"alone,omitzero"`
	Reason string  `json:"reason,omitempty"`
	By     OwnerID `json:"by"`
	Time   Instant `json:"time"`
}

// ApprovalLifetime is how long an approval waits for a second one: seven days.
const ApprovalLifetime Instant = 7 * 24 * 3600 * 1000

func (Approve) commandType() string { return "approve" }

func (c Approve) needs() int {
	if c.Motion.RequireGrants != nil {
		return StatesSince
	}
	if c.Motion.Order != "" {
		return WitnessesSince
	}
	if c.FreeText {
		return FreeTextSince
	}
	return sitesSince
}

// Validate is described at Command.
func (c Approve) Validate() error {
	const subject = "approval"
	return firstOf(
		c.Motion.Validate(),
		validatePseudonym(c),
		validateName(subject, "node", string(c.Node), maxShort),
		validateName(subject, "by", string(c.By), maxOwnerName),
		validateText(subject, "reason", c.Reason),
		check(len(c.Reason) <= maxRevocationReason, subject, "the reason is longer than 500 bytes"),
		validateTime(subject, "time", c.Time),
	)
}

// Rules are what the sites have agreed on, and what waits for a second site.
type Rules struct {
	Rates         []RecordedRate `json:"rates"`
	Grantors      []NodeName     `json:"grantors"` // none: every site may allocate
	RequireGrants bool           `json:"requireGrants,omitzero"`
	Pending       []Approve      `json:"pending"`
	Erasures      []Erasure      `json:"erasures,omitempty"` // that sites are carrying out
}

// A RecordedRate is an exchange rate that is in force.
type RecordedRate struct {
	ExchangeRate
	Time  Instant    `json:"time"`
	Sites []NodeName `json:"sites"` // that approved it
}
