// Package issuer is an OpenID Connect issuer for development and tests. It speaks the
// protocol of institutes' issuers, and believes whoever asks: on its page one types the
// name that one wants to have.
//
// A [Directory] holds its URL and its keys, of which the newest signs. Whoever can read it
// can sign tokens ([Directory.Issue]); a running server notices what others change there.
//
// A [Server] is the http.Handler above a directory: discovery (OpenID Connect Discovery
// 1.0), keys (RFC 7517), authorization codes with PKCE for pages (RFC 6749, 7636), the
// device flow (RFC 8628), refresh and client credentials (RFC 6749), exchange (RFC 8693),
// introspection (RFC 7662) and revocation (RFC 7009). Logins that wait for their user are
// in memory, all else is in the directory.
//
// With [Options.Imitate] it has the habits of a [Product].
//
// It is our own since no library serves the device flow and token exchange without a
// framework that is larger than this.
package issuer
