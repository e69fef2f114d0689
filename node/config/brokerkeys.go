package config

import (
	"fmt"
	"slices"
	"time"

	"starling/federation/identity"
)

// Broker is a broker of another make, which is asked for offers over the IVOA API.
type Broker struct {
	// The name of its site in offers, and for --site. No node may have it.
	Name string `key:"name"`
	// Its URL: what comes before /requests.
	URL string `key:"url"`
	// The currency of its prices, such as GBP. Default: tariff.currency.
	Currency string `key:"currency" optional:"yes"`
	// How long it may take to make offers. Default: placement.deadline.
	Timeout time.Duration `key:"timeout" optional:"yes" min:"0s" max:"1m"`
	// It honours a container's entrypoint, as Starling does and Calycopis doesn't.
	// Otherwise it gets no request that has one.
	Entrypoint bool `key:"entrypoint" optional:"yes"`
	// A file of mode 0600 with this node's bearer token for it. It is read for every
	// call, so that it can be replaced. The broker never gets a user's token.
	TokenFile string `key:"tokenFile" optional:"yes"`
	// In place of tokenFile: this node's user name there, for HTTP Basic.
	User string `key:"user" optional:"yes"`
	// A file of mode 0600 with that user's password.
	PasswordFile string `key:"passwordFile" optional:"yes"`
	// In place of tokenFile: the token endpoint of an issuer at which this node is an
	// OAuth client, and gets its tokens with the grant client_credentials.
	TokenURL string `key:"tokenURL" optional:"yes"`
	// The id of that client.
	ClientID string `key:"clientID" optional:"yes"`
	// A file of mode 0600 with its secret.
	SecretFile string `key:"secretFile" optional:"yes"`
	// The audience that the broker wants in tokens. Default: its URL.
	Audience string `key:"audience" optional:"yes"`
	// The scope that it wants in them.
	Scope []string `key:"scope" optional:"yes"`
	// A PEM file with the authority of its certificate, if the system doesn't know it.
	CA string `key:"ca" optional:"yes"`
	// It, and its issuer, may have private addresses.
	AllowPrivate bool `key:"allowPrivate" optional:"yes"`
}

// brokers reports what is wrong with the brokers of other makes.
func (k checker) brokers(c *Config) {
	for i, b := range c.Brokers {
		key := fmt.Sprintf("brokers[%d]", i)
		taken := b.Name == c.Name || slices.ContainsFunc(c.Brokers[:i], func(o Broker) bool { return o.Name == b.Name })
		k.want(identity.NodeName(b.Name).Validate() == nil, key+".name", "%q is no name of a site: it has lower-case letters, digits and hyphens", b.Name)
		k.want(!taken, key+".name", "%s is the name of this node or of another broker", b.Name)
		k.want(storageURL(b.URL, c.Dev), key+".url", "%q is not the URL of a service, as https://broker.example.net is: https, without user, query and fragment%s", b.URL, httpAllowed(c.Dev))
		k.want(b.Currency == "" || currency.MatchString(b.Currency), key+".currency", "%q is not three capital letters, as EUR is", b.Currency)
		k.want((b.User == "") == (b.PasswordFile == ""), key+".user", "and passwordFile need each other")
		k.want(b.User == "" || b.TokenFile+b.TokenURL == "", key+".user", "can't go with tokenFile or tokenURL: give one of them")
		if b.TokenURL == "" {
			k.want(b.ClientID+b.SecretFile+b.Audience == "" && len(b.Scope) == 0, key+".tokenURL", "is missing: clientID, secretFile, audience and scope need it")
			continue
		}
		k.want(storageURL(b.TokenURL, c.Dev), key+".tokenURL", "%q is not the URL of a token endpoint, as https://iam.example.org/token is%s", b.TokenURL, httpAllowed(c.Dev))
		k.want(b.ClientID != "" && b.SecretFile != "", key+".tokenURL", "needs clientID and secretFile")
		k.want(b.TokenFile == "", key+".tokenFile", "can't go with tokenURL: give one of them")
	}
}
