package fanout

import (
	"bytes"
	"context"
	"encoding/json/v2"
	"fmt"
	"io"
	"log/slog"
	"net/http"

	"starling/federation/identity"
	"starling/federation/peer"
)

// HandoverPath is where a node that is about to leave has others fetch the uploads of some sessions. Nodes of older
// releases answer 404.
const HandoverPath = "/peer/handover"

const (
	// MaxHandover is how many sessions one request may name.
	MaxHandover = 1024
	// maxHandoverBytes is as much as their UUIDs take in JSON.
	maxHandoverBytes = 40*MaxHandover + 100
)

// handover is both the request and its answer.
type handover struct {
	Sessions []identity.UUID `json:"sessions"`
}

// HandOver tells a node that this one is leaving, and returns those of the sessions whose uploads it still lacks. A node
// of an older release is taken to lack none.
func (p *Peers) HandOver(ctx context.Context, node identity.NodeName, sessions []identity.UUID) (lacking []identity.UUID, err error) {
	body, err := json.Marshal(handover{sessions})
	if err != nil {
		return nil, err
	}
	ctx = peer.About(ctx, slog.Any("sessions", sessions))
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, "http://"+string(node)+HandoverPath, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	answer, err := p.Transport.RoundTrip(r)
	if err != nil {
		return nil, err
	}
	defer answer.Body.Close()
	switch answer.StatusCode {
	case http.StatusNotFound:
		return nil, nil
	case http.StatusOK:
		var said handover
		err := json.UnmarshalRead(io.LimitReader(answer.Body, maxHandoverBytes), &said)
		return said.Sessions, err
	}
	return nil, fmt.Errorf("it answers %s", answer.Status)
}

// Successor takes the place of a peer that is leaving. The error is internal: the peer asks again.
type Successor interface {
	TakeUploads(ctx context.Context, peer identity.NodeName, sessions []identity.UUID) (lacking []identity.UUID, err error)
}

// TakingUploads serves HandoverPath.
func TakingUploads(s Successor) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		sender := identity.NodeName(peer.PeerOf(r.Context()))
		if sender == "" || peer.Newcomer(r.Context()) {
			http.Error(w, "only nodes of this node's federation hand uploads over", http.StatusForbidden)
			return
		}
		var asked handover
		err := json.UnmarshalRead(http.MaxBytesReader(w, r.Body, maxHandoverBytes), &asked)
		if err != nil || r.Method != http.MethodPost || len(asked.Sessions) > MaxHandover {
			http.Error(w, fmt.Sprintf("want POST, with up to %d sessions", MaxHandover), http.StatusBadRequest)
			return
		}
		lacking, err := s.TakeUploads(r.Context(), sender, asked.Sessions)
		if err != nil {
			http.Error(w, "not now", http.StatusServiceUnavailable)
			return
		}
		w.Header().Set("Content-Type", "application/json")
		_ = json.MarshalWrite(w, handover{lacking}) // the sender will ask again
	})
}
