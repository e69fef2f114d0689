package outbound

import (
	"errors"
	"fmt"
	"net"
	"net/url"
	"os"
	"strconv"
)

// Refusal is why a request was not made, or its answer not taken. It is the same
// at every attempt.
type Refusal struct {
	Host    string // as the URL has it; may be empty
	Address string // that it leads to; may be empty
	Why     string // completes the sentence
}

// Error implements error.
func (r *Refusal) Error() string {
	switch {
	case r.Host == "" || r.Host == r.Address:
		return r.Address + " " + r.Why
	case r.Address == "":
		return r.Host + " " + r.Why
	}
	return r.Host + " leads to " + r.Address + ", which " + r.Why
}

// Plain takes out of a client's error the URL, in which there may be a signature, and addresses, which
// say nothing to users.
func Plain(err error) error {
	var refusal *Refusal
	if errors.As(err, &refusal) {
		return refusal
	}
	var dialled *net.OpError
	if errors.As(err, &dialled) && dialled.Op == "proxyconnect" {
		return dialled.Err
	}
	if errors.As(err, &dialled) && dialled.Op == "dial" {
		why := dialled.Err
		if call := new(os.SyscallError); errors.As(why, &call) {
			why = call.Err
		}
		return fmt.Errorf("it can't be reached: %w", why)
	}
	var about *url.Error
	if errors.As(err, &about) {
		return about.Err
	}
	return err
}

// quoted keeps what others have sent harmless.
func quoted(text string) string { return strconv.Quote(text) }
