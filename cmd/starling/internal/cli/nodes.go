package cli

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"starling/api/client"
	"starling/cmd/starling/internal/display"
	"starling/cmd/starling/internal/login"
)

// defaultNode is where `starling serve` listens unless it is told otherwise.
const defaultNode = "http://127.0.0.1:7733"

// splitNodes reads a value of --node or STARLING_NODE. The first URL is the user's own node.
func splitNodes(list string) []string {
	nodes := strings.Split(cmp.Or(list, defaultNode), ",")
	for i, node := range nodes {
		nodes[i] = strings.TrimRight(strings.TrimSpace(node), "/")
	}
	return nodes
}

func (a *App) nodeList() string { return cmp.Or(a.Node, a.Getenv("STARLING_NODE")) }

// NamedNode is the URL of the user's own node, without regard to logins.
func (a *App) NamedNode() string { return splitNodes(a.nodeList())[0] }

// NodeURL is the URL of the user's own node.
func (a *App) NodeURL() string {
	remembered, _ := a.loginNode() // Connect reports the error
	return cmp.Or(remembered.Node, a.NamedNode())
}

// loginNode is the node of the latest login. It doesn't count if a node is named, or a token, which may be for another.
func (a *App) loginNode() (login.Default, error) {
	if cmp.Or(a.nodeList(), a.Token, a.tokenFile, a.Getenv("STARLING_TOKEN")) != "" {
		return login.Default{}, nil
	}
	logins, err := a.Logins()
	if err != nil { // without a home directory, nobody has logged in
		return login.Default{}, nil
	}
	return logins.Default()
}

// addFailover lets a client continue at the other nodes of a list, or at those that the login's node has named.
func (a *App) addFailover(c *client.Client) error {
	remembered, err := a.loginNode()
	if err != nil {
		return err
	}
	switch value := a.Getenv("STARLING_FAILOVER"); value {
	case "off":
		return nil
	case "on", "":
	default:
		return Usage("STARLING_FAILOVER is %q; set it to on or off", value)
	}
	f := client.Failover{Alternates: splitNodes(a.nodeList())[1:], Tokens: map[string]func(context.Context) (string, error){}}
	f.OnSwitch = func(from, to string) {
		if a.ErrWidth > 0 {
			_, _ = a.Err.Write([]byte("\r\x1b[K")) // a status line may be there, which is drawn again
		}
		Say(a.Err, "starling: %s is unreachable; continuing at %s", display.Clean(from), display.Clean(to))
	}
	for _, node := range f.Alternates {
		if err := login.Secure(node); err != nil {
			return Usage("the list of nodes: %v", err)
		}
		if f.Tokens[node], err = a.FindToken(node); err != nil {
			return err
		}
	}
	if remembered.Node != "" {
		f.Alternates = remembered.Alternates
		f.Learn = func(named []string) []string { return a.remember(login.NewDefault(remembered.Node, named)) }
	}
	if f.Learn != nil || len(f.Alternates) > 0 {
		c.FailOver(f)
	}
	return nil
}

// remember stores a node's alternates, unless another login has replaced it, and returns them.
func (a *App) remember(d login.Default) []string {
	stored, _ := a.loginNode()
	if logins, err := a.Logins(); err == nil && stored.Node == d.Node && !slices.Equal(stored.Alternates, d.Alternates) {
		_ = logins.SetDefault(d) // a read-only home keeps the old list
	}
	return d.Alternates
}
