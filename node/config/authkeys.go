package config

import "time"

// Auth is whose word the node takes, and what follows from it.
type Auth struct {
	// For whom tokens must be: their aud has to name one of these. Default: the
	// node's url.
	Audience []string `key:"audience" example:"[https://broker.example.org]"`
	// How far the clocks of issuers and node may differ.
	Leeway time.Duration `key:"leeway" min:"0s" max:"60s"`
	// The issuers of tokens that the node believes: OpenID Connect providers, as
	// INDIGO IAM is. All nodes of a federation should have the same, each with
	// the same prefix, since users are charged under these names everywhere.
	Issuers []Issuer `key:"issuers"`
	// Who may do what. Rules add up, for users of all issuers or of one; whom no
	// rule gives a role may do nothing. {role: user, user: "*"} lets in everybody
	// of every issuer.
	Roles []RoleRule `key:"roles"`
	// Users whose every request this node refuses, also through other nodes, whatever
	// their roles. Their accepted jobs go on until they are cancelled.
	Blocked []BlockedUser `key:"blocked"`
	// Which proposals users may have charged. Rules add up. A request names one
	// by the header Starling-Proposal (--proposal).
	Proposals []ProposalRule `key:"proposals"`
	// Which users manage which proposals. A manager lists, holds and cancels the
	// jobs that her proposal pays for, and gives its members limits. She can
	// charge it only if auth.proposals says so too.
	Managers []ProposalRule `key:"managers"`
	// Whether another node's word is enough to make its user a manager here, so
	// that she works from her own site without proofs. A node that lies could then
	// set members' limits and hold jobs, but change no grant. It has no effect with
	// auth.delegation: exchange.
	ManagersThroughPeers bool `key:"managersThroughPeers"`
	// Who pays for a request that names no proposal: personal, the user's own
	// account; only, the user's proposal, if there is exactly one.
	Payer string `key:"payer" oneof:"personal only"`
	// Executors that sign their own tokens: the name of each, and the public key that
	// `starling keygen executor` has printed. They may run work, and nothing else.
	Executors map[string]string `key:"executors" example:"{lab-7: 11qYAYKxCrfVS/7TyWQHOg7hcvPapiMlrwIaaPcHURo=}"`
	// Whether tokens that are signed with the node's own key are believed
	// (starling token --data). Whoever can read the data directory speaks for
	// anybody then, with any role, and the node says so at every start. With
	// --dev they always are. Otherwise, if there are issuers or other sites, its user
	// alice is local:SITE:alice, with an account of her own, and so are its proposals.
	OwnKey bool `key:"ownKey"`
	// How this node says on whose behalf it asks another: exchange, with a token
	// that the user's issuer gives in exchange for hers, for that node alone;
	// assertion, with a short-lived word of its own; auto, with the former where
	// the issuer does that, else the latter. With exchange it also takes no other
	// node's word.
	Delegation string `key:"delegation" oneof:"auto exchange assertion"`
	// Whether this node sends and accepts proofs that a node has a user's token.
	// Without them, a role other than user counts through another node only by
	// token exchange, or by rolesFrom.
	Proofs bool `key:"proofs"`
	// Whether a token that was exchanged more than once gives roles other than user.
	// Unless the issuer forbids it, every site that gets a token can exchange it for
	// this one. Keycloak's tokens don't show how often, so with false none of its
	// exchanged tokens gives such roles.
	ReexchangedRoles bool `key:"reexchangedRoles"`
	// Whether users continue at other nodes when theirs is unreachable. This node
	// then names the others to its users' clients, and accepts tokens that are for
	// another member's url, with the role user only. `starling init` turns it on.
	Failover bool `key:"failover"`
	// The nodes whose word is enough for roles other than user. Others must prove
	// that they have the user's token. Whoever controls a listed node can act as
	// this site's operator.
	RolesFrom []string `key:"rolesFrom" example:"[jpsrc]"`
}

// BlockedUser is a user whom a node refuses.
type BlockedUser struct {
	// The user's id, as `starling disks` shows it after user:.
	User string `key:"user"`
	// What the user is told.
	Reason string `key:"reason" optional:"yes"`
}

// Issuer is one OpenID Connect provider.
type Issuer struct {
	// Its name, exactly as its tokens have it in iss: an https URL. With --dev,
	// http will do on loopback.
	URL string `key:"url"`
	// What the names of its users here begin with, before the sub of their
	// tokens, so that two issuers' users are never taken for each other. At most
	// one issuer may have none.
	Prefix string `key:"prefix" optional:"yes"`
	// The certificates of the authority that vouches for its server, a PEM file;
	// the system's where absent.
	CA string `key:"ca" optional:"yes"`
	// Whether its server may have a private or loopback address.
	AllowPrivate bool `key:"allowPrivate" optional:"yes"`
	// The claims that groups are read from; groups, wlcg.groups and
	// eduperson_entitlement where absent.
	Groups []string `key:"groups" optional:"yes"`
	// Namespaces of entitlements (AARC-G069) that are its own word on groups: with
	// urn:geant:example.org, urn:geant:example.org:group:ska:pulsars#authority is
	// group ska/pulsars, and with :role=lead before the # ska/pulsars/role=lead.
	// Other entitlements count as they are written only.
	Namespaces []string `key:"namespaces" optional:"yes"`
	// How users log in by it (starling login).
	Login Login `key:"login" optional:"yes"`
	// How the node has tokens of its users exchanged for others, for nodes and
	// data elsewhere (RFC 8693).
	Exchange Exchange `key:"exchange" optional:"yes"`
}

// Login is the public client that `starling login` is at an issuer.
type Login struct {
	// The client's id, registered for the device flow.
	ClientID string `key:"clientID"`
	// The scopes to ask for; openid, profile and offline_access where absent.
	Scopes []string `key:"scopes" optional:"yes"`
}

// Exchange is the confidential client that the node is at an issuer.
type Exchange struct {
	// The client's id, registered for the token exchange.
	ClientID string `key:"clientID"`
	// The file that holds its secret, with mode 0600.
	SecretFile string `key:"secretFile"`
}

// RoleRule gives a role to those whom it describes by one of group, capability
// and user.
type RoleRule struct {
	// The role.
	Role string `key:"role" oneof:"user executor operator auditor accountant"`
	// A group, as ska/pulsars (a leading / doesn't count), or an entitlement as
	// it is written.
	Group string `key:"group" optional:"yes"`
	// A word of the token's scope, as compute.create.
	Capability string `key:"capability" optional:"yes"`
	// A user by the name here, prefix included; "*" is everybody, and for role
	// user only.
	User string `key:"user" optional:"yes"`
	// The issuer that must have said so, by its url; any where absent.
	Issuer string `key:"issuer" optional:"yes"`
}

// ProposalRule gives the members of groups a proposal, to charge or to manage.
type ProposalRule struct {
	// The group. {proposal} in it stands for a part between slashes, or a part
	// of one: ska/proposals/{proposal}.
	Group GroupPattern `key:"group"`
	// The proposal; {proposal} in it is what stood there in the group, and all
	// of it where absent. SKA-{proposal} keeps names of two issuers apart.
	Proposal string `key:"proposal" optional:"yes"`
	// The issuer that must have said so, by its url; any where absent.
	Issuer string `key:"issuer" optional:"yes"`
}
