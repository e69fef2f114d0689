package daemon

import (
	"context"
	"crypto/x509"
	"fmt"
	"net/http"
	"os"
	"slices"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"starling/accounting"
	"starling/api"
	"starling/api/auth"
	"starling/api/auth/exchange"
	"starling/api/auth/oidc"
	"starling/api/wire"
	"starling/federation/identity"
	"starling/federation/outbound"
	"starling/node/config"
	"starling/node/credentials"
	"starling/node/site"
)

// trust is whose tokens a node believes, and what it makes of their bearers.
type trust struct {
	options Options
	metrics prometheus.Registerer
	// now is what the configuration says at present.
	now atomic.Pointer[belief]
	// engine says on whose behalf the engine of a workflow asks.
	engine func(token string) (caller identity.Caller, is bool, err error)
	// members lists the federation's nodes; it is nil for a node that is alone.
	members func() []wire.Member
	// meet sees each caller before her request is served; it may be nil.
	meet func(context.Context, identity.Caller, site.OwnKey) error
	// exchanges are the issuers that give tokens in exchange for those of their users, by their URLs.
	exchanges map[string]*exchange.Client
}

// belief is what one configuration says of whom to trust. It doesn't change.
type belief struct {
	bearer    auth.Bearer
	issuers   []api.Issuer
	sources   []source
	ownKey    site.OwnKey
	rolesFrom []string // the peers whose word for roles counts
	proofs    bool     // are sent and accepted
	failover  bool
}

// source is an issuer, as it was configured when it was first asked.
type source struct {
	config.Issuer
	*oidc.Provider
}

// openTrust begins to ask the configured issuers for their keys; none of them has
// to be there.
func openTrust(o Options, metrics prometheus.Registerer, stops *stack) (*trust, error) {
	t := &trust{options: o, metrics: metrics, exchanges: map[string]*exchange.Client{}}
	t.now.Store(&belief{ownKey: site.OwnKey{Prefixed: o.hadPrefix}})
	stops.push(func() error { t.drop(t.now.Load().sources); return nil })
	if err := t.follow(o.Config); err != nil {
		return nil, err
	}
	for _, s := range t.now.Load().sources {
		if s.Exchange.ClientID == "" {
			continue
		}
		client, err := issuerClient(o, s.Issuer)
		if err != nil {
			return nil, err
		}
		if t.exchanges[s.URL], err = newExchange(o, s.Issuer, s.Provider, client); err != nil {
			return nil, err
		}
	}
	if o.Config.Auth.OwnKey && !o.Config.Dev {
		o.Log.Warn("auth.ownKey is set: whoever can read the data directory can be any user, with any role", "data", o.Config.Data)
	}
	return t, nil
}

// follow has the node trust whom a configuration names. With an error nothing has changed.
func (t *trust) follow(c config.Config) error {
	clients := map[string]*http.Client{}
	before := t.now.Load().sources
	for _, issuer := range c.Auth.Issuers {
		if !slices.ContainsFunc(before, func(s source) bool { return s.reaches(issuer) }) {
			client, err := issuerClient(t.options, issuer)
			if err != nil {
				return err
			}
			clients[issuer.URL] = client
		}
	}
	mapping := auth.MappingOptions{Rules: c.Auth, Site: c.Name, Dev: c.Dev, Executors: map[string]string{}}
	var trusted []auth.Trusted
	for name, text := range c.Auth.Executors {
		key, err := auth.ParseExecutorPublicKey(text)
		if err != nil {
			return fmt.Errorf("auth.executors.%s: %w", name, err)
		}
		mapping.Executors[key.Issuer()] = name
		trusted = append(trusted, auth.Executor(key, append(slices.Clone(c.Auth.Audience), c.URL)))
	}
	next := &belief{rolesFrom: c.Auth.RolesFrom, proofs: c.Auth.Proofs, failover: c.Auth.Failover}
	if c.Dev || c.Auth.OwnKey { // the node's own key counts in development, or where configuration says so
		own, err := auth.LoadIssuer(c.Data)
		if err != nil {
			return err
		}
		mapping.Own = own.Name()
		// The prefix comes when the ledger has users whom others vouch for. It stays, or users would lose their data.
		if !c.Dev && (len(c.Auth.Issuers) > 0 || !c.Federation.Alone() || t.now.Load().ownKey.Prefixed) {
			mapping.Namespace = accounting.LocalPrefix(accounting.NodeName(c.Name))
		}
		next.ownKey = site.OwnKey{Issuer: own.Name(), Prefixed: mapping.Namespace != ""}
		trusted = append(trusted, own.Trusted())
	}
	t.drop(slices.DeleteFunc(slices.Clone(before), func(s source) bool { return slices.ContainsFunc(c.Auth.Issuers, s.reaches) }))
	for _, issuer := range c.Auth.Issuers {
		at := slices.IndexFunc(before, func(s source) bool { return s.reaches(issuer) })
		if at >= 0 {
			next.sources = append(next.sources, source{issuer, before[at].Provider})
		} else {
			provider, err := oidc.Open(oidc.Options{Issuer: issuer.URL, Client: clients[issuer.URL], Insecure: c.Dev, Logger: t.options.Log, Metrics: t.metrics, Now: t.options.Now})
			if err != nil {
				t.drop(next.sources)
				return err
			}
			next.sources = append(next.sources, source{issuer, provider})
		}
		next.ownKey.OtherPrefixes = append(next.ownKey.OtherPrefixes, issuer.Prefix)
		provider := next.sources[len(next.sources)-1].Provider
		trusted = append(trusted, auth.Trusted{
			Name: issuer.URL, Audiences: c.Auth.Audience, Keys: provider, Groups: issuer.Groups, UserInfo: provider.UserInfo,
			ExchangeClient: issuer.Exchange.ClientID, LoginClient: issuer.Login.ClientID, GroupsRequired: c.RestrictsByGroup(),
		})
		next.issuers = append(next.issuers, api.Issuer{
			URL: issuer.URL, ClientID: issuer.Login.ClientID, Scopes: issuer.Login.Scopes,
			Endpoints: func(ctx context.Context) (authorization, token, revocation, endSession string) {
				at, _ := provider.Endpoints(ctx) // it has none until it answers
				return at.Authorization, at.Token, at.Revocation, at.EndSession
			},
		})
	}
	next.bearer = auth.Bearer{
		Verifier: auth.NewVerifier(t.options.Now, c.Auth.Leeway, trusted...), Mapping: auth.NewMapping(mapping), Dev: c.Dev,
		Unaddressed: api.ShowsMetrics, DistrustReexchanged: !c.Auth.ReexchangedRoles,
	}
	t.now.Store(next)
	return nil
}

