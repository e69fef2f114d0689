package main

import (
	"crypto/x509"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/federation/certificate"
	"starling/federation/certificate/certificatetest"
	"starling/node/config"
)

// nobodyThere is an issuer that can't be asked now.
const nobodyThere = "https://127.0.0.1:1/"

// made loads the configuration that init has written, as a node would.
func made(t *testing.T, dir string) config.Config {
	t.Helper()
	c, err := config.Load(config.Sources{File: filepath.Join(dir, "site.yaml"), Host: "elsewhere", Serve: true})
	require.NoError(t, err)
	_, err = certificate.Load(certificate.Files{CA: c.Federation.CA, Certificate: c.Federation.Certificate, Key: c.Federation.Key}, c.Name, atNoon)
	require.NoError(t, err)
	_, err = certificate.GossipKeys(c.Federation.GossipKeys)
	require.NoError(t, err)
	return c
}

func TestInitMakesANodeAndAnInvitationAnother(t *testing.T) {
	first, second, file := filepath.Join(t.TempDir(), "uksrc"), filepath.Join(t.TempDir(), "jpsrc"), filepath.Join(t.TempDir(), "jpsrc.invitation")
	got := starling(t, "", "init", "--dir", first, "--name", "uksrc", "--url", "https://broker.uksrc.example.org:8443/", "--issuer", nobodyThere,
		"--users", "ska", "--operators", "user:olga", "--capacity", "cores=8,memory=16", "--proposals", "ska/proposals/{proposal}")
	require.Equal(t, 0, got.status, got.err)
	assert.Contains(t, got.err, "the issuer wasn't checked")
	assert.Contains(t, got.err, "(--workdir home:DIR): set shared.directory")
	for _, page := range regexp.MustCompile(`configure/\w+\.md`).FindAllString(got.err, -1) {
		assert.FileExists(t, filepath.Join("../../docs", page))
	}
	assert.Contains(t, got.err, "starling executor --backend process --config "+filepath.Join(first, "executor.yaml"))
	c := made(t, first)
	_, err := certificate.LoadPublic(c.TLS.Certificate, c.TLS.Key, "broker.uksrc.example.org", atNoon)
	require.NoError(t, err)
	assert.Equal(t, "https://broker.uksrc.example.org:8443", c.URL)
	assert.Equal(t, "0.0.0.0:8443", c.HTTP)
	assert.True(t, c.Federation.Bootstrap)
	assert.Equal(t, 96, c.Results.SmallAtOnce)
	assert.Equal(t, time.Minute, c.Offers.YieldAfter)
	assert.Equal(t, []config.RoleRule{{Role: "user", Group: "ska"}, {Role: "operator", User: "olga"}}, c.Auth.Roles)
	assert.Contains(t, c.Auth.Executors, "uksrc-executor")
	executor, err := config.Load(config.Sources{File: filepath.Join(first, "executor.yaml"), Host: "elsewhere"})
	require.NoError(t, err)
	assert.Equal(t, config.Capacity{Cores: 8, Memory: 16}, executor.Capacity)

	got = starling(t, "", "invite", "jpsrc", "--config", filepath.Join(first, "site.yaml"), "--out", file)
	require.Equal(t, 0, got.status, got.err)
	got = starling(t, "", "init", "--dir", second, "--join", file, "--url", "broker.jpsrc.example.org", "--proxied", "--proofs", "off")
	require.Equal(t, 0, got.status, got.err)
	joins := made(t, second)
	assert.Equal(t, "jpsrc", joins.Name)
	assert.Equal(t, "https://broker.jpsrc.example.org", joins.URL)
	assert.Equal(t, []string{"broker.uksrc.example.org:7734"}, joins.Federation.Join)
	assert.Equal(t, c.Auth.Issuers, joins.Auth.Issuers, "users are charged by the same names")
	assert.Equal(t, []config.RoleRule{{Role: "user", Group: "ska"}}, joins.Auth.Roles)
	assert.Equal(t, []config.ProposalRule{{Group: "ska/proposals/{proposal}"}}, joins.Auth.Proposals)
	assert.True(t, joins.Auth.Failover)
	assert.True(t, c.Auth.Proofs)
	assert.False(t, joins.Auth.Proofs)
	assert.True(t, joins.TLS.Proxied)
	assert.NotEqual(t, c.Auth.Executors, joins.Auth.Executors)
}

