package credentials

import (
	"context"
	"errors"

	"github.com/spf13/cobra"

	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/display"
	"starling/cmd/starling/internal/login"
)

func NewLogout(a *cli.App) *cobra.Command {
	return &cobra.Command{
		Use:   "logout",
		Short: "Delete your login for a node",
		Long: `Delete your login for the node that is given by --node, and revoke the login at the
issuer if the issuer supports that. The issuer is the service at which you logged in.
Your last token may still work until it expires, because not every node asks the issuer
whether a token was revoked.

If the issuer is Keycloak, logging out also revokes the tokens that sites keep for your
unfinished jobs. If a job needs you to log in again, the job's messages tell you so.`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return logOut(a, cmd.Context()) },
	}
}

func logOut(a *cli.App, ctx context.Context) (err error) {
	origin, err := login.Origin(a.NodeURL())
	if err != nil {
		return cli.Usage("--node: %v", err)
	}
	logins, err := a.Logins()
	if err != nil {
		return err
	}
	if err := logins.ForgetDefault(origin); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, logins.ForgetCA(origin)) }() // revoking still needs it
	kept, err := logins.Find(origin)
	if errors.Is(err, login.ErrNone) {
		if a.ForPrograms() {
			return a.WriteDocument(map[string]any{"node": origin, "deleted": false, "revoked": false})
		}
		cli.Say(a.Err, "there is no login for %s", origin)
		return nil
	}
	// One that can't be read is forgotten, too.
	told := false
	var untold error
	if err == nil && kept.Issuer != "" {
		told, untold = revoke(a, ctx, kept)
	}
	if err := logins.Forget(ctx, origin); err != nil {
		return err
	}
	if a.ForPrograms() {
		return errors.Join(a.WriteDocument(map[string]any{"node": origin, "deleted": true, "revoked": told}), untold)
	}
	switch {
	case untold != nil:
		cli.Say(a.Err, "the login for %s was deleted locally, but not revoked at the issuer: %s", origin, display.Clean(untold.Error()))
	case told:
		cli.Say(a.Err, "the login for %s was deleted, and revoked at %s", origin, kept.Issuer)
	default:
		cli.Say(a.Err, "the login for %s was deleted", origin)
	}
	if kept.Lasts() && !told {
		cli.Say(a.Err, "any copy of the login can still be renewed; to prevent that, revoke it in your account at %s", kept.Issuer)
	} else if !kept.Expires.IsZero() && a.Now().Before(kept.Expires) {
		cli.Say(a.Err, "any copy of the login's token remains valid until %s", display.Instant(kept.Expires, a.Now()))
	}
	if told {
		cli.Say(a.Err, "unfinished jobs that need this login may now fail; a job's messages say whether it needs the login")
	}
	return nil
}

func revoke(a *cli.App, ctx context.Context, kept login.Login) (bool, error) {
	issuers, err := a.Issuers()
	if err != nil {
		return false, err
	}
	issuer, err := issuers.Discover(ctx, kept.Issuer)
	if err != nil {
		return false, err
	}
	return issuer.Revoke(ctx, kept)
}
