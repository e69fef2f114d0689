package daemon

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	"starling/accounting"
	"starling/api/auth/exchange"
	"starling/federation/identity"
	"starling/federation/outbound"
	"starling/node/config"
	"starling/node/foreign"
)

// newBrokers makes the clients of the brokers of other makes. It asks none of them.
func newBrokers(o Options) (brokers []*foreign.Broker, err error) {
	for _, b := range o.Config.Brokers {
		broker, err := newForeignBroker(o, b)
		if err != nil {
			return nil, fmt.Errorf("the broker %s (brokers): %w", b.Name, err)
		}
		brokers = append(brokers, broker)
	}
	return brokers, nil
}

func newForeignBroker(o Options, b config.Broker) (*foreign.Broker, error) {
	c, now := o.Config, o.Now
	if now == nil {
		now = time.Now
	}
	roots, err := authority(b.CA)
	if err != nil {
		return nil, fmt.Errorf("read its authority (ca): %w", err)
	}
	reach := c.Outbound.Apply(outbound.Options{
		AllowPrivate: c.Dev || b.AllowPrivate, PrivateKey: "allowPrivate of the broker, in brokers", HTTPS: !c.Dev,
		Connect: 5 * time.Second, Headers: time.Minute, Now: now,
	})
	token, err := brokerToken(b, outbound.New(reach), now)
	if err != nil {
		return nil, err
	}
	reach.RootCAs = roots // the broker's authority doesn't vouch for the issuer
	return foreign.New(foreign.Options{
		Name: identity.NodeName(b.Name), URL: b.URL, Currency: accounting.Unit(cmp.Or(b.Currency, c.Tariff.Currency)),
		Timeout: cmp.Or(b.Timeout, c.Placement.Deadline), Entrypoint: b.Entrypoint, User: b.User, Token: token, HTTP: outbound.New(reach), Now: now,
	}), nil
}

// brokerToken returns what gets this node's own token or password for a broker; nil where it needs none.
func brokerToken(b config.Broker, client *http.Client, now func() time.Time) (func(context.Context) (identity.Secret, error), error) {
	file := cmp.Or(b.TokenFile, b.PasswordFile, b.SecretFile)
	if file == "" {
		return nil, nil
	}
	secret := exchange.SecretFile(file)
	if _, err := secret(); err != nil {
		return nil, err
	}
	if b.TokenURL == "" {
		return func(context.Context) (identity.Secret, error) {
			token, err := secret()
			if err != nil { // users see this, and the file's path is the operator's business
				return token, errors.New("its tokenFile or passwordFile can't be read")
			}
			return token, nil
		}, nil
	}
	issuer := exchange.New(exchange.Options{
		Issuer: b.TokenURL, ClientID: b.ClientID, Secret: secret, HTTP: client, Now: now,
		Endpoint: func(context.Context) (exchange.Endpoint, error) { return exchange.Endpoint{URL: b.TokenURL}, nil },
	})
	return func(ctx context.Context) (identity.Secret, error) {
		token, err := issuer.Own(ctx, exchange.Want{Audience: cmp.Or(b.Audience, b.URL), Scope: b.Scope})
		return token.Access, err
	}, nil
}