func TestInitWritesTheShippedConfigurationOfNginxWithTheSitesNames(t *testing.T) {
	dir := t.TempDir()
	certificate, key := certificatetest.Server(t, t.TempDir(), func(c *x509.Certificate) {
		c.NotBefore, c.NotAfter = atNoon().Add(-time.Hour), atNoon().AddDate(1, 0, 0)
	})
	got := starling(t, "", "init", "--dir", dir, "--name", "a", "--url", "localhost:8443", "--issuer", nobodyThere, "--proxied", "--tls-cert", certificate, "--tls-key", key)
	require.Zero(t, got.status, got.err)
	assert.Contains(t, got.err, "ln -s "+dir+"/nginx.conf /etc/nginx/conf.d/starling.conf")
	shipped, err := os.ReadFile("../../deploy/proxy/nginx.conf")
	require.NoError(t, err)
	written, err := os.ReadFile(dir + "/nginx.conf")
	require.NoError(t, err)
	names := strings.NewReplacer("broker.example.org", "localhost", "443", "8443", "/etc/starling/tls.pem", certificate, "/etc/starling/tls.key", key)
	assert.Equal(t, names.Replace(string(shipped)), string(written))
	assert.NoFileExists(t, dir+"/tls.key", "only the proxy needs it")

	environment, err := os.ReadFile(dir + "/executor.env")
	require.NoError(t, err)
	assert.Contains(t, string(environment), "OPTIONS=--lease=10m\n", "jobs must outlast a proxy that is down for a while")
	assert.Contains(t, got.err, "--lease=10m")
}

func TestInitWarnsOfWhatWillKeepASiteFromStarting(t *testing.T) {
	for warning, flags := range map[string][]string{
		"! /no/such/place isn't a directory": {"--url", "localhost", "--shared", "/no/such/place"},
		"! the node itself listens on port":  {"--url", "localhost:7733", "--proxied"},
	} {
		got := starling(t, "", append([]string{"init", "--dir", t.TempDir(), "--name", "a", "--issuer", nobodyThere}, flags...)...)
		assert.Zero(t, got.status, got.err)
		assert.Contains(t, got.err, warning)
	}
}

func TestInitSaysWhatIsWrongAndWritesNothing(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "etc")
	require.NoError(t, os.WriteFile(dir+".yaml", []byte("name: x\n"), 0o600))
	for want, args := range map[string][]string{
		"missing: --url, --issuer; or run this in a terminal": {},
		`--url: "http://broker" is not the URL of a node`:     {"--url", "http://broker", "--issuer", nobodyThere},
		"--url: 0.0.0.0 is no address":                        {"--url", "https://0.0.0.0", "--issuer", nobodyThere},
		`--issuer: "iam" is not the URL of an issuer`:         {"--url", "https://b.example.org", "--issuer", "iam"},
		`node name "A.b"`:                       {"--url", "https://b.example.org", "--issuer", nobodyThere, "--name", "A.b"},
		"--capacity: want cores=8":              {"--url", "https://b.example.org", "--issuer", nobodyThere, "--capacity", "8"},
		"--capacity: capacity.mem: unknown key": {"--url", "https://b.example.org", "--issuer", nobodyThere, "--capacity", "cores=4,mem=8"},
		`capacity.cores: "four" is not a whole`: {"--url", "https://b.example.org", "--issuer", nobodyThere, "--capacity", "cores=four,memory=8GB"},
		"must have {proposal} once":             {"--url", "https://b.example.org", "--issuer", nobodyThere, "--proposals", "ska"},
		`--payer: "only" is neither`:            {"--url", "https://b.example.org", "--issuer", nobodyThere, "--payer", "only"},
		"missing: --shared":                     {"--url", "https://b.example.org", "--issuer", nobodyThere, "--slurm"},
		"is no invitation":                      {"--url", "https://b.example.org", "--join", dir + ".yaml"},
		"--start: the units read /etc/starling": {"--url", "https://b.example.org", "--issuer", nobodyThere, "--start"},
	} {
		got := starling(t, "", append([]string{"init", "--dir", dir, "--name", "a"}, args...)...)
		assert.NotZero(t, got.status, want)
		assert.Contains(t, got.err, want)
		assert.NoDirExists(t, dir)
	}
	good := []string{"init", "--dir", dir, "--name", "a", "--url", "https://b.example.org", "--issuer", nobodyThere}
	require.Zero(t, starling(t, "", good...).status)
	before, err := os.ReadFile(filepath.Join(dir, "site.yaml"))
	require.NoError(t, err)
	assert.Contains(t, starling(t, "", good...).err, "there is a node already")
	after, err := os.ReadFile(filepath.Join(dir, "site.yaml"))
	require.NoError(t, err)
	assert.Equal(t, before, after)
}

func TestACAThatIsKeptElsewhereInvitesAndRenewsForFiveYears(t *testing.T) {
	dir, safe := t.TempDir(), filepath.Join(t.TempDir(), "ca")
	until := "until " + atNoon().AddDate(0, 0, 5*365).Format(time.DateOnly)
	got := starling(t, "", "init", "--dir", dir, "--name", "a", "--url", "https://b.example.org", "--issuer", nobodyThere)
	assert.Contains(t, got.err, until)
	assert.Contains(t, got.err, "add a rule to auth.proposals")
	require.NoError(t, os.Rename(filepath.Join(dir, "ca"), safe))

	invite := []string{"invite", "b", "--config", filepath.Join(dir, "site.yaml"), "--out", filepath.Join(dir, "b.invitation")}
	assert.Contains(t, starling(t, "", invite...).err, "--authority")
	assert.Contains(t, starling(t, "", append(invite, "--authority", safe)...).out, until)
	assert.Contains(t, starling(t, "", "keygen", "node", "a", "--ca", safe, "--out", t.TempDir()).err, until)
}

