package mail

import (
	"errors"
	"fmt"
	"net/smtp"
	"net/textproto"
	"slices"
	"strings"
)

// logIn authenticates, if the relay has a login. The configuration allows one only over TLS or on loopback.
func (r *Relay) logIn(client *smtp.Client) error {
	if r.User == "" {
		return nil
	}
	password, err := r.Password()
	if err != nil {
		return fmt.Errorf("mail.passwordFile: %w", err)
	}
	_, offered := client.Extension("AUTH")
	var auth *login
	switch mechanisms := strings.Fields(strings.ToUpper(offered)); {
	case slices.Contains(mechanisms, "PLAIN"):
		auth = &login{mechanism: "PLAIN", initial: []byte("\x00" + r.User + "\x00" + password.Reveal())}
	case slices.Contains(mechanisms, "LOGIN"): // Exchange has no other
		auth = &login{mechanism: "LOGIN", answers: []string{r.User, password.Reveal()}}
	default:
		return errors.New("the relay offers neither AUTH PLAIN nor AUTH LOGIN (mail.user)")
	}
	// The relay's words are left out: they may repeat what it was sent.
	var reply *textproto.Error
	switch err := client.Auth(auth); {
	case errors.As(err, &reply):
		return fmt.Errorf("the relay refused the login with code %d (mail.user, mail.passwordFile)", reply.Code)
	case err != nil:
		return errors.New("the relay broke off the login")
	}
	return nil
}

// login is an smtp.Auth that sends fixed answers.
type login struct {
	mechanism string
	initial   []byte
	answers   []string
}

// Start implements smtp.Auth.
func (l *login) Start(*smtp.ServerInfo) (string, []byte, error) { return l.mechanism, l.initial, nil }

// Next implements smtp.Auth.
func (l *login) Next(_ []byte, more bool) ([]byte, error) {
	if !more {
		return nil, nil
	}
	if len(l.answers) == 0 {
		return nil, errors.New("unexpected challenge")
	}
	answer := l.answers[0]
	l.answers = l.answers[1:]
	return []byte(answer), nil
}
