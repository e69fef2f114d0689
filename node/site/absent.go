package site

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	lru "github.com/hashicorp/golang-lru/v2"

	"starling/api/auth/exchange"
	"starling/api/feature"
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/credentials"
	"starling/node/engine"
	"starling/node/store"
	"starling/node/worker"
)

// Accepted work doesn't need its user (promise 21). In her absence a node asks its peers with an assertion. With
// auth.delegation: exchange it signs none, and keeps refresh tokens with the job instead.

// Absent is the caller on whose behalf a node works for a job whose user has left.
func (n *Node) Absent(user store.Subject, job identity.UUID) identity.Caller {
	caller := user.Caller()
	if n.PeerKeeper != nil {
		caller.PeerToken = func(ctx context.Context, peer identity.NodeName) (identity.Secret, error) {
			return n.peerToken(ctx, tokenKey{job, user.User, peer})
		}
	}
	return caller
}

// PeerTokens are the refresh tokens of a job that is being accepted. The zero value is for a node that needs none.
type PeerTokens struct {
	job    identity.UUID
	byPeer map[identity.NodeName]*refreshToken
}

// refreshToken is sealed, or says why there is none.
type refreshToken struct {
	sealed []byte
	first  credentials.Token // of its first refresh
	err    error
}

// maxExchanges bounds the concurrent requests to an issuer for one job.
const maxExchanges = 8

// AcquirePeerTokens asks for a token for every peer: the job may be changed, or read results, anywhere. If obstacle
// isn't nil, it is why the job gets none.
func (n *Node) AcquirePeerTokens(ctx context.Context, caller identity.Caller, job identity.UUID, obstacle error) PeerTokens {
	if n.PeerKeeper == nil || !caller.Run.IsZero() { // a step has the tokens of its workflow
		return PeerTokens{}
	}
	if len(caller.Via) > 0 {
		obstacle = fmt.Errorf("%s passes no refresh token on; submit it at %s", caller.Via[0], n.Name)
	}
	tokens := PeerTokens{job, map[identity.NodeName]*refreshToken{}}
	var exchanges worker.Group
	exchanges.SetLimit(maxExchanges)
	for _, k := range n.Network.Known() {
		if k.Self {
			continue
		}
		t := &refreshToken{err: obstacle}
		if tokens.byPeer[k.Node] = t; obstacle == nil {
			exchanges.Go(func() { t.sealed, t.first, t.err = n.PeerKeeper.Acquire(ctx, job, caller, k.Node) })
		}
	}
	exchanges.Wait()
	return tokens
}

// Missing says why there is no token for a peer; nil if there is one, or none is needed.
func (t PeerTokens) Missing(peer identity.NodeName) error {
	if token := t.byPeer[peer]; token != nil {
		return token.err
	}
	return nil
}

// Lifetime says how long the refresh tokens last.
func (t PeerTokens) Lifetime() (life credentials.Lifetime) {
	for _, token := range t.byPeer {
		life.AddRefresh(credentials.Lifetime{RenewBy: token.first.RenewBy, NeedsLogin: token.first.NeedsLogin})
	}
	return life
}

// Incomplete reports whether any is missing.
func (t PeerTokens) Incomplete() bool {
	for _, token := range t.byPeer {
		if token.err != nil {
			return true
		}
	}
	return false
}

// Warning names the peers that a job may need, and for which it has no token.
func (t PeerTokens) Warning(now time.Time, here identity.NodeName, s *store.Session) []ivoa.Message {
	sites, effect := s.Sites, "no part of this job starts there, or finds files there later"
	if s.Crate { // its sources may be at any site
		sites, effect = nil, effect+", and its crate lacks the jobs that ran there"
	}
	var peers []string
	for peer, token := range t.byPeer {
		if token.err != nil && (len(sites) == 0 || slices.Contains(sites, peer)) {
			peers = append(peers, string(peer))
		}
	}
	if len(peers) == 0 {
		return nil
	}
	slices.Sort(peers)
	return []ivoa.Message{ivoa.NewMessage(now, ivoa.LevelWarn, ivoa.MessageDelegation,
		"{site} can't ask {peers} in your absence, so "+effect+": {reason}",
		"site", string(here), "peers", strings.Join(peers, ", "), "reason", t.Missing(identity.NodeName(peers[0])).Error())}
}

// Save stores the tokens. They are erased when the job and all its runs have ended.
func (t PeerTokens) Save(tx *engine.Tx) {
	for peer, token := range t.byPeer {
		if sealed := token.sealed; sealed != nil {
			tx.Store(func(disk *store.Tx) error { return disk.PutPeerToken(t.job, peer, sealed) })
		}
	}
}

// AsIfAbsent is a caller as peers will see her once she has left, so that they refuse now what they would refuse then.
// It is for one request to each peer.
func (n *Node) AsIfAbsent(caller identity.Caller, t PeerTokens) identity.Caller {
	caller.Token, caller.Subject.Verified = identity.Secret{}, false
	if n.PeerKeeper == nil || !caller.Run.IsZero() {
		return caller
	}
	caller.PeerToken = func(_ context.Context, peer identity.NodeName) (identity.Secret, error) {
		kept := t.byPeer[peer]
		if kept == nil {
			return identity.Secret{}, credentials.ErrNoRefreshToken
		}
		if kept.err == nil && kept.first.Secret.IsZero() {
			return identity.Secret{}, &credentials.Error{Cause: exchange.ErrUnavailable}
		}
		return kept.first.Secret, kept.err
	}
	return caller
}

