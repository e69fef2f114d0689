package config

import (
	"net"
	"net/mail"
	"strconv"
)

// mail reports what is wrong with the relay.
func (k checker) mail(m Mail) {
	if m.Relay == "" {
		k.want(m.From+m.CA+m.User+m.PasswordFile == "", "mail.relay", "is needed with the other keys of mail: it says where mail goes")
		return
	}
	host, port, err := net.SplitHostPort(m.Relay)
	number, notNumber := strconv.ParseUint(port, 10, 16)
	k.want(err == nil && notNumber == nil && number > 0 && host != "", "mail.relay", "is not HOST:PORT, as smtp.example.org:587 is")
	_, err = mail.ParseAddress(m.From)
	k.want(err == nil, "mail.from", "%q is not the sender's address, as starling@example.org is", m.From)
	k.want(m.User == "" || m.PasswordFile != "", "mail.passwordFile", "is needed with mail.user")
	k.want(m.User != "" || m.PasswordFile == "", "mail.user", "is needed with mail.passwordFile")
	k.want(m.User == "" || m.TLS != "none" || loopback(m.Relay), "mail.tls", "is none, so the password would cross the network unencrypted: use starttls or tls")
}
