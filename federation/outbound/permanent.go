package outbound

import (
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/http"
	"strings"
)

// Permanent returns why a request that got no answer will get none at another attempt either, in
// words for users and without its URL. It returns nil where trying again may help.
func Permanent(err error) error {
	var (
		refusal     *Refusal
		name        *net.DNSError
		address     *net.AddrError
		certificate *tls.CertificateVerificationError
		alert       *net.OpError
	)
	switch {
	case err == nil:
		return nil
	case errors.As(err, &refusal):
		return refusal
	case errors.As(err, &name) && name.IsNotFound:
		return fmt.Errorf("there is no host %s; check the location", name.Name)
	case errors.As(err, &address):
		return fmt.Errorf("%w; check the location", address)
	case errors.As(err, &certificate):
		return fmt.Errorf("its certificate isn't trusted: %w", certificate.Err)
	case errors.Is(err, http.ErrSchemeMismatch), errors.As(err, new(tls.RecordHeaderError)):
		return errors.New("it doesn't speak TLS; check the scheme and the port")
	case errors.As(err, &alert) && alert.Op == "remote error" && says(alert.Err, "certificate", "handshake failure", "protocol version", "unrecognized name"):
		return fmt.Errorf("it refuses the connection: %w", alert.Err)
	case says(Plain(err), "malformed HTTP"):
		return errors.New("it doesn't speak HTTP; check the scheme and the port")
	case says(Plain(err), "failed to parse Location header"):
		return errors.New("it redirects to something that is no URL")
	}
	return nil
}

// says recognises errors for which the standard library exports no type.
func says(err error, phrases ...string) bool {
	for _, phrase := range phrases {
		if strings.Contains(err.Error(), phrase) {
			return true
		}
	}
	return false
}
