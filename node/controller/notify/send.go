package notify

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"syscall"

	"starling/federation/mail"
	"starling/federation/outbound"
	"starling/node/broker/request"
	"starling/node/store"
)

// maxAnswer is how much of a webhook's answer is read, so that the connection can be used again.
const maxAnswer = 4 << 10

// post sends a notification to a webhook.
func (svc *Service) post(ctx context.Context, n *store.Notification) error {
	body, err := webhookBody(n, svc.URL)
	if err != nil {
		return permanent{err}
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, endpoint(n.To), bytes.NewReader(body))
	if err != nil {
		return permanent{errors.New("the webhook's URL is malformed")}
	}
	request.Header.Set("Content-Type", "application/json")
	request.Header.Set("User-Agent", "Starling")
	answer, err := svc.client.Do(request)
	if err != nil {
		return unreached(err)
	}
	defer answer.Body.Close()
	_, _ = io.CopyN(io.Discard, answer.Body, maxAnswer)
	status := fmt.Errorf("the webhook answered %d %s", answer.StatusCode, http.StatusText(answer.StatusCode))
	switch code := answer.StatusCode; {
	case code/100 == 2:
		return nil
	case code/100 == 3:
		return permanent{fmt.Errorf("%w, and redirects aren't followed", status)}
	case outbound.Temporary(code):
		if wait, said := outbound.RetryAfter(answer.Header, svc.Now().Time()); said {
			return throttled{status, wait}
		}
		return status
	}
	return permanent{status}
}

// unreached says why a webhook gave no answer. It uses none of the error's words, which name the
// host: at some services that is the secret.
func unreached(err error) error {
	var (
		refusal *outbound.Refusal
		name    *net.DNSError
		network net.Error
	)
	switch {
	case errors.As(err, &refusal):
		return permanent{errors.New("the webhook's address " + refusal.Why)}
	case errors.As(err, &name) && name.IsNotFound:
		return permanent{errors.New("the webhook's host doesn't exist")}
	case errors.As(err, new(*tls.CertificateVerificationError)):
		return permanent{errors.New("the webhook's certificate isn't trusted")}
	case outbound.Permanent(err) != nil:
		return permanent{errors.New("the webhook doesn't speak the protocol of its URL; check the scheme and the port")}
	case errors.Is(err, syscall.ECONNREFUSED):
		return errors.New("the webhook refused the connection")
	case errors.As(err, &network) && network.Timeout():
		return errors.New("the webhook didn't answer in time")
	}
	return errors.New("the webhook can't be reached")
}

// mail hands a notification to the relay.
func (svc *Service) mail(ctx context.Context, n *store.Notification) error {
	if svc.Relay == nil { // it had one when the session was accepted
		return permanent{request.NoRelayError(svc.Node)}
	}
	err := svc.Relay.Send(ctx, mailOf(n, svc.URL))
	var rejected *mail.Rejected
	switch {
	case err == nil || ctx.Err() != nil:
		return err
	case !errors.As(err, &rejected):
		svc.Log.Warn("the mail relay takes no mail", "relay", svc.Relay.Address, "error", err)
		return fmt.Errorf("the mail relay of %s is unavailable; its operator's log has the reason", svc.Name)
	case rejected.Permanent():
		return permanent{rejected}
	}
	return rejected
}
