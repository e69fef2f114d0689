package auth

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"starling/federation/identity"
	"starling/node/config"
)

// ErrNoRole says that somebody is known, but may do nothing here.
var ErrNoRole = errors.New("no rule of this node gives you a role; ask its operator (auth.roles)")

// maxProposals bounds the proposals that somebody may choose from.
const maxProposals = 256

// A Mapping makes callers of this node of what issuers say of somebody, by the
// node's configuration. It doesn't change, and is safe for concurrent use.
type Mapping struct {
	issuers   map[string]config.Issuer // by their names
	executors map[string]string        // the names of those that sign their tokens, by their issuers'
	roles     []config.RoleRule
	proposals []config.ProposalRule
	managers  []config.ProposalRule
	blocked   []config.BlockedUser
	only      bool // whose proposal is the only one pays from it
	site      string
	own       string
	namespace string
	dev       bool

	managersThroughPeers bool
}

// MappingOptions are what a Mapping is made of.
type MappingOptions struct {
	// Rules must have been checked (config.Load).
	Rules config.Auth
	// Site is the node's name, for messages.
	Site string
	// Own is the name of the node's own development issuer, if its word counts;
	// roles and proposal that its tokens claim are granted. Empty: it doesn't.
	Own string
	// Namespace is put before the names of the users and proposals of Own, so that they are none of the issuers'.
	Namespace string
	// Dev believes the development issuers of all nodes so.
	Dev bool
	// Executors are the names of those that sign their own tokens, by what these name as issuer.
	Executors map[string]string
}

// NewMapping returns the mapping that the options describe.
func NewMapping(o MappingOptions) *Mapping {
	m := &Mapping{
		issuers: make(map[string]config.Issuer), proposals: o.Rules.Proposals, managers: o.Rules.Managers, blocked: o.Rules.Blocked,
		only: o.Rules.Payer == "only", site: o.Site, own: o.Own, namespace: o.Namespace, dev: o.Dev, executors: o.Executors,
		managersThroughPeers: o.Rules.ManagersThroughPeers && o.Rules.Delegation != "exchange",
	}
	for _, issuer := range o.Rules.Issuers {
		m.issuers[issuer.URL] = issuer
	}
	for _, rule := range o.Rules.Roles {
		rule.Group = spelling(rule.Group)
		m.roles = append(m.roles, rule)
	}
	return m
}

// Caller returns who a subject is at this node. It says nothing of whether the
// subject was named by who it says: a Verifier, or an assertion, does. The error
// wraps ErrBadToken, or is ErrNoRole or a Blocked.
func (m *Mapping) Caller(s identity.Subject) (identity.Caller, error) {
	c, err := m.byRules(s)
	for _, b := range m.blocked {
		if err == nil && (b.User == c.User || b.User == "user:"+c.User) {
			return identity.Caller{}, Blocked(fmt.Sprintf("the operator of %s has blocked you: %s", cmp.Or(m.site, "this site"), cmp.Or(b.Reason, "ask them why")))
		}
	}
	return c, err
}

// Blocked is the error of a user whom the node's operator has blocked.
type Blocked string

// Error implements error.
func (b Blocked) Error() string { return string(b) }

func (m *Mapping) byRules(s identity.Subject) (identity.Caller, error) {
	if err := checkSubject(s); err != nil {
		return identity.Caller{}, fmt.Errorf("%w: %w", ErrBadToken, err)
	}
	if name, signs := m.executors[s.Issuer]; signs {
		return identity.Caller{User: name, Roles: []identity.Role{identity.RoleExecutor}, Subject: s}, nil
	}
	issuer, configured := m.issuers[s.Issuer]
	development := m.believes(s.Issuer)
	if !configured && !development {
		return identity.Caller{}, fmt.Errorf("%w: its issuer is not known here", ErrBadToken)
	}
	user := issuer.Prefix + s.Name
	if len(user) > maxName {
		return identity.Caller{}, fmt.Errorf("%w: the subject has %d bytes; at most %d", ErrBadToken, len(s.Name), maxName-len(issuer.Prefix))
	}
	if m.namespace != "" && s.Issuer == m.own {
		return m.local(s)
	}
	if issuer.Prefix == "" && m.taken(user) {
		return identity.Caller{}, fmt.Errorf("%w: its subject looks like a user of another issuer", ErrBadToken)
	}
	c := identity.Caller{User: user, Groups: groupsOf(s.Groups, issuer.Namespaces), Subject: s}
	c.Roles = m.rolesOf(c, s, development)
	if len(c.Roles) == 0 {
		return identity.Caller{}, m.noRole(c, issuer)
	}
	c.Proposals, c.Managed = proposalsBy(m.proposals, c), m.managedBy(c)
	if m.only && len(c.Proposals) == 1 {
		c.Proposal = c.Proposals[0]
	}
	if development && s.Claims.Proposal != "" {
		c.Proposal = s.Claims.Proposal
		c.Proposals = union(c.Proposals, c.Proposal)
	}
	return c, nil
}

