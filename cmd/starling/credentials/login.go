package credentials

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/spf13/cobra"

	"starling/accounting"
	"starling/api/client"
	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/display"
	"starling/cmd/starling/internal/login"
)

// loginFlags are what the flags of `starling login` say.
type loginFlags struct {
	issuer, client, audience string
	scopes                   []string
}

func NewLogin(a *cli.App) *cobra.Command {
	var f loginFlags
	cmd := &cobra.Command{
		Use:   "login",
		Short: "Log in, so that a node accepts your requests",
		Long: `Log in at the node that is given by --node. starling login shows a web address and a
code. Open the address in any browser, enter the code and confirm.

The login is stored in your configuration directory, in starling/logins (mode
0600), and renews itself. Other commands then use this node without --node,
and trust the CA that you gave with --ca.
If the node is unreachable, commands switch to one of its failover nodes, unless
STARLING_FAILOVER is off.`,
		Example: `  starling login --node https://broker.example.org
  starling login --issuer https://iam.example.org/`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return logIn(a, cmd.Context(), f) },
	}
	flags := cmd.Flags()
	flags.StringVar(&f.issuer, "issuer", "", "URL of the issuer (the service where you log in); needed only if the node lists several issuers, or none")
	flags.StringVar(&f.client, "client", "", "OAuth client id (default: the node's choice)")
	flags.StringVar(&f.audience, "audience", "", "audience (intended recipient) of the token, if the audience differs from the node's URL")
	flags.StringSliceVar(&f.scopes, "scope", nil, "scopes of the token (default: the node's choice)")
	return cmd
}

// usualScopes are asked for where nobody has said: who somebody is, and a login
// that can be refreshed.
var usualScopes = []string{"openid", "profile", "offline_access"}

// groupScopes are those for which issuers put groups into tokens: INDIGO IAM and others of the WLCG
// profile, and EGI Check-in.
var groupScopes = []string{"wlcg.groups", "eduperson_entitlement"}

// logIn gets and keeps a login for the chosen node.
func logIn(a *cli.App, ctx context.Context, f loginFlags) error {
	c, err := client.New(a.NodeURL(), a.Timeout)
	if err != nil {
		return cli.Usage("--node: %v", err)
	}
	if err := login.Secure(c.Base); err != nil {
		return cli.Usage("--node: %v", err)
	}
	origin, err := login.Origin(c.Base)
	if err != nil {
		return cli.Usage("--node: %v", err)
	}
	logins, err := a.Logins()
	if err != nil {
		return err
	}
	issuers, err := a.Issuers()
	if err != nil {
		return err
	}
	authorities, err := a.Authorities()
	if err != nil {
		return err
	}
	if authorities != nil {
		c.Trust(authorities)
	}
	offer, resource, err := findOffer(ctx, issuers, c.Base, f)
	if errors.Is(err, login.ErrNoIssuers) && f.issuer == "" {
		if who, refused := c.Whoami(ctx); refused == nil && who.User != "" {
			cli.Say(a.Err, "you need no login at %s: it already knows you as %s", display.Clean(cmp.Or(who.Node, origin)), display.Clean(who.User))
			return errors.Join(rememberCA(a, logins, origin), logins.SetDefault(login.NewDefault(c.Base, who.Alternates)))
		}
	}
	if err != nil {
		return err
	}
	issuer, err := issuers.Discover(ctx, offer.Issuer)
	if err != nil {
		return err
	}
	warnOfSkew(a, issuer.Skew)
	optional := groupScopes
	if len(f.scopes) > 0 { // somebody wants just these
		optional = nil
	}
	device, err := issuer.Begin(ctx, login.Want{Client: offer.Client, Scopes: offer.Scopes, Optional: optional, Resource: resource})
	if err != nil {
		return err
	}
	showCode(a, device)
	token, err := issuer.Wait(ctx, device)
	if err != nil {
		return err
	}
	if _, err := logins.Keep(ctx, login.Login{
		Node: origin, Issuer: issuer.URL, Client: offer.Client, Resource: resource,
		Access: token.Access, Refresh: token.Refresh, Since: a.Now(), Expires: token.Expires,
	}); err != nil {
		return err
	}
	if err := rememberCA(a, logins, origin); err != nil {
		return err
	}
	// Whether it is any good, the node says.
	found, err := a.Connect()
	if err != nil {
		return err
	}
	who, err := found.OwnNode().Whoami(ctx)
	if err != nil {
		return errors.Join(errors.New("the issuer accepted the login, but the node refuses its token"), err)
	}
	if err := logins.SetDefault(login.NewDefault(c.Base, who.Alternates)); err != nil {
		return err
	}
	if a.ForPrograms() {
		return a.WriteDocument(who)
	}
	user := accounting.Party{ID: accounting.OwnerID(who.User), Name: who.UserName}
	cli.Say(a.Err, "logged in as %s at %s", display.Clean(user.Label()), display.Clean(cmp.Or(who.Node, origin)))
	if token.Refresh.IsZero() && !token.Expires.IsZero() {
		cli.Say(a.Err, "the login expires at %s: this issuer doesn't renew logins", display.Instant(token.Expires, a.Now()))
	}
	return nil
}

// rememberCA also takes that of STARLING_CA, which cron won't set. If none is given, an earlier login's stays.
func rememberCA(a *cli.App, logins login.Store, origin string) error {
	certificates, err := a.CA()
	if err != nil || len(certificates) == 0 {
		return err
	}
	return logins.KeepCA(origin, certificates)
}

// findOffer finds where to log in, and for which resource: what the node says, or
// the flags where it says nothing.
func findOffer(ctx context.Context, issuers login.Caller, node string, f loginFlags) (login.Offer, string, error) {
	said, err := issuers.Named(ctx, node)
	resource := node
	var offer login.Offer
	switch {
	case errors.Is(err, login.ErrNoIssuers) && f.issuer != "" && f.client != "":
		offer = login.Offer{Issuer: f.issuer, Client: f.client}
	case err != nil:
		return offer, "", err
	default:
		resource = said.URL
		if offer, err = said.Choose(f.issuer, f.client); err != nil {
			return offer, "", err
		}
	}
	if len(f.scopes) > 0 {
		offer.Scopes = f.scopes
	}
	if len(offer.Scopes) == 0 {
		offer.Scopes = usualScopes
	}
	return offer, cmp.Or(f.audience, resource), nil
}

// showCode tells the user what to do.
func showCode(a *cli.App, d *login.Device) {
	cli.Say(a.Err, "open   %s", d.Page)
	cli.Say(a.Err, "enter  %s", d.UserCode)
	if d.WholePage != "" {
		cli.Say(a.Err, "or     %s", d.WholePage)
	}
	cli.Say(a.Err, "and confirm; the code is valid until %s (%s)", display.Instant(d.Expires, a.Now()), display.In(d.Expires, a.Now()))
}

// muchSkew is by how much clocks may differ before somebody is told: nodes allow
// for half a minute.
const muchSkew = 30 * time.Second

func warnOfSkew(a *cli.App, ahead time.Duration) {
	switch {
	case ahead > muchSkew:
		cli.Say(a.Err, "this machine's clock is %s behind the issuer's", display.Duration(ahead))
	case ahead < -muchSkew:
		cli.Say(a.Err, "this machine's clock is %s ahead of the issuer's", display.Duration(-ahead))
	}
}
