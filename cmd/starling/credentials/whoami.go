package credentials

import (
	"cmp"
	"context"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"starling/api/client"
	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/display"
	"starling/cmd/starling/internal/login"
)

func NewWhoami(a *cli.App) *cobra.Command {
	return &cobra.Command{
		Use:   "whoami",
		Short: "Show your user name, roles and groups at a node",
		Args:  cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			c, err := a.Connect()
			if err != nil {
				return err
			}
			who, err := c.Whoami(cmd.Context())
			if err != nil {
				return err
			}
			token, err := tokenOf(a, cmd.Context(), c)
			if err != nil {
				return err
			}
			if a.ForPrograms() {
				return a.WriteDocument(struct {
					*client.Who
					Token *tokenFacts `json:"token,omitempty"`
				}{who, token})
			}
			showWho(a, c, who, token)
			return nil
		},
	}
}

// tokenFacts are what is known of the token that is sent.
type tokenFacts struct {
	Issuer    string    `json:"issuer,omitempty"`
	Expires   time.Time `json:"expires,omitzero"`
	Refreshed bool      `json:"refreshed"` // by itself
}

// tokenOf tells of the token that was sent, nil if none was.
func tokenOf(a *cli.App, ctx context.Context, c *client.Client) (*tokenFacts, error) {
	if c.Token == nil {
		return nil, nil
	}
	text, err := c.Token(ctx)
	if err != nil || text == "" {
		return nil, err
	}
	facts := &tokenFacts{}
	facts.Issuer, facts.Expires = login.Peek(text)
	logins, err := a.Logins()
	if err != nil {
		return facts, nil
	}
	origin, err := login.Origin(c.Base)
	if err != nil {
		return facts, nil
	}
	// A login is what is sent only if nothing else is.
	if kept, err := logins.Find(origin); err == nil && kept.Access.Reveal() == text {
		facts.Refreshed = kept.Lasts()
		facts.Issuer = cmp.Or(kept.Issuer, facts.Issuer)
		if !kept.Expires.IsZero() {
			facts.Expires = kept.Expires
		}
	}
	return facts, nil
}

func showWho(a *cli.App, c *client.Client, who *client.Who, token *tokenFacts) {
	line := func(name, text string) { cli.Label(a.Out, a.OutWidth, 10, name, text) }
	line("user", who.User)
	line("name", who.UserName)
	line("node", strings.TrimSpace(who.Node+" "+c.Current()))
	line("failover", strings.Join(who.Alternates, ", "))
	line("roles", strings.Join(who.Roles, ", "))
	line("groups", strings.Join(who.Groups, ", "))
	line("paid by", who.Proposal)
	line("may use", strings.Join(who.Proposals, ", "))
	line("manages", strings.Join(who.Manages, ", "))
	if token == nil {
		line("token", "none is sent")
		return
	}
	line("issuer", token.Issuer)
	switch {
	case token.Refreshed:
		line("token", "refreshed by itself; this one ends "+display.Instant(token.Expires, a.Now()))
	case !token.Expires.IsZero():
		line("token", "ends "+display.Instant(token.Expires, a.Now())+" ("+display.In(token.Expires, a.Now())+")")
	}
}
