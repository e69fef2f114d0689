package auth

import (
	"encoding/json/jsontext"
	"slices"
	"strings"
)

// exchanged reports whether a token names an actor (RFC 8693), or was issued to a node's client. Keycloak names no
// actor; there, the id of each node's client is that node's URL.
func (c claims) exchanged(of Trusted) bool {
	client, party := c.text("client_id"), c.text("azp")
	return c.Others["act"] != nil ||
		of.ExchangeClient != "" && slices.Contains([]string{client, party}, of.ExchangeClient) ||
		strings.HasPrefix(of.ExchangeClient, "https://") && strings.HasPrefix(party, "https://") && party != of.LoginClient
}

// reexchanged reports whether a token comes from an exchange, and doesn't show that this was the only one.
func (c claims) reexchanged(of Trusted) bool {
	var actor map[string]jsontext.Value
	return c.exchanged(of) && (c.read("act", &actor) != nil || actor == nil || actor["act"] != nil)
}

// text is a claim that is a string; "" if it is absent or of another type.
func (c claims) text(name string) (text string) {
	_ = c.read(name, &text)
	return text
}
