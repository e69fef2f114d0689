package fanout

import (
	"cmp"
	"context"
	"encoding/json/v2"
	"errors"
	"net/http"
	"slices"
	"strings"

	"starling/api/ivoa"
	"starling/federation/identity"
)

// GrantRoute is where a node's API judges the places that a job names in its stores, and signs a grant for them.
const GrantRoute = "/store-grants"

// Use is what a job does with a place in a store.
type Use string

// The uses. Only a job at the store's own node can mount.
const (
	Read  Use = "read"
	Write Use = "write"
	Mount Use = "mount"
)

// Place is a file or directory in a store that a job names.
type Place struct {
	Location ivoa.Location `json:"location"`
	Use      Use           `json:"use"`
	// Prefix says that the location ends at a placeholder, which each run of an array fills in.
	Prefix bool `json:"prefix,omitzero"`
}

// At is zero if the location is in no store.
func (p Place) At() ivoa.Stored {
	at, _ := p.Location.Stored()
	return at
}

// GrantRequest is the body at GrantRoute.
type GrantRequest struct {
	// Owner and Proposal are the job's, as the record will have them.
	Owner    string `json:"owner"`
	Proposal string `json:"proposal,omitzero"`
	// Job is zero while offers are made: each site mints its own id. Runs extends the grant to the job's runs.
	Job  identity.UUID `json:"job,omitzero"`
	Runs bool          `json:"runs,omitzero"`
	// Copier asks for a grant without a job, with which that node reads the places for a user's copy.
	Copier identity.NodeName `json:"copier,omitzero"`
	// Measure asks whether the places to be read exist, and how large they are.
	Measure bool `json:"measure,omitzero"`
	// Accepted says that the job was accepted before, so a home that has passed its quota since doesn't refuse it.
	Accepted bool    `json:"accepted,omitzero"`
	Places   []Place `json:"places"`
}

// GrantAnswer has a finding for each place, and a grant for all that weren't refused.
type GrantAnswer struct {
	Grant    string    `json:"grant,omitzero"`
	Findings []Finding `json:"findings"`
}

// Finding is what a node says about a place. With a Reason and neither flag, its store has failed for now.
type Finding struct {
	Refused bool   `json:"refused,omitzero"` // the user may not use it so
	Absent  bool   `json:"absent,omitzero"`
	Reason  string `json:"reason,omitzero"`
	Bytes   int64  `json:"bytes,omitzero"`
	// Exists says that a directory which is to be mounted is there. Older nodes never say so.
	Exists bool `json:"exists,omitzero"`
	// IsDirectory says that a file which is Absent is a directory, and can be read as that. Older nodes never say so.
	IsDirectory bool `json:"isDirectory,omitzero"`
	// AsUser says that only a job at the store's own site can use the place. An input is then Refused too, for older nodes.
	AsUser bool `json:"asUser,omitzero"`
	// Stamp changes with the names, sizes and times of an input's files. Older nodes give none.
	Stamp string `json:"stamp,omitzero"`
	// Mounts is how many it takes to read it in place, at its own node; 0: it is copied.
	Mounts int `json:"-"`
}

// CheckStores asks a node about places in its stores, on behalf of the caller. The error is a *Fault.
func (p *Peers) CheckStores(ctx context.Context, caller identity.Caller, node identity.NodeName, r GrantRequest) (a GrantAnswer, err error) {
	request, err := json.Marshal(r)
	if err != nil {
		return a, fault(Broken, "it can't be asked: %v", err)
	}
	status, body, err := p.call(ctx, caller, node, call{method: http.MethodPost, path: GrantRoute, route: GrantRoute, body: request, most: maxMatches})
	switch {
	case err != nil:
		return a, err
	case status == http.StatusNotFound:
		return p.checkOlderStores(ctx, caller, r), nil
	case status == http.StatusForbidden: // it doesn't know her issuer, or gives her no role
		detail, _ := detailOf(body)
		a.Findings = slices.Repeat([]Finding{{Refused: true, Reason: cmp.Or(detail, string(node)+" refuses you")}}, len(r.Places))
	case status != http.StatusOK:
		return a, refusal(status, body)
	case json.Unmarshal(body, &a) != nil || len(a.Findings) != len(r.Places) || !fitsHeader(a.Grant):
		return GrantAnswer{}, fault(Broken, "its answer can't be read")
	}
	for i := range a.Findings {
		a.Findings[i].Reason = plain(a.Findings[i].Reason)
	}
	return a, nil
}

// NeedsToken reports whether a request has failed because one of the nodes speaks for users, or believes that, only with
// their tokens (auth.delegation).
func NeedsToken(err error) bool {
	f, is := errors.AsType[*Fault](err)
	return is && f.Kind == Refused && (f.Status == 0 || f.Status == http.StatusUnauthorized)
}

func fitsHeader(grant string) bool {
	return !strings.ContainsFunc(grant, func(r rune) bool { return r <= ' ' || r > '~' })
}

// Grants are those of a job, by the nodes that have signed them.
type Grants = map[identity.NodeName]string

const (
	// grantsHeader has "NODE GRANT" once for each grant of a request for offers.
	grantsHeader = "Starling-Store-Grants"
	// grantHeader has the grant in a request for files. In a refusal it says that a new grant may help.
	grantHeader = "Starling-Store-Grant"
	// MaxGrantBytes bounds the grants of one job, which travel in a header. It is enough for 1,000 places.
	MaxGrantBytes = 28 << 10
)

// ErrNoGrant is a node's refusal of a request for files whose grant is missing, has expired or is for something else.
var ErrNoGrant = errors.New("the job has no valid grant for this place")

// GrantsIn reads the grants that come with a peer's request for offers.
func GrantsIn(header http.Header) Grants {
	if header.Get(grantsHeader) == "" {
		return nil
	}
	grants := Grants{}
	for _, value := range header.Values(grantsHeader) {
		if node, grant, _ := strings.Cut(value, " "); identity.NodeName(node).Validate() == nil && fitsHeader(grant) {
			grants[identity.NodeName(node)] = grant
		}
	}
	return grants
}

// refuseGrant answers if an error is ErrNoGrant, and reports whether it is.
func refuseGrant(w http.ResponseWriter, err error) bool {
	if !errors.Is(err, ErrNoGrant) {
		return false
	}
	w.Header().Set(grantHeader, "invalid")
	http.Error(w, err.Error(), http.StatusForbidden)
	return true
}

func refusesGrant(answer *http.Response) bool { return answer.Header.Get(grantHeader) != "" }
