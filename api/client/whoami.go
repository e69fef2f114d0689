package client

import "context"

// Who is whom a node takes the caller for.
type Who struct {
	Node      string   `json:"node,omitempty"`
	User      string   `json:"user"`
	UserName  string   `json:"userName,omitempty"` // for people to read
	Roles     []string `json:"roles,omitempty"`
	Groups    []string `json:"groups,omitempty"`
	Proposal  string   `json:"proposal,omitempty"`  // that pays
	Proposals []string `json:"proposals,omitempty"` // that may
	Manages   []string `json:"manages,omitempty"`
	// Alternates are the nodes at which the caller may continue when this one is unreachable.
	Alternates []string `json:"alternates,omitempty"`
}

// Whoami asks the node whom it takes the caller for.
func (c *Client) Whoami(ctx context.Context) (*Who, error) {
	who := new(Who)
	return who, c.getJSON(ctx, "/", nil, who)
}
