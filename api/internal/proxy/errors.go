package proxy

import (
	"context"
	"errors"
	"fmt"
	"math"
	"net/http"
	"strings"
	"time"

	"starling/accounting"
	"starling/api/auth/exchange"
	"starling/api/internal/web"
	"starling/api/wire"
	"starling/federation/delegation"
	"starling/federation/identity"
	"starling/node/cluster"
	"starling/node/record"
)

// explain is what the client hears of a request that could not be passed on.
func (p *proxiedRequest) explain(err error) error {
	slow := errors.Is(context.Cause(p.ctx), errSlow)
	var refused unauthorized
	var wrong badAnswer
	switch {
	case errors.Is(err, ErrGrant):
		p.Challenge("", ErrGrant.Detail)
		return ErrGrant
	case p.Request().Context().Err() != nil, p.ctx.Err() != nil && !slow: // the client has left, or this node stops
		return errors.Join(err, context.Canceled)
	case errors.Is(err, delegation.ErrLoop):
		return &web.Fault{Status: http.StatusLoopDetected, Code: "loop",
			Detail: fmt.Sprintf("this belongs to %s, and the request did not get there: %s", p.Owner, err)}
	case errors.Is(err, delegation.ErrExpired):
		p.Challenge("invalid_token", "the token has expired")
		return &web.Fault{Status: http.StatusUnauthorized, Code: "unauthorized", Detail: "the token has expired", Field: "Authorization"}
	case errors.As(err, &refused) && exchange.Explained(refused):
		return &web.Fault{Status: http.StatusForbidden, Code: "forbidden",
			Detail: fmt.Sprintf("this belongs to %s, which can't be asked on your behalf: %v. You can ask %s itself", p.Owner, refused, p.Owner)}
	case errors.As(err, &refused):
		return fmt.Errorf("ask %s on behalf of %s: %w", p.Owner, p.Caller.User, err)
	case errors.Is(err, errDisbelieved):
		p.Service.Log.ErrorContext(p.Request().Context(), "another node does not believe this one on whose behalf it asks", "node", p.Owner, "request", p.ID, "error", err)
		return &web.Fault{Status: http.StatusBadGateway, Code: "disbelieved", Retry: 5 * time.Second,
			Detail: fmt.Sprintf("this belongs to %s, which rejects the credentials of %s; its log says why (often the clocks differ). You can ask %s itself",
				p.Owner, p.proxy.Node, p.Owner)}
	case errors.As(err, &wrong) && !slow:
		p.Service.Log.WarnContext(p.Request().Context(), "a node's answer is not what it should be", "node", p.Owner, "request", p.ID, "error", err)
		return &web.Fault{Status: http.StatusBadGateway, Code: "bad-answer",
			Detail: fmt.Sprintf("this belongs to %s, whose answer is not passed on: %s. What you asked for may have been done. Tell the operators of %s", p.Owner, wrong.what, p.Owner)}
	}
	if slow {
		err = errSlow
	}
	p.Service.Log.InfoContext(p.Request().Context(), "a node can't be reached for what it owns", "node", p.Owner, "request", p.ID, "error", err)
	known := p.whatIsKnown()
	return &web.Fault{Status: http.StatusServiceUnavailable, Code: "unavailable", Retry: 5 * time.Second, Known: known,
		Detail: fmt.Sprintf("this belongs to %s, which can't be reached from %s at the moment%s; nothing of it is lost. Try again later, or ask %s itself",
			p.Owner, p.proxy.Node, known.silence(), p.Owner)}
}

// Known is what a node knows of what belongs to another, which can't be reached.
type Known struct {
	Node string `json:"node"` // to which it belongs
	// State is the node's, as gossip has it, for so long.
	State        string  `json:"state,omitempty"`
	SinceSeconds float64 `json:"sinceSeconds,omitempty"`
	// Attempts are those to run the session that are on record, the newest first, for
	// whom they are to be seen by; as of the log's entry Applied, when this node's copy
	// may have been behind by so much.
	Attempts   []knownAttempt `json:"attempts,omitempty"`
	Applied    uint64         `json:"applied,omitempty"`
	AgeSeconds float64        `json:"ageSeconds,omitempty"`
}

