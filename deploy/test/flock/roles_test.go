package flock

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/node/config"
)

func TestPromise17APeersWordGivesNoRoleButUser(t *testing.T) {
	t.Parallel()
	f := newCertified(t, 4, func(c *config.Config) {
		c.Auth.Proofs = c.Name != "d"
		if c.Name == "c" {
			c.Auth.RolesFrom = []string{"b"}
			c.Auth.Audience = append(c.Auth.Audience, "only-c")
		}
	})
	a, b, c, d := f.nodes[0], f.nodes[1], f.nodes[2], f.nodes[3]
	ada, ofA, ofB := inGroups("ada", "ska"), inGroups("anna", "ska", "operators/a"), inGroups("bert", "ska", "operators/b")
	sites := threeSites{f.flock}
	job := string(sites.run(ada, a).Session)

	// An honest operator lists and orders at any node.
	for _, at := range f.but(d) {
		assert.Contains(t, string(at.do(ofA, "GET", "/sessions", nil).body), job, at.name)
		assert.NotContains(t, string(at.do(ofB, "GET", "/sessions", nil).body), job, at.name)
		assert.Less(t, at.do(ofA, "POST", "/allocations", grant("proposal:P-7", "1", "EUR")).status, 300, at.name)
	}

	// Site b has approved an erasure, and would like a's approval, too.
	erase, posing := object{"erase": ada.name}, inGroups(ofB.name, ofA.groups...)
	sites.order(http.StatusAccepted, ofB, b, "/federation/approvals", erase)
	bToA, received := f.link(ofB, b, a), f.link(ofA, a, b).proof
	require.NotEmpty(t, received)
	for what, try := range map[string]struct {
		as          user
		proof, told string
	}{
		"no proof":                     {ofA, "", "no proof of your token"},
		"nonsense":                     {ofA, "a.b.c", "malformed"},
		"its own operator's proof":     {ofA, bToA.proof, "another user's token"},
		"more groups than the token":   {posing, bToA.proof, "doesn't name the groups"},
		"a proof that it has received": {ofA, received, "does not verify"},
		"another node's proof":         {ofA, f.link(ofA, c, a).proof, "does not verify"},
	} {
		refusal := bToA.withProof(try.proof).do(try.as, "POST", "/federation/approvals", erase)
		assert.Equal(t, http.StatusForbidden, refusal.status, what)
		assert.Contains(t, string(refusal.body), try.told, what)
	}
	assert.Equal(t, http.StatusUnauthorized, a.do(ofA, "GET", "/", nil, "Authorization", "Bearer "+received).status, "a proof is no token")
	assert.Equal(t, "COMPLETED", a.phase(ada, job))

	// A token for an audience that a doesn't know proves nothing there, and the list says what it lacks.
	token, err := f.issue(ofA, "only-c")
	require.NoError(t, err)
	listed := string(c.do(ofA, "GET", "/sessions", nil, "Authorization", "Bearer "+token).body)
	assert.NotContains(t, listed, job)
	assert.Regexp(t, "other users' jobs at a are missing: your role operator .* its aud is only-c", listed)

	// Site c takes b's word, but not a's, even if b passes it on.
	ofC := inGroups("cleo", "ska", "operators/c")
	atC := "/sessions/" + string(sites.run(inGroups("bob", "ska"), c).Session)
	assert.Equal(t, http.StatusOK, f.link(ada, b, c).withProof("").do(ofC, "GET", atC, nil).status)
	assert.Equal(t, http.StatusNotFound, f.link(ada, a, c).withProof("").do(ofC, "GET", atC, nil).status)
	assert.Equal(t, http.StatusNotFound, f.link(ada, a, b).withProof("").do(ofC, "GET", atC, nil).status)

	// Site d neither sends nor accepts proofs.
	ofD := inGroups("dora", "ska", "operators/d")
	assert.Empty(t, f.link(ofA, d, a).proof)
	assert.Contains(t, string(f.link(ofD, a, d).do(ofD, "GET", "/metrics", nil).body), "it accepts no proofs")

	// Somebody whom two sites know as their operator still needs one command.
	sites.order(http.StatusOK, inGroups("both", "operators/a", "operators/b"), b, "/federation/approvals", erase)
}

func TestPromise17NoSiteMakesItselfAManagerAtAnother(t *testing.T) {
	t.Parallel()
	f := newCertified(t, 3, func(c *config.Config) { c.Auth.Proofs = c.Name != "c" })
	a, b, c := f.nodes[0], f.nodes[1], f.nodes[2]
	ben, pia, eve := inGroups("ben", "ska", "P-7"), inGroups("pia", "ska", "managers/P-7"), inGroups("eve", "ska", "managers/P-8")
	require.Equal(t, http.StatusCreated, a.do(operator, "POST", "/allocations", grant("proposal:P-7", "1000", "EUR")).status)
	job := string(threeSites{f.flock}.run(ben, a).Session)
	const jobs = "/sessions?proposal=P-7"

	assert.Contains(t, string(b.do(pia, "GET", jobs, nil).body), job)
	assert.Equal(t, http.StatusCreated, b.do(pia, "POST", "/allocations", limitOf("member:P-7/ann")).status)
	assert.Equal(t, http.StatusForbidden, b.do(pia, "POST", "/allocations", limitOf("proposal:P-7")).status, "promise 4")

	// Site b has the proof of another proposal's manager, and adds a group to hers.
	posing, bToA := inGroups(eve.name, pia.groups...), f.link(eve, b, a)
	for _, refusal := range []answer{bToA.do(posing, "POST", "/allocations", limitOf("member:P-7/ann")), bToA.do(posing, "GET", jobs, nil)} {
		assert.Equal(t, http.StatusForbidden, refusal.status)
		assert.Contains(t, string(refusal.body), "doesn't name the groups")
	}

	// Through a node without proofs she is told what is missing, and only if something is.
	alsoMember := inGroups(pia.name, "ska", "P-7", "managers/P-7")
	assert.Contains(t, string(c.do(alsoMember, "GET", jobs, nil).body), "your role manager of P-7 doesn't count at a")
	assert.NotContains(t, string(c.do(alsoMember, "GET", "/sessions", nil).body), "doesn't count")
}
