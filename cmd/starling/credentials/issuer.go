package credentials

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"os"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"
	yaml "sigs.k8s.io/yaml"

	"starling/api/auth/issuer"
	"starling/cmd/starling/daemon"
	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/login"
	"starling/federation/sockets"
	"starling/node/config"
)

// issuerFlags are what the flags of `starling issuer` say.
type issuerFlags struct {
	listen, url, data, profile, algorithm string
	certificate, key                      string
	users, imitate                        string
	clients                               []string
	lifetime                              time.Duration
	insecure                              bool
}

// believes is said on every start: nobody is to mistake it for anything else.
const believes = "THIS ISSUER LETS ANYONE LOG IN: it is for development and tests only"

func NewIssuer(a *cli.App) *cobra.Command {
	var f issuerFlags
	cmd := &cobra.Command{
		Use:   "issuer",
		Short: "Run a login service (token issuer), for development",
		Long: `Run an OpenID Connect issuer until Ctrl-C, for development and tests. The issuer's
login page accepts any user name, so the issuer listens on loopback only, unless
--insecure-development is given.

Nodes accept the tokens if their configuration names this issuer (auth.issuers). Users
get tokens with starling login, and scripts get tokens with starling token --issuer.`,
		Example: `  starling issuer
  starling issuer --users users.yaml --client jodrell:jodrell.secret
  starling token --user alice --groups ska/pulsars --issuer ./starling-issuer

where users.yaml lists who can log in:

  - {name: alice, groups: [ska/pulsars]}
  - {name: bob}`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return issue(a, cmd.Context(), f, daemon.NewLogger(a.Err, config.Log{Level: "info", Format: "text"}))
		},
	}
	flags := cmd.Flags()
	flags.StringVar(&f.listen, "listen", "127.0.0.1:7780", "address to listen on, HOST:PORT")
	flags.StringVar(&f.url, "url", "", `URL of the issuer, also its name in tokens (iss) (default: from --listen)`)
	flags.StringVar(&f.profile, "profile", string(issuer.ProfileWLCG), "the format in which tokens list a user's groups: wlcg or iam")
	flags.StringVar(&f.imitate, "imitate", "", "imitate the logins, tokens and token exchanges of a real issuer: iam (INDIGO IAM) or keycloak")
	flags.StringVar(&f.algorithm, "key", "es256", "algorithm of the token-signing key created at the first start: es256, rs256 or eddsa")
	flags.StringVar(&f.certificate, "tls-cert", "", "TLS certificate, PEM")
	flags.StringVar(&f.key, "tls-key", "", "key of the TLS certificate, PEM")
	flags.StringVar(&f.users, "users", "", "file that lists the users (default: accept any name)")
	flags.StringArrayVar(&f.clients, "client", nil, "OAuth client, ID:SECRETFILE, or ID for a client without a secret; can be repeated (the client starling always exists)")
	flags.DurationVar(&f.lifetime, "for", time.Hour, "how long tokens are valid")
	flags.BoolVar(&f.insecure, "insecure-development", false, "allow an address that other machines can reach; anyone on those machines can then log in as any user")
	cmd.MarkFlagsRequiredTogether("tls-cert", "tls-key")
	_ = cmd.MarkFlagFilename("users", "yaml", "yml", "json")
	_ = cmd.MarkFlagFilename("tls-cert", "pem")
	_ = cmd.MarkFlagFilename("tls-key", "pem", "key")
	cmd.PersistentFlags().StringVar(&f.data, "data", "./starling-issuer", "directory for keys and grants")
	_ = cmd.MarkFlagDirname("data")
	cmd.AddCommand(newIssuerKeys(a, &f.data), newIssuerRotate(a, &f.data), newIssuerWithdraw(a, &f.data))
	return cmd
}

// issue runs an issuer until ctx ends.
func issue(a *cli.App, ctx context.Context, f issuerFlags, log *slog.Logger) (err error) {
	options, err := f.options(a.Now)
	if err != nil {
		return err
	}
	options.Logger = log
	socket, err := daemon.Bind(ctx, sockets.System{}, f.listen)
	if errors.Is(err, syscall.EADDRINUSE) {
		return fmt.Errorf("another program is already listening on %s; choose another address with --listen", f.listen)
	}
	if err != nil {
		return err
	}
	defer socket.Close()
	scheme := "http"
	if f.certificate != "" {
		scheme = "https"
		pair, err := tls.LoadX509KeyPair(f.certificate, f.key)
		if err != nil {
			return fmt.Errorf("--tls-cert, --tls-key: %w", err)
		}
		socket = tls.NewListener(socket, &tls.Config{MinVersion: tls.VersionTLS12, Certificates: []tls.Certificate{pair}})
	}
	options.URL = cmp.Or(f.url, scheme+"://"+socket.Addr().String())
	serves, err := issuer.New(options)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, serves.Close()) }()
	log.Warn("this issuer believes whoever asks: it is for development and tests only", "url", options.URL, "listen", socket.Addr().String())
	// Last, since who waits for the address goes on when it is there.
	cli.Say(a.Out, "%s\n%s\nit is %s, with its keys in %s", believes, strings.Repeat("=", len(believes)), options.URL, f.data)
	return serveIssuer(ctx, socket, serves)
}

