package credentials

import (
	"cmp"
	"context"
	"os"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"starling/api/auth"
	"starling/api/auth/issuer"
	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/login"
	"starling/federation/identity"
)

// tokenFlags are what the flags of `starling token` say.
type tokenFlags struct {
	user, email        string
	groups, roles      []string
	data               string
	issuer, secretFile string
	audience           string
	scopes             []string
	lifetime           time.Duration
	save               bool
}

func NewToken(a *cli.App) *cobra.Command {
	var f tokenFlags
	cmd := &cobra.Command{
		Use:   "token --user NAME [--data DIR | --issuer DIR|URL]",
		Short: "Issue a token, for development",
		Long: `Issue a token for a user, for development. There are two kinds:

  - With --data, the token is for the node that has this data directory.
  - With --issuer, the token comes from starling issuer. Every node that trusts
    that issuer accepts the token, and assigns the user's roles.

If you give a directory, the node or issuer that owns the directory doesn't have to be
running. Anybody who can read the directory can issue tokens. If you give the URL of an
issuer, you also need --issuer-secret-file, which names the file admin.secret in the
issuer's directory.`,
		Example: `  starling token --user alice --groups ska --data ./starling-data --save
  starling token --user alice --groups ska/pulsars --issuer ./starling-issuer
  starling token --user alice --issuer http://127.0.0.1:7780 \
      --issuer-secret-file ` + issuer.SecretFile + ` --audience https://broker.example.org`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if f.user == "" {
				return cli.Usage("--user: the name is empty")
			}
			if err := f.fit(cmd.Flags().Changed); err != nil {
				return err
			}
			token, err := issueToken(a, cmd.Context(), f)
			if err != nil {
				return err
			}
			if !f.save && a.ForPrograms() {
				return a.WriteDocument(map[string]string{"token": token})
			}
			if !f.save {
				cli.Say(a.Out, "%s", token)
				return nil
			}
			return saveToken(a, cmd.Context(), token)
		},
	}
	flags := cmd.Flags()
	flags.StringVar(&f.user, "user", "", "name of the user")
	flags.StringVar(&f.email, "email", "", "verified mail address of the user; can't be used with --issuer")
	flags.StringSliceVar(&f.groups, "groups", nil, "groups of the user")
	flags.StringSliceVar(&f.roles, "roles", nil, "roles of the user: user, executor, operator, auditor, accountant (default: user); can't be used with --issuer")
	flags.StringVar(&f.data, "data", "./starling-data", "data directory of the node")
	flags.StringVar(&f.issuer, "issuer", "", "directory or URL of an issuer (starling issuer)")
	flags.StringVar(&f.secretFile, "issuer-secret-file", "", "file with the issuer's administrator secret, if --issuer is a URL")
	flags.StringVar(&f.audience, "audience", "", "audience (intended recipient) of the token (default: the URL of --node); only with --issuer")
	flags.StringSliceVar(&f.scopes, "scope", nil, "scopes of the token; only with --issuer")
	flags.DurationVar(&f.lifetime, "for", 24*time.Hour, "how long the token is valid")
	flags.BoolVar(&f.save, "save", false, "store the token as your login for --node, instead of printing it")
	_ = cmd.MarkFlagRequired("user")
	cmd.MarkFlagsMutuallyExclusive("data", "issuer")
	_ = cmd.MarkFlagDirname("data")
	return cmd
}

// fit finds flags that are for tokens of the other kind.
func (f tokenFlags) fit(given func(string) bool) error {
	if f.issuer != "" && given("roles") {
		return cli.Usage("--roles: an issuer's tokens contain no roles; the node's configuration assigns them (auth.roles)")
	}
	if f.issuer != "" && given("email") {
		return cli.Usage("--email works only together with --data")
	}
	if f.issuer != "" {
		return nil
	}
	for _, name := range []string{"audience", "scope", "issuer-secret-file"} {
		if given(name) {
			return cli.Usage("--%s works only together with --issuer", name)
		}
	}
	return nil
}

// issueToken makes the token that the flags ask for.
func issueToken(a *cli.App, ctx context.Context, f tokenFlags) (string, error) {
	if f.issuer == "" {
		return nodeToken(a, f)
	}
	audience := cmp.Or(f.audience, a.NamedNode())
	if strings.HasPrefix(f.issuer, "http://") || strings.HasPrefix(f.issuer, "https://") {
		return remoteToken(a, ctx, f, audience)
	}
	dir, err := issuer.OpenDirectory(f.issuer, a.Now)
	if err != nil {
		return "", err
	}
	return dir.Issue(issuer.Grant{
		User: f.user, Groups: f.groups, Audience: []string{audience}, Scope: f.scopes, Client: issuer.PublicClient,
	}, f.lifetime)
}

// nodeToken signs one with the key of a node's directory.
func nodeToken(a *cli.App, f tokenFlags) (string, error) {
	// The key is made where there is none, but not just anywhere.
	if info, err := os.Stat(f.data); err != nil || !info.IsDir() {
		return "", cli.Usage("--data: there is no directory %s; give the data directory of the node that the token is for", f.data)
	}
	own, err := auth.LoadIssuer(f.data)
	if err != nil {
		return "", err
	}
	grant := auth.Grant{User: f.user, Groups: f.groups, Proposal: a.Proposal, Email: f.email}
	for _, role := range f.roles {
		grant.Roles = append(grant.Roles, identity.Role(role))
	}
	return own.Issue(grant, a.Now(), f.lifetime)
}

// remoteToken asks an issuer for one, as its administrator.
func remoteToken(a *cli.App, ctx context.Context, f tokenFlags, audience string) (string, error) {
	if f.secretFile == "" {
		return "", cli.Usage("--issuer-secret-file is missing: when --issuer is a URL, pass the file %s from the issuer's directory", issuer.SecretFile)
	}
	secret, err := issuer.ReadSecret(f.secretFile)
	if err != nil {
		return "", err
	}
	issuers, err := a.Issuers()
	if err != nil {
		return "", err
	}
	found, err := issuers.Discover(ctx, f.issuer)
	if err != nil {
		return "", err
	}
	token, err := found.ByName(ctx, issuer.GrantName, issuer.AdminClient, identity.NewSecret(secret), login.Name{
		User: f.user, Groups: f.groups, Audience: audience, Scope: strings.Join(f.scopes, " "), For: f.lifetime,
	})
	return token.Access.Reveal(), err
}

// saveToken keeps a token for the chosen node.
func saveToken(a *cli.App, ctx context.Context, token string) error {
	origin, err := login.Origin(a.NamedNode())
	if err != nil {
		return cli.Usage("--node: %v", err)
	}
	logins, err := a.Logins()
	if err != nil {
		return err
	}
	_, expires := login.Peek(token)
	path, err := logins.Keep(ctx, login.Login{Node: origin, Access: identity.NewSecret(token), Since: a.Now(), Expires: expires})
	if err != nil {
		return err
	}
	cli.Say(a.Err, "saved in %s; the token will be sent only to %s", path, origin)
	return nil
}