// local is somebody for whom only this site's own key vouches. Whoever has that key can claim any name, so neither she nor
// her proposals may share an account with those of the issuers (promise 17).
func (m *Mapping) local(s identity.Subject) (identity.Caller, error) {
	if slices.Equal(s.Claims.Roles, []identity.Role{identity.RoleExecutor}) { // which charges nobody
		return identity.Caller{User: s.Name, Roles: s.Claims.Roles, Subject: s}, nil
	}
	c := identity.Caller{User: s.Name, Groups: groupsOf(s.Groups, nil), Subject: s, Namespace: m.namespace}
	c.Roles = m.rolesOf(c, s, true)
	for _, proposal := range m.managedBy(c) {
		c.Managed = append(c.Managed, m.namespace+proposal)
	}
	proposals := proposalsBy(m.proposals, c)
	if m.only && len(proposals) == 1 {
		c.Proposal = m.namespace + proposals[0]
	}
	if s.Claims.Proposal != "" {
		c.Proposal, proposals = m.namespace+s.Claims.Proposal, union(proposals, s.Claims.Proposal)
	}
	for _, proposal := range proposals {
		c.Proposals = append(c.Proposals, m.namespace+proposal)
	}
	if c.User = m.namespace + s.Name; max(len(c.User), len(c.Proposal)) > maxName {
		return identity.Caller{}, fmt.Errorf("%w: its names may have at most %d bytes", ErrBadToken, maxName-len(m.namespace))
	}
	return c, nil
}

// noRole says by what somebody was judged.
func (m *Mapping) noRole(c identity.Caller, issuer config.Issuer) error {
	refusal := fmt.Errorf("%w. You are the user %q", ErrNoRole, c.User)
	switch {
	case !slices.ContainsFunc(m.roles, func(r config.RoleRule) bool { return r.Group != "" }):
		return refusal
	case c.Subject.UnusableGroups != "":
		return fmt.Errorf("%w. Your groups at your issuer's UserInfo can't be used: %s", refusal, c.Subject.UnusableGroups)
	case len(c.Groups) == 0:
		return fmt.Errorf("%w. Your token names no groups (claims looked for: %s), and neither does your issuer's UserInfo: log in with the scope that it wants for them",
			refusal, strings.Join(Trusted{Groups: issuer.Groups}.groupClaims(), ", "))
	}
	const most = 8 // that a message can have
	shown := strings.Join(c.Groups[:min(len(c.Groups), most)], ", ")
	if more := len(c.Groups) - most; more > 0 {
		shown += fmt.Sprintf(" and %d more", more)
	}
	return fmt.Errorf("%w. Your groups here are %s", refusal, shown)
}

// Delegated is the caller on whose behalf another node asks. This node's own issuer and its
// executors never are: nobody else takes their tokens, and whoever says so has made that up.
// A subject that isn't verified gets no role but user, and manages nothing unless the site allows that.
func (m *Mapping) Delegated(s identity.Subject) (identity.Caller, error) {
	if _, executor := m.executors[s.Issuer]; executor || !m.dev && m.own != "" && s.Issuer == m.own {
		return identity.Caller{}, fmt.Errorf("%w: users of this node's own issuer ask here themselves", ErrBadToken)
	}
	c, err := m.Caller(s)
	c.Confine(s.Run)
	if err != nil || s.Verified || m.dev { // in development anybody has any role
		return c, err
	}
	if !m.managersThroughPeers {
		return m.userOnly(c, s.Unproven)
	}
	managed := c.Managed
	c.Managed = nil
	c, err = m.userOnly(c, s.Unproven)
	if err == nil {
		c.Managed = managed
	}
	return c, err
}

// Withheld is the error of a caller whose only roles don't count through another node.
type Withheld string

// Error implements error.
func (w Withheld) Error() string { return string(w) }