// serveIssuer serves until ctx ends. Its timeouts outlast those of the command line, since a login is lost with an answer
// that has the next refresh token.
func serveIssuer(ctx context.Context, socket net.Listener, handler http.Handler) error {
	server := &http.Server{Handler: handler, MaxHeaderBytes: 16 << 10, ReadTimeout: time.Minute, WriteTimeout: time.Minute}
	ended := make(chan error, 1)
	go func() { ended <- server.Serve(socket) }()
	select {
	case err := <-ended:
		return fmt.Errorf("serve: %w", err)
	case <-ctx.Done():
	}
	patience, cancel := context.WithTimeout(context.WithoutCancel(ctx), daemon.Drain)
	defer cancel()
	err := server.Shutdown(patience)
	<-ended
	return err
}

// options are what the flags make of an issuer, but its URL.
func (f issuerFlags) options(now func() time.Time) (issuer.Options, error) {
	var none issuer.Options
	host, _, err := net.SplitHostPort(f.listen)
	if err != nil {
		return none, cli.Usage("--listen: %q is not HOST:PORT", f.listen)
	}
	ip := net.ParseIP(host)
	switch {
	case !login.Loopback(host) && !f.insecure:
		return none, cli.Usage("--listen: other machines can reach %s, and anybody can log in under any name; listen on 127.0.0.1, or add --insecure-development", f.listen)
	case (host == "" || ip != nil && ip.IsUnspecified()) && f.url == "":
		return none, cli.Usage("--url is missing: the address %s has no specific host, so the issuer's URL can't be derived from it", f.listen)
	}
	algorithm, err := algorithmOf(f.algorithm)
	if err != nil {
		return none, err
	}
	clients, err := clientsOf(f.clients)
	if err != nil {
		return none, err
	}
	users, err := usersOf(f.users)
	return issuer.Options{
		Dir: f.data, Identity: issuer.Identity{Profile: issuer.Profile(f.profile)}, Algorithm: algorithm, Imitate: issuer.Product(f.imitate),
		Clients: clients, Users: users, Lifetime: f.lifetime, Now: now,
	}, err
}

func algorithmOf(text string) (issuer.Algorithm, error) {
	for _, algorithm := range issuer.Algorithms() {
		if strings.EqualFold(text, string(algorithm)) {
			return algorithm, nil
		}
	}
	return "", cli.Usage("--key: %q is not es256, rs256 or eddsa", text)
}

// clientsOf reads those of the flags, beside the command line's own.
func clientsOf(flags []string) ([]issuer.Client, error) {
	list := []issuer.Client{{ID: issuer.PublicClient}}
	for _, text := range flags {
		id, file, confidential := strings.Cut(text, ":")
		if at := strings.LastIndex(text, ":"); (id == "https" || id == "http") && strings.HasPrefix(file, "//") && at > len(id) {
			id, file = text[:at], text[at+1:] // Keycloak knows a node by its URL
		}
		client := issuer.Client{ID: id, Rotates: confidential} // as the manual sets up a node's client
		if confidential {
			secret, err := issuer.ReadSecret(file)
			if err != nil {
				return nil, fmt.Errorf("--client %s: %w", id, err)
			}
			client.Secret = secret
		}
		list = append(list, client)
	}
	return list, nil
}

// maxUsersFile bounds the file of users, in bytes.
const maxUsersFile = 1 << 20

func usersOf(path string) ([]issuer.User, error) {
	if path == "" {
		return nil, nil
	}
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, fmt.Errorf("--users: %w", err)
	}
	if len(text) > maxUsersFile {
		return nil, fmt.Errorf("--users: %s is larger than %d bytes", path, maxUsersFile)
	}
	var users []issuer.User
	if err := yaml.UnmarshalStrict(text, &users); err != nil {
		return nil, fmt.Errorf("--users: %s is not a list of users like - {name: alice, groups: [ska]}: %w", path, err)
	}
	if len(users) == 0 {
		return nil, fmt.Errorf("--users: %s lists no users", path)
	}
	return users, nil
}