func TestPromise27AnInvitationFollowsAChangeOfCA(t *testing.T) {
	dir, next := t.TempDir(), t.TempDir()
	require.Zero(t, starling(t, "", "init", "--dir", dir, "--name", "a", "--url", "https://a.example.org", "--issuer", nobodyThere).status)
	require.Zero(t, starling(t, "", "keygen", "ca", "--out", next).status)
	read := func(dir string) []byte {
		text, err := os.ReadFile(filepath.Join(dir, "ca.pem"))
		require.NoError(t, err)
		return text
	}
	invite := []string{"invite", "b", "--config", filepath.Join(dir, "site.yaml"), "--out"}

	require.NoError(t, os.WriteFile(filepath.Join(dir, "ca.pem"), append(read(dir), read(next)...), 0o600))
	file, joined := filepath.Join(dir, "during"), t.TempDir()
	require.Zero(t, starling(t, "", append(invite, file, "--authority", next)...).status)
	require.Zero(t, starling(t, "", "init", "--dir", joined, "--join", file, "--url", "https://b.example.org").status)
	assert.Equal(t, string(read(dir)), string(read(joined)))

	require.NoError(t, os.WriteFile(filepath.Join(dir, "ca.pem"), read(next), 0o600))
	got := starling(t, "", append(invite, filepath.Join(dir, "after"))...)
	assert.Equal(t, 1, got.status)
	assert.Contains(t, got.err, "--authority")
}

func TestInitSetsWhoPaysAndAnInvitationPassesItOn(t *testing.T) {
	initAt := func(flags ...string) (dir string, c config.Config, said string) {
		dir = filepath.Join(t.TempDir(), "etc")
		got := starling(t, "", append([]string{"init", "--dir", dir, "--url", "https://b.example.org"}, flags...)...)
		require.Zero(t, got.status, got.err)
		return dir, made(t, dir), got.err
	}
	first := []string{"--name", "uksrc", "--issuer", nobodyThere, "--proposals", "ska/{proposal}"}
	_, c, said := initAt(first...)
	assert.Equal(t, "personal", c.Auth.Payer, "as in earlier releases")
	assert.False(t, c.Policy.RequireAllocation)
	assert.Empty(t, c.Auth.Managers)
	assert.Contains(t, said, "auth.payer")

	dir, c, said := initAt(append(first, "--payer", "proposal", "--personal-use", "allocated", "--managers", "ska/{proposal}/managers")...)
	assert.Equal(t, "only", c.Auth.Payer)
	assert.True(t, c.Policy.RequireAllocation)
	assert.Equal(t, []config.ProposalRule{{Group: "ska/{proposal}/managers"}}, c.Auth.Managers)
	assert.NotContains(t, said, "auth.payer")

	invitation := filepath.Join(t.TempDir(), "jpsrc.invitation")
	require.Zero(t, starling(t, "", "invite", "jpsrc", "--config", filepath.Join(dir, "site.yaml"), "--out", invitation).status)
	_, joins, _ := initAt("--join", invitation)
	assert.Equal(t, "only", joins.Auth.Payer)
	assert.Equal(t, c.Auth.Managers, joins.Auth.Managers)
}

func TestInitTakesAURLWithAPathBehindAProxy(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "a")
	at := func(url string, flags ...string) result {
		return starling(t, "", append([]string{"init", "--dir", dir, "--name", "a", "--issuer", nobodyThere, "--url", url}, flags...)...)
	}
	assert.Contains(t, at("https://example.org/src/starling").err, "add --proxied")
	for _, path := range []string{"/a;b", "/a/../b", "/a%2Fb", "/a//b", "/$host"} {
		assert.Equal(t, 2, at("https://example.org"+path, "--proxied").status, path)
	}
	require.NoDirExists(t, dir)

	got := at("https://example.org/src/v1.0/", "--proxied")
	require.Zero(t, got.status, got.err)
	assert.Equal(t, "https://example.org/src/v1.0", made(t, dir).URL)
	proxy, err := os.ReadFile(filepath.Join(dir, "nginx.conf"))
	require.NoError(t, err)
	for _, want := range []string{"location /src/v1.0/ {", `"~^/src/v1\.0(/.*)$" $1;`, "proxy_pass http://starling$starling_uri;"} {
		assert.Contains(t, string(proxy), want)
	}
}
