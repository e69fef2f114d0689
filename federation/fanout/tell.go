package fanout

import (
	"bytes"
	"context"
	"encoding/json/v2"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"

	"starling/federation/identity"
	"starling/federation/peer"
)

// TellPath is where nodes tell each other what has become of offers. What is said
// there, a node says as itself, and of what concerns the two alone: which of its
// offers the other still wants, and which of those that it made for the other's offer
// set was accepted.
const TellPath = "/peer/offers"

// OfferNotice is one thing that a node tells another. Told again, it changes nothing.
type OfferNotice struct {
	// Set is the offer set that all this is about, of the node that put it together.
	Set identity.UUID `json:"set"`
	// Accepted is the offer that was accepted: the teller made it, for a set of the
	// one that is told, which rejects all others.
	Accepted identity.UUID `json:"accepted,omitzero"`
	// Keep are the offers that are still wanted, of those that the one that is told has
	// made for the teller's set; all others are rejected. Only where nothing is
	// accepted.
	Keep []identity.UUID `json:"keep,omitempty"`
	// Trace is that of the request by which it came to be so; "" if nobody knows.
	Trace identity.Trace `json:"trace,omitzero"`
}

// MostNotices bounds what is told at once.
const MostNotices = 256

// mostTold bounds it in bytes: as much as notices that keep everything take.
const mostTold = MostNotices * (mostOffers + 4) * 40

// noticedSets are notices that a log shows as the ids of their offer sets.
type noticedSets []OfferNotice

// LogValue implements slog.LogValuer.
func (notices noticedSets) LogValue() slog.Value {
	sets := make([]identity.UUID, len(notices))
	for i, n := range notices {
		sets[i] = n.Set
	}
	return slog.AnyValue(sets)
}

// Tell tells a node something. It has heard it all if there is no error.
func (p *Peers) Tell(ctx context.Context, node identity.NodeName, notices []OfferNotice) error {
	body, err := json.Marshal(notices)
	if err != nil {
		return err
	}
	ctx = peer.About(ctx, slog.Any("offerSets", noticedSets(notices)))
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, "http://"+string(node)+TellPath, bytes.NewReader(body))
	if err != nil {
		return err
	}
	r.Header.Set("Content-Type", "application/json")
	answer, err := p.Transport.RoundTrip(r)
	if err != nil {
		return err
	}
	defer answer.Body.Close()
	said, err := io.ReadAll(io.LimitReader(answer.Body, 1<<10))
	if err != nil {
		return err
	}
	if answer.StatusCode != http.StatusNoContent {
		return fmt.Errorf("it answers %s: %.200q", answer.Status, said)
	}
	return nil
}

// Hearer takes what another node tells. The error is internal: it is told again.
type Hearer interface {
	Hear(ctx context.Context, peer identity.NodeName, notices []OfferNotice) error
}

// Listener is the end of TellPath that listens, behind the line that says who tells.
func Listener(h Hearer) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		sender := identity.NodeName(peer.PeerOf(r.Context()))
		if sender == "" || peer.Newcomer(r.Context()) {
			http.Error(w, "only nodes of this node's federation are heard", http.StatusForbidden)
			return
		}
		if r.Method != http.MethodPost {
			http.Error(w, "notices are posted", http.StatusMethodNotAllowed)
			return
		}
		body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, mostTold))
		if err != nil {
			http.Error(w, "the notices can't be read", http.StatusBadRequest)
			return
		}
		notices, err := readNotices(body)
		if err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		if err := h.Hear(r.Context(), sender, notices); err != nil {
			http.Error(w, "not now", http.StatusServiceUnavailable)
			return
		}
		w.WriteHeader(http.StatusNoContent)
	})
}

var errNotices = errors.New("these are no notices")

func readNotices(body []byte) (notices []OfferNotice, err error) {
	if err := json.Unmarshal(body, &notices); err != nil {
		return nil, errNotices
	}
	if len(notices) > MostNotices {
		return nil, fmt.Errorf("%w: there are %d, where %d are allowed", errNotices, len(notices), MostNotices)
	}
	for i, t := range notices {
		if t.Set.IsZero() || len(t.Keep) > mostOffers || !t.Accepted.IsZero() && len(t.Keep) > 0 {
			return nil, errNotices
		}
		if !t.Trace.Valid() {
			notices[i].Trace = ""
		}
	}
	return notices, nil
}
