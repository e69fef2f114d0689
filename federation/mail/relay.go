// Package mail hands mails to a site's SMTP relay.
package mail

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/mail"
	"net/smtp"
	"net/textproto"
	"regexp"
	"time"

	"starling/federation/identity"
	"starling/federation/text"
)

// How the connection to a relay is encrypted.
const (
	StartTLS = "starttls" // never falls back to plain text
	TLS      = "tls"
	NoTLS    = "none"
)

// Relay is an SMTP server that takes a site's mail. The operator has chosen it, so the rules for
// users' URLs don't apply.
type Relay struct {
	Address    string // HOST:PORT
	From       *mail.Address
	Encryption string
	RootCAs    *x509.CertPool // nil: the system's
	// Hello is the name by which this machine greets the relay.
	Hello string
	// User is the login; "": there is none. Password is called for each mail.
	User     string
	Password func() (identity.Secret, error)
	// Now is the time by which certificates are valid; nil: time.Now.
	Now func() time.Time
}

// Rejected is a relay's answer about one mail or its recipient. All other errors of Send are
// about the relay itself, and are for the operator.
type Rejected struct {
	Code int
	Text string // one line, without mail addresses
}

// Error implements error.
func (r *Rejected) Error() string {
	return fmt.Sprintf("the mail relay answered %d %s", r.Code, r.Text)
}

// Permanent reports whether the same mail would be rejected again.
func (r *Rejected) Permanent() bool { return r.Code >= 500 }

// timeout bounds a whole conversation with the relay.
const timeout = time.Minute

// Send hands one mail to the relay. No error has the password or the recipient's address.
func (r *Relay) Send(ctx context.Context, m Message) error {
	if !IsAddress(m.To) {
		return &Rejected{Code: 553, Text: "the address is malformed"}
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", r.Address)
	if err != nil {
		return err
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { _ = conn.SetDeadline(time.Unix(1, 0)) })()
	client, err := r.greet(conn)
	if err != nil {
		return err
	}
	if err := r.logIn(client); err != nil {
		return err
	}
	if err := client.Mail(r.From.Address); err != nil {
		return fmt.Errorf("name the sender (mail.from): %w", err)
	}
	if err := submit(client, m.To, m.encode(r.From)); err != nil {
		return rejection(err)
	}
	_ = client.Quit() // the relay has the mail
	return nil
}

// greet begins the conversation, and encrypts it.
func (r *Relay) greet(conn net.Conn) (*smtp.Client, error) {
	host, _, _ := net.SplitHostPort(r.Address)
	config := &tls.Config{ServerName: host, RootCAs: r.RootCAs, Time: r.Now, MinVersion: tls.VersionTLS12}
	if r.Encryption == TLS {
		conn = tls.Client(conn, config)
	}
	client, err := smtp.NewClient(conn, host)
	if err == nil {
		err = client.Hello(r.Hello)
	}
	if err != nil {
		return nil, fmt.Errorf("greet the relay (mail.relay, mail.tls): %w", err)
	}
	if r.Encryption == TLS || r.Encryption == NoTLS {
		return client, nil
	}
	if offered, _ := client.Extension("STARTTLS"); !offered {
		return nil, errors.New("the relay doesn't offer STARTTLS (mail.tls)")
	}
	if err := client.StartTLS(config); err != nil {
		return nil, fmt.Errorf("start TLS (mail.ca): %w", err)
	}
	return client, nil
}

func submit(client *smtp.Client, to string, message []byte) error {
	if err := client.Rcpt(to); err != nil {
		return err
	}
	data, err := client.Data()
	if err != nil {
		return err
	}
	if _, err := data.Write(message); err != nil {
		return err
	}
	return data.Close()
}

var anAddress = regexp.MustCompile(`\S*@\S*`)

// aboutSite matches refusals of the node or its sender address. Postfix and Exim keep them back until the recipient is
// named, and their codes are also used for recipients.
var aboutSite = regexp.MustCompile(`(?i)(sender address|client host|helo command) rejected|sender verify failed|relay(ing)? (access denied|denied|not permitted)|authentication required`)

// maxReply bounds what is kept of a relay's answer, in bytes.
const maxReply = 200

// rejection turns a relay's answer about one mail into a *Rejected. Relays repeat the address, which those who
// read a job's messages or the log must not learn.
func rejection(err error) error {
	var reply *textproto.Error
	switch {
	case errors.As(err, &reply):
		said := anAddress.ReplaceAllString(text.Line(reply.Msg, maxReply), "(address)")
		if aboutSite.MatchString(said) {
			return fmt.Errorf("the relay refuses this site's mail (mail.from, mail.user): %d %s", reply.Code, said)
		}
		return &Rejected{Code: reply.Code, Text: said}
	case errors.As(err, new(textproto.ProtocolError)):
		return errors.New("the relay's answer is not SMTP")
	}
	return err
}
