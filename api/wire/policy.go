package wire

import (
	"time"

	"starling/api/ivoa"
	"starling/federation/identity"
)

// PolicySubject is on whose behalf a policy is checked. What is empty is the
// caller's own where nothing is said of another.
type PolicySubject struct {
	User     string   `json:"user,omitempty"`
	Issuer   string   `json:"issuer,omitempty"`
	Groups   []string `json:"groups,omitempty"`
	Proposal string   `json:"proposal,omitempty"`
}

// IsZero reports whether nobody is named.
func (s PolicySubject) IsZero() bool {
	return s.User == "" && s.Issuer == "" && len(s.Groups) == 0 && s.Proposal == ""
}

// PolicyCheck is what a site's policy says of a request, and how it comes to that.
type PolicyCheck struct {
	Node   identity.NodeName `json:"node"`
	As     PolicySubject     `json:"as"`
	Result ivoa.Result       `json:"result"`
	// Rule is the rule or the quota that has decided; "" where none did.
	Rule string `json:"rule,omitempty"`
	// Messages say why it is NO, or what is cut down.
	Messages []string     `json:"messages,omitempty"`
	Rules    []PolicyStep `json:"rules,omitempty"`
	Caps     []PolicyCap  `json:"caps,omitempty"`
	// Offer is the one for which rules about offers were judged: at the time that was
	// given, as large as is allowed.
	Offer  PolicyOffer   `json:"offer"`
	Quotas []PolicyQuota `json:"quotas,omitempty"`
	// Offline says that no node was asked, so that nobody knows what is used of quotas.
	Offline bool `json:"offline,omitempty"`
}

// PolicyOffer is an offer as rules see it: sizes in cores and GiB.
type PolicyOffer struct {
	Start   time.Time          `json:"start"`
	End     time.Time          `json:"end"`
	Cores   int64              `json:"cores"`
	Memory  int64              `json:"memory"`
	Storage int64              `json:"storage"`
	GPUs    int64              `json:"gpus"`
	Price   map[string]float64 `json:"price,omitempty"`
}

// PolicyStep is the result of one rule.
type PolicyStep struct {
	Rule   string `json:"rule"`
	Then   string `json:"then"`   // allow, deny, cap or queue
	Result string `json:"result"` // match, no match, error, per offer or not reached
	Detail string `json:"detail,omitempty"`
}

// PolicyCap is a limit that a rule sets.
type PolicyCap struct {
	What string  `json:"what"` // cores, memory, storage, gpus, duration or price
	Most float64 `json:"most"` // memory and storage in GiB, the duration in seconds
	Rule string  `json:"rule"`
}

// PolicyQuota is an account's use of one limit.
type PolicyQuota struct {
	Quota string  `json:"quota"`
	For   string  `json:"for"` // the kind of account
	Name  string  `json:"name,omitempty"`
	What  string  `json:"what"`
	Used  float64 `json:"used"`
	Asked float64 `json:"asked"`
	Limit float64 `json:"limit"`
}
