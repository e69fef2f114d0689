package flock

import (
	"context"
	"crypto/rand"
	"encoding/base64"
	"encoding/pem"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/golang-jwt/jwt/v5"
	"github.com/stretchr/testify/require"

	"starling/api/auth"
	"starling/api/auth/issuer"
	"starling/federation/certificate"
	"starling/federation/certificate/certificatetest"
	"starling/federation/delegation"
	"starling/federation/identity"
	"starling/node/config"
)

// certified are sites as institutes run them: without --dev, with certificates and an issuer. A token is for one node.
// The group operators/a gives the role operator at a alone, and so for the other roles and sites.
type certified struct {
	*flock
	issuer string
}

func newCertified(t *testing.T, size int, edit func(*config.Config)) certified {
	dir, ca := t.TempDir(), certificatetest.New(t)
	server := httptest.NewUnstartedServer(nil)
	url := "https://" + server.Listener.Addr().String()
	iam, err := issuer.New(issuer.Options{Dir: filepath.Join(dir, "iam"), Identity: issuer.Identity{URL: url}, Algorithm: issuer.RS256, Now: time.Now})
	require.NoError(t, err)
	server.Config.Handler = iam
	server.StartTLS()
	t.Cleanup(func() { server.Close(); _ = iam.Close() })
	keys, err := issuer.OpenDirectory(iam.Dir, time.Now)
	require.NoError(t, err)

	issuerCA, gossipKeys := filepath.Join(dir, "iam.pem"), filepath.Join(dir, "gossip.keys")
	require.NoError(t, os.WriteFile(issuerCA, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw}), 0o600))
	require.NoError(t, os.WriteFile(gossipKeys, base64.StdEncoding.AppendEncode(nil, []byte(rand.Text() + rand.Text())[:32]), 0o600))
	network := newLoopbackNetwork()
	network.issue = func(u user, audience string) (string, error) {
		return keys.Issue(issuer.Grant{User: u.name, Groups: u.groups, Audience: []string{audience}, Client: issuer.PublicClient}, time.Hour)
	}
	return certified{startFlock(t, network, dir, size, func(_ int, c *config.Config) {
		files := ca.Files(t, c.Name)
		c.Dev = false
		c.Federation.CA, c.Federation.Certificate, c.Federation.Key, c.Federation.GossipKeys = files.CA, files.Certificate, files.Key, gossipKeys
		c.Auth.Audience = []string{c.URL}
		c.Auth.Issuers = []config.Issuer{{URL: url, CA: issuerCA, AllowPrivate: true}}
		c.Auth.Roles = []config.RoleRule{{Role: "user", Group: "ska"}, {Role: "executor", Group: "executors"}, {Role: "operator", User: operator.name}}
		for _, role := range []string{"operator", "accountant", "auditor"} {
			c.Auth.Roles = append(c.Auth.Roles, config.RoleRule{Role: role, Group: role + "s/" + c.Name})
		}
		c.Auth.Proposals, c.Auth.Payer = []config.ProposalRule{{Group: "P-7", Proposal: "P-7"}}, "only"
		c.Auth.Managers = []config.ProposalRule{{Group: "managers/{proposal}"}}
		edit(c)
	}), url}
}

func inGroups(name string, groups ...string) user { return user{name: name, groups: groups} }

// A link is one node's connection to another's API, with the first one's key. It makes requests that no honest node would.
type link struct {
	certified
	to     *node
	ctx    context.Context // of a real request, so with the peer that TLS has established
	signer *delegation.Signer
	proof  string // that came with that request
}

// link has a user ask one node for an executor of another, and keeps what arrives there.
func (f certified) link(u user, from, to *node) link {
	arrived := make(chan *http.Request, 1)
	f.answers(to.name, func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodDelete {
			arrived <- r.Clone(context.WithoutCancel(r.Context()))
		}
		asItself(w, r)
	})
	defer f.answers(to.name, nil)
	from.do(u, "DELETE", "/executors/"+unusedID(to), nil)
	require.Len(f.t, arrived, 1)
	r, claims := <-arrived, jwt.MapClaims{}
	_, _, err := jwt.NewParser().ParseUnverified(r.Header.Get(delegation.Header), claims)
	require.NoError(f.t, err)
	c := from.config.Federation
	own, err := certificate.Load(certificate.Files{CA: c.CA, Certificate: c.Certificate, Key: c.Key}, from.name, time.Now)
	require.NoError(f.t, err)
	signer := delegation.NewSigner(identity.NodeName(from.name), func() string { return claims["fed"].(string) }, own.Key, time.Now)
	return link{f, to, r.Context(), signer, r.Header.Get(auth.ProofHeader)}
}

func unusedID(of *node) string {
	return identity.NewMint(identity.NodeName(of.name), 0).New(1).String()
}

func (l link) withProof(proof string) link { l.proof = proof; return l }

// do asserts that a user asks, and that her token was verified.
func (l link) do(u user, method, path string, body any, headers ...string) answer {
	ctx, cancel := context.WithTimeout(l.ctx, patience)
	defer cancel()
	r := httptest.NewRequestWithContext(ctx, method, path, bodyOf(l.t, body))
	subject := identity.Subject{Issuer: l.issuer, Name: u.name, Groups: u.groups, Verified: true}
	assertion, err := l.signer.Sign(delegation.Errand{Subject: subject, Method: method, Target: path}, identity.NodeName(l.to.name))
	require.NoError(l.t, err)
	setHeaders(r, append([]string{delegation.Header, assertion, auth.ProofHeader, l.proof}, headers...))
	w := httptest.NewRecorder()
	asItself(w, r)
	return answer{w.Code, w.Header(), w.Body.Bytes()}
}