// userOnly takes from a caller the roles that a peer's word can't give. She is told the reason, if there is one.
func (m *Mapping) userOnly(c identity.Caller, reason string) (identity.Caller, error) {
	if lost := privileges(c); len(lost) > 0 && reason != "" {
		c.Withheld = fmt.Sprintf("your role %s doesn't count at %s, since %s. Ask its own node", lost[0], cmp.Or(m.site, "that site"), reason)
		if len(lost) == len(c.Managed) {
			c.WithheldOnly = c.Managed
		}
	}
	switch {
	case c.Has(identity.RoleUser):
		c.Demote()
		return c, nil
	case c.Withheld != "":
		return identity.Caller{}, Withheld(c.Withheld)
	}
	return identity.Caller{}, errors.New("another node's word gives no role but user, which you don't have here")
}

// Privileges names the roles other than user that the rules give a subject, and each proposal that she manages.
func (m *Mapping) Privileges(s identity.Subject) []string {
	c, _ := m.Caller(s) // who is refused has none
	return privileges(c)
}

func privileges(c identity.Caller) (names []string) {
	for _, role := range slices.Sorted(slices.Values(c.Roles)) {
		if role != identity.RoleUser {
			names = append(names, string(role))
		}
	}
	for _, proposal := range slices.Sorted(slices.Values(c.Managed)) {
		names = append(names, "manager of "+proposal)
	}
	return names
}

// developer is whom a development node takes for the sender of a request without
// a token.
func (m *Mapping) developer(now time.Time) identity.Subject {
	return identity.Subject{
		Issuer: m.own, Name: DevUser, Expires: now.Add(time.Hour), Claims: identity.Claims{Roles: EveryRole()},
	}
}

// believes reports whether an issuer is a development issuer whose word on roles
// and proposals counts here.
func (m *Mapping) believes(issuer string) bool {
	return issuer != "" && issuer == m.own || m.dev && strings.HasPrefix(issuer, issuerPrefix)
}

// taken reports whether a user's name belongs to the users of an issuer that has
// a prefix.
func (m *Mapping) taken(user string) bool {
	for _, issuer := range m.issuers {
		if issuer.Prefix != "" && strings.HasPrefix(user, issuer.Prefix) {
			return true
		}
	}
	return m.namespace != "" && strings.HasPrefix(user, m.namespace)
}

// rolesOf is what the rules, and the claims of a development issuer, let somebody
// be. A development token that says nothing is a user's.
func (m *Mapping) rolesOf(c identity.Caller, s identity.Subject, development bool) []identity.Role {
	var roles []identity.Role
	for _, rule := range m.roles {
		if rule.Issuer != "" && rule.Issuer != s.Issuer {
			continue
		}
		if rule.User == "*" || rule.User != "" && rule.User == c.User ||
			rule.Group != "" && slices.Contains(c.Groups, rule.Group) ||
			rule.Capability != "" && slices.Contains(s.Capabilities, rule.Capability) {
			roles = union(roles, identity.Role(rule.Role))
		}
	}
	if !development {
		return roles
	}
	roles = union(roles, s.Claims.Roles...)
	if len(roles) == 0 {
		roles = []identity.Role{identity.RoleUser}
	}
	return roles
}

// managedBy are the proposals that a user manages.
func (m *Mapping) managedBy(c identity.Caller) []string {
	if !c.Has(identity.RoleUser) {
		return nil
	}
	return proposalsBy(m.managers, c)
}

// proposalsBy are the proposals that some rules give somebody.
func proposalsBy(rules []config.ProposalRule, c identity.Caller) []string {
	var proposals []string
	for _, rule := range rules {
		if rule.Issuer != "" && rule.Issuer != c.Subject.Issuer {
			continue
		}
		for _, group := range c.Groups {
			proposal, ok := rule.Of(group)
			if !ok || name("proposal", proposal) != nil || len(proposals) == maxProposals {
				continue
			}
			proposals = union(proposals, proposal)
		}
	}
	return proposals
}

// groupsOf are the groups that rules speak of: as the issuer has them but for a
// leading slash, which some write and some don't, and those which its
// entitlements name.
func groupsOf(said, namespaces []string) []string {
	var groups []string
	for _, text := range said {
		groups = union(groups, spelling(text))
		for _, namespace := range namespaces {
			if group, ok := entitlement(text, namespace); ok {
				groups = union(groups, group)
			}
		}
	}
	return groups
}

// spelling is the one of several spellings of a group's name that is used here.
func spelling(group string) string { return strings.TrimPrefix(group, "/") }

// union adds what isn't there yet.
func union[T comparable](set []T, more ...T) []T {
	for _, one := range more {
		if !slices.Contains(set, one) {
			set = append(set, one)
		}
	}
	return set
}
