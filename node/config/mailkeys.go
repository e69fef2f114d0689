package config

// Mail is the relay by which users are notified of their jobs. Mail goes only to the
// address in a user's token.
type Mail struct {
	// The site's SMTP relay, HOST:PORT. Default: none, and the site sends no mail.
	Relay string `key:"relay" example:"smtp.example.org:587"`
	// The sender, with or without a name.
	From string `key:"from" example:"Starling <starling@example.org>"`
	// How the connection is encrypted: starttls (ports 587 and 25), tls (port 465) or
	// none. Without TLS a login is allowed only on loopback.
	TLS string `key:"tls" oneof:"starttls tls none"`
	// The authority of the relay's certificate, a PEM file. Default: the system's.
	CA string `key:"ca" example:"/etc/starling/relay-ca.pem"`
	// The login at the relay. Default: none.
	User string `key:"user" example:"starling"`
	// A file with its password, with mode 0600. It is read again for every mail.
	PasswordFile string `key:"passwordFile" example:"/etc/starling/relay.password"`
	// How many mails one user gets in an hour. Further ones wait.
	PerHour int `key:"perHour" min:"1" max:"100000"`
	// Whether an address counts as verified if the token has no claim email_verified.
	// Set it only if users of your issuers can't enter somebody else's address.
	AssumeVerified bool `key:"assumeVerified"`
}