// knownAttempt is what the record says of an attempt, in short. GET /history/{ref}
// says it all, at any node.
type knownAttempt struct {
	HistoryRef accounting.Ref        `json:"historyRef"`
	Session    accounting.SessionID  `json:"session"`
	Attempt    int                   `json:"attempt"`
	Phase      accounting.Phase      `json:"phase"`
	Executor   string                `json:"executor,omitempty"`
	Opened     accounting.Instant    `json:"opened"`
	Started    accounting.Instant    `json:"started,omitzero"`
	Ended      accounting.Instant    `json:"ended,omitzero"`
	Charges    []accounting.Quantity `json:"charges,omitempty"`
}

// mostKnown attempts are told of, within so much time: who asks has waited already.
const (
	MostKnown     = 10
	knownPatience = 2 * time.Second
)

// whatIsKnown is what there is to say of what a request is about.
func (p *proxiedRequest) whatIsKnown() *Known {
	k := &Known{Node: string(p.Owner)}
	if m, found := p.proxy.member(p.Owner); found {
		k.State, k.SinceSeconds = m.State, math.Round(m.SinceSeconds)
	}
	ctx, cancel := context.WithTimeout(p.Request().Context(), knownPatience)
	defer cancel()
	entries, look, err := p.recorded(ctx)
	if err != nil || len(entries) == 0 { // what isn't to be seen, isn't said to be there
		return k
	}
	k.Applied, k.AgeSeconds = look.Applied, math.Ceil(look.Age.Seconds())
	for _, e := range entries {
		k.Attempts = append(k.Attempts, knownAttempt{
			HistoryRef: e.HistoryRef, Session: e.Session, Attempt: e.Attempt, Phase: e.Phase, Executor: e.ExecutorName,
			Opened: e.Opened, Started: e.Started, Ended: e.Ended, Charges: e.Charges,
		})
	}
	return k
}

// recorded are the attempts that a request is about, as the caller may see them.
func (p *proxiedRequest) recorded(ctx context.Context) ([]accounting.HistoryEntry, *record.Look, error) {
	look := new(record.Look)
	switch {
	case p.Caller.User == "": // a browser, which its owner knows
		return nil, look, nil
	case strings.HasPrefix(p.Path(), "/sessions/"):
		id, err := p.Uuid("uuid")
		if err != nil {
			return nil, look, err
		}
		entries, _, err := p.proxy.Broker.History(ctx, p.Caller, look, accounting.HistoryFilter{Session: accounting.SessionID(id.String())}, "", MostKnown)
		return entries, look, err
	case strings.HasPrefix(p.Path(), "/history/"):
		ref, err := p.Uuid("ref")
		if err != nil {
			return nil, look, err
		}
		entry, err := p.proxy.Broker.HistoryEntry(ctx, p.Caller, look, ref)
		return []accounting.HistoryEntry{entry}, look, err
	}
	return nil, look, nil // of offer sets and executors nothing is on record
}

// silence says for how long a node hasn't been heard of, if that is so.
func (k *Known) silence() string {
	if k.State == "" || k.State == cluster.Alive {
		return ""
	}
	return fmt.Sprintf(" (it is %s, for %s)", k.State, time.Duration(k.SinceSeconds*float64(time.Second)))
}

// member is what this node knows of another.
func (s *Proxy) member(name identity.NodeName) (wire.Member, bool) {
	if s.Federation == nil {
		return wire.Member{}, false
	}
	for _, m := range s.Federation.Members() {
		if m.Name == string(name) {
			return m, true
		}
	}
	return wire.Member{}, false
}

// urlOf is by what URL clients reach another node, as it says; "" if that isn't known.
func (s *Proxy) urlOf(name identity.NodeName) string {
	m, _ := s.member(name)
	return strings.TrimRight(m.URL, "/")
}
