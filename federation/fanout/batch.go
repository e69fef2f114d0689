package fanout

import (
	"context"
	"encoding/json"
	"io"
	"net/http"
	"net/url"
	"strconv"

	"starling/federation/identity"
	"starling/federation/peer"
)

// BatchPath is ResultPath for many results at a time, as a tar archive. GET asks what a store
// takes, and PUT sends it. Nodes of older releases answer 404.
const BatchPath = "/peer/batches"

// Batch is an archive of results for a store of another node, and of which session it is.
type Batch struct {
	Hold  string // of the session's results, in the record
	Grant string
	Store string
	Dir   string // in the store; all entries are within it
	// File and SHA256 are set for an archive of one large file, whose transfer can resume: its path
	// in the store, and the checksum of all of it. The archive has its content from Offset on.
	File, SHA256 string
	Offset       int64
}

func (b Batch) query() url.Values {
	return url.Values{
		"hold": {b.Hold}, "store": {b.Store}, "dir": {b.Dir},
		"file": {b.File}, "sha256": {b.SHA256}, "offset": {strconv.FormatInt(b.Offset, 10)},
	}
}

// Ability is what a store takes. The zero value is that of an older node: single files, by SendResult.
type Ability struct {
	Batches bool `json:"batches"`
	// Links says that it also keeps links, modes and times.
	Links bool `json:"links"`
	// Received is how many bytes it has of the batch's large file.
	Received int64 `json:"received"`
}

// StoreAbility asks a node what the store of a batch takes. The error is an *Unstored where that
// node refuses.
func (p *Peers) StoreAbility(ctx context.Context, node identity.NodeName, b Batch) (a Ability, err error) {
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+string(node)+BatchPath+"?"+b.query().Encode(), http.NoBody)
	if err != nil {
		return a, err
	}
	r.Header.Set(grantHeader, b.Grant)
	answer, err := p.Transport.RoundTrip(r)
	if err != nil {
		return a, err
	}
	defer answer.Body.Close()
	switch answer.StatusCode {
	case http.StatusNotFound:
		return a, nil
	case http.StatusOK:
		err = json.NewDecoder(io.LimitReader(answer.Body, mostText)).Decode(&a)
		return a, err
	}
	return a, unstored(node, answer)
}

// SendBatch sends an archive of so many bytes to a store of a node. The error is an *Unstored where
// that node has answered.
func (p *Peers) SendBatch(ctx context.Context, node identity.NodeName, b Batch, archive io.Reader, bytes int64) error {
	return p.put(ctx, node, BatchPath, b.query(), b.Grant, archive, bytes)
}

// BatchTaker takes archives that other nodes send to this one's stores. An *Unstored says why not.
type BatchTaker interface {
	StoreAbility(ctx context.Context, peer identity.NodeName, b Batch) (Ability, error)
	TakeBatch(ctx context.Context, peer identity.NodeName, b Batch, archive io.Reader) error
}

// TakingBatches is the end of BatchPath that has the stores, behind the line that says who sends.
func TakingBatches(t BatchTaker) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		sender := identity.NodeName(peer.PeerOf(r.Context()))
		if sender == "" || peer.Newcomer(r.Context()) {
			http.Error(w, "only nodes of this node's federation send results", http.StatusForbidden)
			return
		}
		q := r.URL.Query()
		offset, err := strconv.ParseUint(q.Get("offset"), 10, 60)
		b := Batch{Hold: q.Get("hold"), Store: q.Get("store"), Dir: q.Get("dir"), File: q.Get("file"), SHA256: q.Get("sha256"), Offset: int64(offset)}
		b.Grant = r.Header.Get(grantHeader)
		switch {
		case err != nil, r.Method != http.MethodGet && r.Method != http.MethodPut:
			http.Error(w, "want GET or PUT, with an offset", http.StatusBadRequest)
		case r.Method == http.MethodPut:
			answerSender(w, t.TakeBatch(r.Context(), sender, b, &patientReader{Reader: r.Body, control: http.NewResponseController(w)}))
		default:
			ability, err := t.StoreAbility(r.Context(), sender, b)
			if err != nil {
				answerSender(w, err)
				return
			}
			w.Header().Set("Content-Type", "application/json")
			_ = json.NewEncoder(w).Encode(ability) // the sender will ask again
		}
	})
}
