package setup

import (
	"errors"
	"fmt"
	"os"

	yaml "sigs.k8s.io/yaml"

	"starling/cmd/starling/internal/login"
	"starling/node/config"
)

// invitation is what another site needs to join: a secret, since whoever has it is that node.
type invitation struct {
	Name        string             `json:"name"`
	Join        []string           `json:"join"`
	Network     string             `json:"network"`
	CA          string             `json:"ca"`
	Certificate string             `json:"certificate"`
	Key         string             `json:"key"`
	GossipKeys  string             `json:"gossipKeys"`
	Issuers     []invitedIssuer    `json:"issuers"`
	Users       []invitedRule      `json:"users"`
	Proposals   []invitedProposals `json:"proposals,omitempty"`
	Managers    []invitedProposals `json:"managers,omitempty"`
	Payer       string             `json:"payer,omitempty"`
	Failover    bool               `json:"failover,omitempty"`
}

// invitedProposals is a rule of auth.proposals or auth.managers, with the keys of the configuration.
type invitedProposals struct {
	Group    string `json:"group"`
	Proposal string `json:"proposal,omitempty"`
	Issuer   string `json:"issuer,omitempty"`
}

// invitedIssuer is one that all nodes believe.
type invitedIssuer struct {
	URL          string   `json:"url"`
	Prefix       string   `json:"prefix,omitempty"`
	CA           string   `json:"ca,omitempty"` // PEM
	AllowPrivate bool     `json:"allowPrivate,omitempty"`
	Groups       []string `json:"groups,omitempty"`
	Namespaces   []string `json:"namespaces,omitempty"`
	ClientID     string   `json:"clientID,omitempty"`
	Scopes       []string `json:"scopes,omitempty"`
}

// invitedRule is a rule that makes somebody a user.
type invitedRule struct {
	Group      string `json:"group,omitempty"`
	Capability string `json:"capability,omitempty"`
	User       string `json:"user,omitempty"`
	Issuer     string `json:"issuer,omitempty"`
}

const invitationHead = "# An invitation for one node, with its key: keep it secret, and delete it afterwards.\n# starling init --join FILE\n"

func (i invitation) text() ([]byte, error) {
	text, err := yaml.Marshal(i)
	return append([]byte(invitationHead), text...), err
}

func readInvitation(path string) (i invitation, err error) {
	text, err := login.ReadPrivate(path)
	if err != nil {
		return i, fmt.Errorf("read the invitation: %w", err)
	}
	if yaml.UnmarshalStrict(text, &i) != nil || i.Name == "" || len(i.Join) == 0 || i.Key == "" || len(i.Issuers) == 0 { // an error may show the key
		return i, fmt.Errorf("%s is no invitation: `starling invite NAME` makes one at a node of the federation", path)
	}
	return i, nil
}

// inviteTo takes from a node's configuration what all nodes have in common.
func inviteTo(c config.Config) (i invitation, err error) {
	if c.Federation.Alone() {
		return i, errors.New("this node is in no federation: its configuration has no federation.gossip")
	}
	if len(c.Auth.Issuers) == 0 {
		return i, errors.New("the new node would have no issuer for its users: add one to auth.issuers of this node first")
	}
	i.Join, i.Network = []string{c.Federation.GossipAdvertise}, c.Federation.Network
	if i.Join[0] == "" {
		i.Join[0] = c.Federation.Gossip
	}
	for _, issuer := range c.Auth.Issuers {
		invited := invitedIssuer{
			URL: issuer.URL, Prefix: issuer.Prefix, AllowPrivate: issuer.AllowPrivate, Groups: issuer.Groups, Namespaces: issuer.Namespaces,
			ClientID: issuer.Login.ClientID, Scopes: issuer.Login.Scopes,
		}
		if issuer.CA != "" {
			text, err := os.ReadFile(issuer.CA)
			if err != nil {
				return i, err
			}
			invited.CA = string(text)
		}
		i.Issuers = append(i.Issuers, invited)
	}
	for _, rule := range c.Auth.Proposals {
		i.Proposals = append(i.Proposals, invitedProposals{string(rule.Group), rule.Proposal, rule.Issuer})
	}
	for _, rule := range c.Auth.Managers {
		i.Managers = append(i.Managers, invitedProposals{string(rule.Group), rule.Proposal, rule.Issuer})
	}
	if c.Auth.Payer != "personal" { // older programs refuse an invitation with a key that they don't know
		i.Payer = c.Auth.Payer
	}
	i.Failover = c.Auth.Failover
	for _, rule := range c.Auth.Roles {
		if rule.Role == "user" {
			i.Users = append(i.Users, invitedRule{Group: rule.Group, Capability: rule.Capability, User: rule.User, Issuer: rule.Issuer})
		}
	}
	return i, nil
}
