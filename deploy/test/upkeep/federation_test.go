package upkeep

import (
	"bytes"
	"context"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/auth/issuer"
	"starling/deploy/test/faults/load"
	"starling/deploy/test/launch"
	"starling/federation/certificate/certificatetest"
)

// federation is three nodes in processes, as docs/configure/federation.md has it, and an issuer of tokens.
type federation struct {
	launch.Federation
	ctx      context.Context
	dir      string // of its keys
	program  string // of now
	released string
	sites    []load.Site
	load     *load.Load
}

func begin(t *testing.T) *federation {
	f := &federation{dir: t.TempDir()}
	f.program, f.released = currentProgram(t, f.dir).program, releasedProgram(t).program
	ctx, cancel := context.WithTimeout(t.Context(), longest)
	t.Cleanup(cancel)
	f.ctx = ctx
	f.keygen(t, "ca", "--out", f.path("ca"))
	f.keygen(t, "gossip", "--out", f.path("gossip.keys"))
	issue := f.issuer(t)
	for _, name := range []string{"a", "b", "c"} {
		own := f.path(name + ".etc")
		f.keygen(t, "node", name, "--ca", f.path("ca"), "--out", own)
		run(t, "cp", f.path("ca/ca.pem"), f.path("gossip.keys"), own)
		m, err := f.Add(f.released, f.dir,
			"--executors", "", "--config", f.path("site.yaml"), "--set", "federation.network=lan", "--set", "placement.deadline=20s",
			"--set", "federation.ca="+own+"/ca.pem", "--set", "federation.certificate="+own+"/"+name+".pem", "--set", "federation.key="+own+"/"+name+".key",
			"--set", "federation.gossipKeys="+own+"/gossip.keys")
		require.NoError(t, err)
		m.Arguments = slices.DeleteFunc(m.Arguments, func(flag string) bool { return flag == "--dev" })
		m.Private(certificatetest.Server(t, own))
		require.NoError(t, m.Start())
		t.Cleanup(func() {
			if m.Kill(); t.Failed() {
				said := m.Said()
				t.Logf("%s said last:\n%s", m.Name, said[max(0, len(said)-4000):])
			}
		})
		require.NoError(t, m.Ready(ctx))
		transport, err := m.Transport()
		require.NoError(t, err)
		transport.DisableKeepAlives, transport.MaxIdleConnsPerHost = false, 32
		t.Cleanup(transport.CloseIdleConnections)
		f.sites = append(f.sites, load.Site{Name: m.Name, URL: m.URL, Client: &http.Client{Transport: transport}, Token: issue})
	}
	f.together(t)
	return f
}

// configuration is what all nodes have in common.
const configuration = `
auth:
  audience: [%[1]s]
  issuers: [{url: %[1]s, ca: %[2]s, allowPrivate: true}]
  roles:
    - {role: user, user: "*"}
    - {role: operator, user: load-operator}
    - {role: auditor, user: load-operator}
    - {role: accountant, user: load-accountant}
    - {role: executor, user: load-executor}
`

// issuer is whom all nodes believe, and makes tokens that are good at each.
func (f *federation) issuer(t *testing.T) func(load.Person) (string, error) {
	t.Helper()
	server := httptest.NewUnstartedServer(nil)
	url := "https://" + server.Listener.Addr().String()
	i, err := issuer.New(issuer.Options{Dir: f.path("issuer"), Identity: issuer.Identity{URL: url}, Now: time.Now})
	require.NoError(t, err)
	server.Config.Handler = i
	server.StartTLS()
	t.Cleanup(func() { server.Close(); assert.NoError(t, i.Close()) })
	ca := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})
	require.NoError(t, os.WriteFile(f.path("issuer.pem"), ca, 0o600))
	require.NoError(t, os.WriteFile(f.path("site.yaml"), fmt.Appendf(nil, configuration, url, f.path("issuer.pem")), 0o600))
	directory, err := issuer.OpenDirectory(f.path("issuer"), time.Now)
	require.NoError(t, err)
	return func(who load.Person) (string, error) {
		return directory.Issue(issuer.Grant{User: who.Name, Audience: []string{url}, Client: issuer.PublicClient}, 24*time.Hour)
	}
}

func run(t *testing.T, program string, arguments ...string) {
	t.Helper()
	said, err := exec.Command(program, arguments...).CombinedOutput()
	require.NoError(t, err, "%s %v: %s", program, arguments, said)
}

func (f *federation) path(name string) string { return filepath.Join(f.dir, name) }

func (f *federation) keygen(t *testing.T, arguments ...string) {
	t.Helper()
	run(t, f.program, append([]string{"keygen"}, arguments...)...)
}

func (f *federation) eventually(t *testing.T, what string, holds func() bool) {
	t.Helper()
	for until := time.Now().Add(patience); !holds(); time.Sleep(100 * time.Millisecond) {
		require.True(t, time.Now().Before(until), "waited in vain for %s", what)
	}
}

// starling runs a command line of some program at a node, and returns what it has printed.
func (f *federation) starling(t *testing.T, program string, at int, arguments ...string) string {
	t.Helper()
	token, err := f.sites[at].Token(load.Operator)
	require.NoError(t, err)
	command := exec.CommandContext(f.ctx, program, arguments...)
	command.Env = append(os.Environ(), "STARLING_NODE="+f.sites[at].URL, "STARLING_CA="+f.Nodes[at].Trust, "STARLING_TOKEN="+token, "XDG_CONFIG_HOME="+f.dir)
	var errors bytes.Buffer
	command.Stderr = &errors
	said, err := command.Output()
	require.NoError(t, err, "starling %v: %s%s", arguments, said, &errors)
	return string(said)
}

// member is a node, as others know it.
type member struct {
	Name, State, Role, Server string
	GossipKeys                []string
}

// members are the nodes as one of them knows them; none while it doesn't answer.
func (f *federation) members(t *testing.T, at int) map[string]member {
	t.Helper()
	token, err := f.sites[at].Token(load.Operator)
	require.NoError(t, err)
	r, err := http.NewRequestWithContext(f.ctx, http.MethodGet, f.sites[at].URL+"/federation/nodes", nil)
	require.NoError(t, err)
	r.Header.Set("Authorization", "Bearer "+token)
	known := map[string]member{}
	answer, err := f.sites[at].Client.Do(r)
	if err != nil {
		return known
	}
	defer answer.Body.Close()
	var all struct{ Nodes []struct{ Member member } }
	_ = json.NewDecoder(answer.Body).Decode(&all)
	for _, n := range all.Nodes {
		known[n.Member.Name] = n.Member
	}
	return known
}

// together waits until all nodes know each other alive and voting, and the users go on.
func (f *federation) together(t *testing.T) {
	t.Helper()
	for at, m := range f.Nodes {
		require.NoError(t, m.Ready(f.ctx))
		f.eventually(t, m.Name+" to know all nodes", func() bool {
			voters := 0
			for _, other := range f.members(t, at) {
				if other.State == "alive" && (other.Role == "voter" || other.Role == "leader") {
					voters++
				}
			}
			return voters == len(f.Nodes)
		})
	}
	if f.load != nil {
		require.NoError(t, f.load.GoesOn(f.ctx))
	}
}