// reaches reports whether an issuer is reached in the same way as this one.
func (s source) reaches(other config.Issuer) bool {
	return s.URL == other.URL && s.CA == other.CA && s.AllowPrivate == other.AllowPrivate
}

func (t *trust) drop(sources []source) {
	for _, s := range sources {
		s.Close()
	}
}

// Authenticate is described at api.Authenticator.
func (t *trust) Authenticate(r *http.Request) (identity.Caller, error) {
	now := t.now.Load()
	bearer := now.bearer
	bearer.Engine = t.engine
	if now.failover && t.members != nil {
		bearer.Peers = t.peers
	}
	caller, err := bearer.Authenticate(r)
	if err != nil || t.meet == nil {
		return caller, err
	}
	if err := t.meet(r.Context(), caller, now.ownKey); err != nil {
		return identity.Caller{}, fmt.Errorf("%w: %w", auth.ErrUnavailable, err)
	}
	return caller, nil
}

// Delegated is described at api.Mapping.
func (t *trust) Delegated(s identity.Subject) (identity.Caller, error) {
	return t.now.Load().bearer.Mapping.Delegated(s)
}

// troubles are the issuers that don't answer, for /readyz.
func (t *trust) troubles() []string {
	var all []string
	for _, s := range t.now.Load().sources {
		if err := s.Trouble(); err != nil {
			all = append(all, err.Error())
		}
	}
	return all
}

// issuerClient is the way to one issuer.
func issuerClient(o Options, issuer config.Issuer) (*http.Client, error) {
	if o.IssuerClient != nil {
		return o.IssuerClient, nil
	}
	c := o.Config
	options := c.Outbound.Apply(outbound.Options{
		AllowPrivate: c.Dev || issuer.AllowPrivate, PrivateKey: "allowPrivate of the issuer, in auth.issuers", HTTPS: !c.Dev,
		Connect: 5 * time.Second, Headers: 5 * time.Second, Whole: 10 * time.Second, MaxBody: 1 << 20, Patience: 5 * time.Second, Now: o.Now,
	})
	var err error
	if options.RootCAs, err = authority(issuer.CA); err != nil {
		return nil, fmt.Errorf("read the authority of issuer %s (auth.issuers, ca): %w", issuer.URL, err)
	}
	return outbound.New(options), nil
}

// authority reads the certificates of an authority from a PEM file; nil, for the
// system's, where there is no file.
func authority(file string) (*x509.CertPool, error) {
	if file == "" {
		return nil, nil
	}
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	pool := x509.NewCertPool()
	if !pool.AppendCertsFromPEM(text) {
		return nil, fmt.Errorf("%s holds no certificate in PEM", file)
	}
	return pool, nil
}

// newExchange makes what gets tokens of an issuer in exchange for those of its
// users.
func newExchange(o Options, issuer config.Issuer, provider *oidc.Provider, client *http.Client) (*exchange.Client, error) {
	secret := exchange.SecretFile(issuer.Exchange.SecretFile)
	if _, err := secret(); err != nil {
		return nil, fmt.Errorf("issuer %s (auth.issuers, exchange): %w", issuer.URL, err)
	}
	return exchange.New(exchange.Options{
		Issuer: issuer.URL, ClientID: issuer.Exchange.ClientID, Secret: secret, HTTP: client, Now: o.Now,
		Endpoint: func(ctx context.Context) (exchange.Endpoint, error) {
			at, err := provider.Endpoints(ctx)
			return exchange.Endpoint{URL: at.Token, Grants: at.GrantTypes}, err
		},
	}), nil
}

// openCredentials makes what gets and keeps the tokens with which sessions' data
// are fetched; nil where no data want any.
func openCredentials(o Options, known *trust) (*credentials.Keeper, error) {
	c := o.Config
	if len(c.DataTokens) == 0 {
		return nil, nil
	}
	options := keeperOptions(o, known)
	for _, d := range c.DataTokens {
		source := credentials.Source{URL: d.URL, Issuer: d.Issuer, Audience: d.Audience, Scope: d.Scope, Programs: d.Programs}
		options.Sources = append(options.Sources, source)
		if d.Write != "" {
			source.Scope, source.Programs, source.Writes = d.Write, false, true
			options.Targets = append(options.Targets, source)
		}
	}
	return credentials.Open(options)
}

func keeperOptions(o Options, known *trust) credentials.Options {
	options := credentials.Options{Dir: o.Config.Data, Now: o.Now, Issuers: map[string]credentials.Issuer{}}
	for url, issuer := range known.exchanges {
		options.Issuers[url] = issuer
	}
	return options
}
