package sessions

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"slices"
	"time"

	"starling/federation/identity"
	"starling/node/audit"
	"starling/node/engine"
	"starling/node/store"
	"starling/scheduling"
)

// A browser sends no bearer token. So its user, or a program of hers, asks for a
// link; who follows it first, within a minute, gets a grant; and the grant opens
// one connector of one session as long as that session lasts. Of both only
// digests are kept: links in memory, grants with the session.

// Bounds of links and grants.
const (
	linkLifetime = scheduling.Minute
	MaxLinks     = 16 // of one session that are open; the oldest falls out
	MaxGrants    = 32 // of one session; likewise
	// secretBytes is how long a secret is, in random bytes.
	secretBytes = 32
)

// link is a way into a connector that has not been used.
type link struct {
	hash      string
	connector string
	did       audit.Event // for whom it was made, and by which rule
	expires   scheduling.Instant
}

// Link makes a one-time way into a connector, for those who may use it. It
// returns the secret and until when it is good.
func (svc *Service) Link(ctx context.Context, caller identity.Caller, id identity.UUID, name string) (secret string, expires time.Time, err error) {
	s, err := svc.Stored(caller, toUse, id)
	if err != nil {
		return "", time.Time{}, err
	}
	if _, err := svc.target(s, name, caller.User); err != nil {
		return "", time.Time{}, err
	}
	did := audit.Event{Caller: caller, Action: audit.ActionLink, Object: audit.Object("session", s.ID), Rule: audit.RuleOwner}
	secret = newSecret()
	svc.Engine.Decide(func(tx *engine.Tx) {
		until := tx.Now().Add(linkLifetime)
		open := append(svc.state(tx).links[s.ID], link{hash: HashOf(secret), connector: name, did: did, expires: until})
		svc.state(tx).links[s.ID] = open[max(0, len(open)-MaxLinks):]
		tx.At(until, func(tx *engine.Tx) { svc.forgetLinks(tx, s.ID) })
		expires = until.Time()
	})
	return secret, expires, nil
}

// forgetLinks drops the links of a session that have expired.
func (svc *Service) forgetLinks(tx *engine.Tx, id identity.UUID) {
	now := tx.Now()
	svc.keepLinks(tx, id, slices.DeleteFunc(svc.state(tx).links[id], func(l link) bool { return now >= l.expires }))
}

func (svc *Service) keepLinks(tx *engine.Tx, id identity.UUID, left []link) {
	if len(left) == 0 {
		delete(svc.state(tx).links, id)
		return
	}
	svc.state(tx).links[id] = left
}

// Enter uses a link up, and returns a grant. Whoever has the secret is the one
// that it was made for.
func (svc *Service) Enter(ctx context.Context, id identity.UUID, name, secret string) (grant string, err error) {
	if err := svc.Engine.Writable(); err != nil {
		return "", err
	}
	grant = newSecret()
	if err := svc.Engine.Do(ctx, func(tx *engine.Tx) error {
		s, l, err := svc.entered(tx, secret, id, name)
		if err != nil {
			return err
		}
		tx.Change(s, func(s *store.Session) {
			grants := append(slices.Clone(s.Grants), store.Grant{Hash: HashOf(grant), Connector: name, User: l.did.Caller.User, Made: tx.Now()})
			s.Grants = grants[max(0, len(grants)-MaxGrants):]
		})
		tx.Record(svc.audit.Allowed(l.did))
		return nil
	}); err != nil {
		return "", err
	}
	return grant, nil
}

// newSecret is 256 random bits as text that needs no escaping.
func newSecret() string {
	var secret [secretBytes]byte
	_, _ = rand.Read(secret[:]) // it never fails
	return base64.RawURLEncoding.EncodeToString(secret[:])
}

// HashOf is what is kept of a secret. Secrets are looked up by their digest, so
// that the time that takes says nothing about them.
func HashOf(secret string) string {
	sum := sha256.Sum256([]byte(secret))
	return hex.EncodeToString(sum[:])
}