// RequireStepTokens says why a workflow's engine can't ask peers with its user's tokens yet; nil: it can.
func (n *Node) RequireStepTokens() error {
	return n.Require(feature.StepTokens, "sending steps to other sites with auth.delegation: exchange")
}

// NoTakeover tells the user of a job that it depends on its site, if this node takes no peer's word for users.
func (n *Node) NoTakeover(now time.Time) []ivoa.Message {
	if n.PeerKeeper == nil {
		return nil
	}
	return []ivoa.Message{ivoa.NewMessage(now, ivoa.LevelInfo, ivoa.MessageDelegation,
		"it doesn't move, and isn't taken over if {site} is lost (auth.delegation: exchange)", "site", string(n.Name))}
}

type tokenKey struct {
	job  identity.UUID
	user string
	peer identity.NodeName
}

// accessToken is an issuer's last answer for a refresh token.
type accessToken struct {
	credentials.Token
	err   error
	renew time.Time
}

// accessTokens has what a node remembers of its jobs' tokens.
type accessTokens struct {
	claims  Claims
	last    *lru.Cache[tokenKey, accessToken]
	unsaved sync.Map // by tokenKey: sealed refresh tokens that have replaced the stored ones, while the disk is full
}

const (
	// maxAccessTokens bounds those in memory, which take about 1 KiB each.
	maxAccessTokens = 4096
	// refusalPause spares an issuer that has refused a refresh token: a job may ask its peers every second.
	refusalPause = time.Minute
	// outagePause spares the callers of one that doesn't answer: each would wait for its timeout in turn.
	outagePause = 30 * time.Second
)

// peerToken returns a job's access token for a peer. One caller at a time renews it, since an issuer may replace the
// refresh token at each use, and revoke it if the old one is shown again.
func (n *Node) peerToken(ctx context.Context, key tokenKey) (identity.Secret, error) {
	defer n.tokens.claims.Claim(string(key.peer), key.job.String())()
	now := n.Now().Time()
	last, _ := n.tokens.last.Get(key)
	if now.Before(last.renew) {
		return last.Secret, last.err
	}
	token, err := n.refresh(context.WithoutCancel(ctx), key)
	switch failure, isIssuers := errors.AsType[*credentials.Error](err); {
	case err == nil:
		n.tokens.last.Add(key, accessToken{Token: token, renew: now.Add(token.Expires.Sub(now) / 2)})
	case isIssuers && !failure.Passing():
		n.tokens.last.Add(key, accessToken{err: err, renew: now.Add(refusalPause)})
	case now.Before(last.Expires): // the issuer is away; or the array has just ended, and cancels a run that it was submitting
		last.renew = slices.MinFunc([]time.Time{now.Add(outagePause), last.Expires}, time.Time.Compare)
		n.tokens.last.Add(key, last)
		return last.Secret, nil
	case isIssuers:
		n.tokens.last.Add(key, accessToken{err: err, renew: n.Now().Time().Add(outagePause)})
	}
	return token.Secret, err
}

// RenewPeerToken uses a job's refresh token for a peer, so that it isn't idle, and returns its new end.
func (n *Node) RenewPeerToken(ctx context.Context, s *store.Session, peer identity.NodeName) (time.Time, error) {
	defer n.tokens.claims.Claim(string(peer), s.ID.String())()
	token, err := n.refresh(context.WithoutCancel(ctx), tokenKey{s.ID, string(s.Owners.User.ID), peer})
	return token.RenewBy, err
}

func (n *Node) refresh(ctx context.Context, key tokenKey) (token credentials.Token, err error) {
	var sealed []byte
	if err := n.Store.View(func(tx *store.Tx) error {
		sealed = tx.PeerToken(key.job, key.peer)
		return nil
	}); err != nil {
		return token, err
	}
	unsaved, isUnsaved := n.tokens.unsaved.LoadAndDelete(key)
	if sealed == nil {
		return token, credentials.ErrNoRefreshToken
	}
	if isUnsaved {
		sealed = unsaved.([]byte)
	}
	token, replaced, err := n.PeerKeeper.Fresh(ctx, key.job, key.user, sealed)
	if replaced != nil {
		sealed, isUnsaved = replaced, true
	}
	if isUnsaved && n.replacePeerToken(ctx, key, sealed) != nil {
		n.tokens.unsaved.Store(key, sealed)
	}
	return token, err
}

func (n *Node) replacePeerToken(ctx context.Context, key tokenKey, sealed []byte) error {
	return n.Engine.Do(ctx, func(tx *engine.Tx) error {
		if s := tx.Session(key.job); s != nil && s.Live() {
			tx.Store(func(disk *store.Tx) error { return disk.PutPeerToken(key.job, key.peer, sealed) })
		}
		return nil
	})
}

// AbsentOwner is the owner of an array or a deferred job, for calls that need no tokens for data.
func (n *Node) AbsentOwner(s *store.Session) identity.Caller {
	job := s.ID
	if !s.Part.During.IsZero() { // a step has the tokens of its workflow
		job = s.Part.Of
	}
	owner := n.Absent(store.AdmissionOf(s).Subject, job)
	owner.Subject.FullName = s.Owners.User.Name
	return owner
}
