package daemon

import (
	"context"
	"errors"
	"net/http"
	"slices"

	"starling/api/auth"
	"starling/api/feature"
	"starling/federation/identity"
	"starling/node/cluster"
)

// provingPeers are the other nodes, with a proof of the user's token beside each assertion. A peer's word alone gives
// no role but user (promise 17).
type provingPeers struct {
	*cluster.Cluster
	known *trust
}

// Authorize sends a proof for every caller who has a token, since only the other site knows which roles she has there.
func (p provingPeers) Authorize(ctx context.Context, r *http.Request, caller identity.Caller, to identity.NodeName) error {
	r.Header.Del(auth.ProofHeader)
	now, hasToken := p.known.now.Load(), !caller.Token.IsZero()
	caller.Subject.Verified = caller.Subject.Verified || hasToken
	if hasToken && now.proofs {
		hop := auth.Hop{Federation: p.Federation(), From: p.name(), To: to}
		// Without a proof she is still a user there, and is told if that isn't enough.
		if proof, err := now.bearer.Verifier.Prove(ctx, caller.Token, hop); err == nil {
			r.Header.Set(auth.ProofHeader, proof)
		}
	}
	return p.Cluster.Authorize(ctx, r, caller, to)
}

// Delegated replaces the peer's claim that a subject is verified by this site's own judgement.
func (p provingPeers) Delegated(r *http.Request) (identity.Subject, []identity.NodeName, error) {
	subject, via, err := p.Cluster.Delegated(r)
	if err != nil {
		return subject, via, err
	}
	now, from, claimed := p.known.now.Load(), via[len(via)-1], subject.Verified
	subject.Verified = takesWordForRoles(p.Log().SharedVersion()) || claimed && slices.Contains(now.rolesFrom, string(from))
	if subject.Verified || len(now.bearer.Mapping.Privileges(subject)) == 0 {
		return subject, via, nil
	}
	if err = errors.New("it accepts no proofs (auth.proofs)"); now.proofs {
		err = p.checkProof(r, now.bearer, subject, from)
	}
	if subject.Verified = err == nil; err != nil && (claimed || len(via) > 1) { // background work expects no role
		subject.Unproven = "it has only the word of " + string(from) + ": " + err.Error()
	}
	return subject, via, nil
}

// takesWordForRoles reports whether the federation may still have nodes that send no proofs. Version 0 is unknown.
func takesWordForRoles(version int) bool { return version > 0 && !feature.Proofs.In(version) }

// checkProof checks that the issuer's own words give a subject all the roles that the assertion would.
func (p provingPeers) checkProof(r *http.Request, bearer auth.Bearer, asserted identity.Subject, from identity.NodeName) error {
	proof := r.Header.Get(auth.ProofHeader)
	if proof == "" {
		return errors.New("no proof of your token came with it")
	}
	hop := auth.Hop{Federation: p.Federation(), From: from, To: p.name()}
	proven, err := bearer.Verifier.VerifyProof(r.Context(), proof, hop, ownURL(p.known.options.Config, p.Members(), from))
	switch {
	case err != nil:
		return err
	case proven.Issuer != asserted.Issuer || proven.Name != asserted.Name:
		return errors.New("the proof is of another user's token")
	case !slices.Equal(bearer.Mapping.Privileges(proven), bearer.Mapping.Privileges(asserted)):
		return errors.New("your token itself doesn't name the groups that give the role")
	}
	return nil
}

func (p provingPeers) name() identity.NodeName { return identity.NodeName(p.known.options.Config.Name) }
