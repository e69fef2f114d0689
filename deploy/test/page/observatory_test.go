package page

import (
	"context"
	"crypto/x509"
	"fmt"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	development "starling/api/auth/issuer"
	"starling/deploy/test/browser"
	"starling/deploy/test/launch"
	"starling/federation/certificate/certificatetest"
)

// observatory is three sites as in production, whose users log in at one issuer.
type observatory struct {
	*launch.Federation
	t      *testing.T
	dir    string
	issuer string
	tokens *development.Directory
}

const observatoryConfiguration = `
executors: [process]
capacity: {cores: 4, memory: 8, storage: 20}
executor: {python: {index: %[3]q}}
placement: {deadline: 20s}
auth:
  issuers: [{url: %[1]q, ca: %[2]q, allowPrivate: true, login: {clientID: starling}}]
  roles: [{role: user, user: "*"}, {role: accountant, user: sam}, {role: operator, user: olga}]
  proposals: [{group: "proposals/{proposal}"}]
  managers: [{group: "proposals/{proposal}/managers"}]
`

func people() []development.User {
	return []development.User{
		{Name: "ana"}, {Name: "sam"}, {Name: "olga"},
		{Name: "ben", Groups: []string{"proposals/P-7"}},
		{Name: "eva", Groups: []string{"proposals/P-7", "proposals/P-9"}},
		{Name: "pia", Groups: []string{"proposals/P-7", "proposals/P-7/managers"}},
	}
}

func startObservatory(t *testing.T, flags ...string) *observatory {
	open(t, "about:blank") // which needs the browser
	o := &observatory{Federation: new(launch.Federation), t: t, dir: t.TempDir()}
	authority := o.startIssuer()
	wheels, err := os.MkdirTemp("", "starling-wheels-")
	require.NoError(t, err)
	t.Cleanup(func() { assert.NoError(t, os.RemoveAll(wheels)) })
	require.NoError(t, launch.WriteWheel(wheels, "wcs", "2.5"))
	require.NoError(t, os.WriteFile(o.path("site.yaml"), fmt.Appendf(nil, observatoryConfiguration, o.issuer, authority, wheels), 0o600))
	o.shell("", "starling keygen ca --out ca && starling keygen gossip --out gossip.keys")
	for _, name := range []string{"a", "b", "c"} {
		etc := o.path(name + ".etc")
		o.shell("", "starling keygen node "+name+" --ca ca --out "+etc)
		m, err := o.Add(program, o.dir, slices.Concat(flags, []string{"--config", o.path("site.yaml"), "--set", "federation.network=lan",
			"--set", "federation.ca=" + o.path("ca/ca.pem"), "--set", "federation.gossipKeys=" + o.path("gossip.keys"),
			"--set", "federation.certificate=" + etc + "/" + name + ".pem", "--set", "federation.key=" + etc + "/" + name + ".key"})...)
		require.NoError(t, err)
		m.Arguments = slices.DeleteFunc(m.Arguments, func(flag string) bool { return flag == "--dev" })
		m.Private(certificatetest.Server(t, etc, func(c *x509.Certificate) { c.Subject.CommonName = name })) // curl wants a name
		m.Arguments = append(m.Arguments, "--set", "auth.audience="+o.issuer+","+o.Nodes[0].URL)
		require.NoError(t, m.Start())
		t.Cleanup(m.Kill)
		ctx, cancel := context.WithTimeout(t.Context(), browser.Patience)
		defer cancel()
		require.NoError(t, m.Ready(ctx))
	}
	o.await("ana", `starling offers --estimate -- true | grep -c '^[0-9] '`, "4") // with the line that counts them
	return o
}

// startIssuer returns the file of its certificate.
func (o *observatory) startIssuer() string {
	server := httptest.NewUnstartedServer(nil)
	o.issuer = "https://" + server.Listener.Addr().String()
	own, err := development.New(development.Options{Dir: o.path("issuer"), Identity: development.Identity{URL: o.issuer}, Users: people(), Now: time.Now})
	require.NoError(o.t, err)
	server.Config.Handler = own
	server.StartTLS()
	o.t.Cleanup(func() { server.Close(); assert.NoError(o.t, own.Close()) })
	o.tokens, err = development.OpenDirectory(o.path("issuer"), time.Now)
	require.NoError(o.t, err)
	return authorityOf(o.t, server)
}

func (o *observatory) path(name string) string { return filepath.Join(o.dir, name) }

func (o *observatory) token(user string) string {
	who := people()[slices.IndexFunc(people(), func(u development.User) bool { return u.Name == user })]
	token, err := o.tokens.Issue(development.Grant{User: user, Groups: who.Groups, Audience: []string{o.issuer}, Client: development.PublicClient}, time.Hour)
	require.NoError(o.t, err)
	return token
}

// try runs a script of a user, who is connected to the first site.
func (o *observatory) try(user, script string) (string, error) {
	shell := exec.CommandContext(o.t.Context(), "bash", "-ec", script)
	var said strings.Builder
	shell.Dir, shell.Stderr = o.dir, &said
	shell.Env = append(os.Environ(), "PATH="+filepath.Dir(program)+":"+os.Getenv("PATH"), "HOME="+o.path("home-"+user))
	if user != "" {
		node, token := o.Nodes[0], o.token(user)
		shell.Env = append(shell.Env, "STARLING_NODE="+node.URL, "STARLING_CA="+node.Trust, "CURL_CA_BUNDLE="+node.Trust, "STARLING_TOKEN="+token, "TOKEN="+token)
	}
	out, err := shell.Output()
	if err != nil {
		err = fmt.Errorf("%s: %w\n%s%s", script, err, out, &said)
	}
	return strings.TrimSpace(string(out)), err
}

func (o *observatory) shell(user, script string) string {
	o.t.Helper()
	out, err := o.try(user, script)
	require.NoError(o.t, err)
	return out
}

func (o *observatory) await(user, script, want string) {
	o.t.Helper()
	require.EventuallyWithT(o.t, func(c *assert.CollectT) {
		out, err := o.try(user, script)
		assert.NoError(c, err)
		assert.Equal(c, want, out)
	}, browser.Patience, 100*time.Millisecond)
}

// logIn opens a part of the first site's page, by way of the issuer.
func (o *observatory) logIn(user, part string) browser.Tab {
	tab := open(o.t, o.Nodes[0].URL+"/"+part)
	tab.See(o.t, press("Log in at "+strings.TrimPrefix(o.issuer, "https://")), until(`document.querySelector("#user")`),
		do(fmt.Sprintf(`document.querySelector("#user").value = %q`, user)), click("button[value=yes]"), until(says("#who", user+" at a")))
	return tab
}
