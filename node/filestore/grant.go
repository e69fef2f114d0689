package filestore

import (
	"bytes"
	"crypto/sha256"
	"slices"
	"strings"
	"time"

	"github.com/golang-jwt/jwt/v5"

	"starling/api/ivoa"
	"starling/federation/fanout"
	"starling/federation/identity"
	"starling/node/data/tree"
)

// grantLifetime is longer than a job waits and runs. A grant is of no use once its job has ended.
const grantLifetime = 60 * 24 * time.Hour

// grant lets the node that has a job reach the places that the job names. It is a JWT, which only its signer verifies.
type grant struct {
	jwt.RegisteredClaims
	Serial identity.UUID `json:"serial"`

	// These are the request's; see fanout.GrantRequest. Without a Job, the grant belongs to the first that uses it.
	Owner    string        `json:"owner"`
	Proposal string        `json:"proposal,omitzero"`
	Job      identity.UUID `json:"job,omitzero"`
	Runs     bool          `json:"runs,omitzero"`
	// Copier is the only node that may use the grant, which is then no job's.
	Copier identity.NodeName `json:"copier,omitzero"`

	// These say who the signer took the user for. She is judged again at each use.
	User       string   `json:"user"`
	UserIssuer string   `json:"userIssuer,omitzero"`
	Groups     []string `json:"groups,omitempty"`
	Proposals  []string `json:"proposals,omitempty"`
	Outsider   bool     `json:"outsider,omitzero"`

	// Digests are those of the places' keys, one after the other: a thousand paths wouldn't fit into a header.
	Digests  []byte   `json:"digests,omitempty"`
	Prefixes [][]byte `json:"prefixes,omitempty"`
}

// digestBytes is enough against a search for another path with the same digest.
const digestBytes = 12

// useParent is the use of the directory above a written place: it may be made, and nothing else.
const useParent fanout.Use = "parent"

func keyOf(use fanout.Use, store, path string) []byte {
	return []byte(string(use) + " " + store + "/" + path)
}

func (g *grant) caller() identity.Caller {
	return identity.Caller{
		User: g.User, Groups: g.Groups, Proposal: g.Proposal, Proposals: g.Proposals, Outsider: g.Outsider,
		Subject: identity.Subject{Issuer: g.UserIssuer},
	}
}

func (g *grant) add(p fanout.Place) {
	at := p.At()
	if p.Prefix {
		g.Prefixes = append(g.Prefixes, keyOf(p.Use, at.Store, at.Path))
	} else {
		at.Path = strings.TrimSuffix(at.Path, "/")
		g.addKey(keyOf(p.Use, at.Store, at.Path))
	}
	if p.Use == fanout.Write {
		parent, _ := tree.Split(at.Path)
		g.addKey(keyOf(useParent, at.Store, parent))
	}
}

func (g *grant) addKey(key []byte) {
	if sum := sha256.Sum256(key); !g.has(key) {
		g.Digests = append(g.Digests, sum[:digestBytes]...)
	}
}

func (g *grant) has(key []byte) bool {
	sum := sha256.Sum256(key)
	return bytes.Contains(g.Digests, sum[:digestBytes]) || slices.ContainsFunc(g.Prefixes, func(prefix []byte) bool { return bytes.HasPrefix(key, prefix) })
}

// top returns the outermost granted place that is a path, or has it inside.
func (g *grant) top(use fanout.Use, store, path string) (top string, covered bool) {
	if ivoa.CheckStoredPath(path) != nil {
		return "", false
	}
	for name := range strings.SplitSeq("/"+path, "/") { // the store itself comes first
		if top = tree.Join(top, name); g.has(keyOf(use, store, top)) {
			return top, true
		}
	}
	return "", false
}

// Covers reports whether a grant of any node's says that it is for all of some places.
func Covers(signed string, places []fanout.Place) bool {
	var g grant
	_, _, err := jwt.NewParser().ParseUnverified(signed, &g)
	return err == nil && !slices.ContainsFunc(places, func(p fanout.Place) bool {
		at := p.At()
		_, covered := g.top(p.Use, at.Store, at.Path)
		return !covered
	})
}

func (svc *Service) sign(g *grant) (string, error) { return svc.signFor(g, grantLifetime) }

func (svc *Service) signFor(g *grant, lifetime time.Duration) (string, error) {
	now := svc.node.Now()
	g.Serial, g.Issuer, g.ExpiresAt = svc.node.Mint.New(now), string(svc.node.Name), jwt.NewNumericDate(now.Time().Add(lifetime))
	return jwt.NewWithClaims(jwt.SigningMethodHS256, g).SignedString(svc.node.GrantKey[:])
}

func (svc *Service) verify(signed string) (*grant, error) {
	g := new(grant)
	if _, err := jwt.ParseWithClaims(signed, g, func(*jwt.Token) (any, error) { return svc.node.GrantKey[:], nil },
		jwt.WithValidMethods([]string{jwt.SigningMethodHS256.Alg()}), jwt.WithIssuer(string(svc.node.Name)),
		jwt.WithExpirationRequired(), jwt.WithTimeFunc(svc.node.Now().Time),
	); err != nil {
		return nil, fanout.ErrNoGrant
	}
	return g, nil
}
