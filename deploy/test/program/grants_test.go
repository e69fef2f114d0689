package program

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// Site a takes no node's word for a user, so only the grants of the ask open its homes. Site c has another issuer.
func TestPromise17AHomeIsOpenedByItsOwnIssuersWordAlone(t *testing.T) {
	t.Parallel()
	ours, other := issue(t, clientsOf(t, "node")...), issue(t)
	f, dir := &federation{t: t}, t.TempDir()
	secret := filepath.Join(dir, "secret")
	require.NoError(t, os.WriteFile(secret, []byte(secretOf("node")), 0o600))
	aliceAtNewSite := func(i *issuer, delegation string) person {
		f.add(dir, "--set", "placement.deadline=1m")
		require.NoError(t, os.WriteFile(filepath.Join(dir, "node.yaml"), fmt.Appendf(nil, `%s
auth:
  issuers: [{url: %q, ca: %q, exchange: {clientID: node, secretFile: %q}}]
  roles: [{role: user, user: "*"}]
  delegation: %s
`, prices, i.url, i.authority, secret, delegation), 0o600))
		f.last().Start()
		return person{f.last(), i.tokenFor(f.last(), "alice", "profile")}
	}
	atA, atB, namesake := aliceAtNewSite(ours, "exchange"), aliceAtNewSite(ours, "auto"), aliceAtNewSite(other, "assertion")
	f.allVote()
	home, run := "home@"+atA.name()+":", "starling run --site "+atB.name()
	atB.does("echo hers > table; starling cp table " + home)

	namesake.isRefused("starling run --data "+home+"table -- true", "takes tokens for itself only")
	homeAtB := "home@" + atB.name() + ":"
	for _, line := range []string{"ls " + homeAtB, "run --data " + homeAtB + "table -- true", "run --output /output=" + homeAtB + " -- true"} {
		namesake.isRefused("starling "+line, "issuer")
	}

	copyTo := func(dir string) string {
		return " --data " + home + "table --output '/output=" + home + dir + "/' -- cp /input/table /output/"
	}
	first := atB.does(run + " --detach -- sleep 1")
	atB.does(run + " --after " + first + copyTo("later"))
	atA.does(run + copyTo("plain"))
	atB.does(run + " --array 1-2" + copyTo("run-{index}"))
	for _, dir := range []string{"later", "plain", "run-1", "run-2"} {
		assert.Equal(t, "hers", atB.does("starling cp "+home+dir+"/table . >&2 && cat table"), dir)
	}
}
