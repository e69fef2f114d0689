package proxies

import (
	"context"
	"errors"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/deploy/test/launch"
	"starling/federation/certificate/certificatetest"
)

const timeout = 4 * time.Minute

// site is a node whose public URL is a proxy's, with an executor that has only that URL.
type site struct {
	t           *testing.T
	dir, public string
	certificate string
	node        *launch.Node
	executor    *launch.Process
}

func newSite(t *testing.T) *site {
	s := &site{t: t, dir: t.TempDir()}
	require.NoError(t, errors.Join(os.Chmod(filepath.Dir(s.dir), 0o755), os.Chmod(s.dir, 0o755))) // a proxy has a user of its own
	program := filepath.Join(s.dir, "bin/starling")
	require.NoError(t, errors.Join(os.Mkdir(filepath.Dir(program), 0o755), launch.Build(t.Context(), program)))
	public, release, err := launch.Reserve()
	require.NoError(t, err)
	t.Cleanup(release)
	s.public = public
	s.certificate, _ = certificatetest.Server(t, s.dir)
	s.node, err = launch.NewNode(program, "jodrell", s.dir+"/node", "--executors", "",
		"--set", "url="+s.url(), "--set", "tls.proxied=true", "--set", "proxies=127.0.0.1")
	require.NoError(t, err)
	s.run(&s.node.Process)
	require.NoError(t, s.node.Ready(t.Context()))
	s.executor = &launch.Process{Program: program, Log: s.dir + "/executor.log", Env: s.environment(), Arguments: []string{
		"executor", "--backend", "process", "--data", s.dir + "/executor", "--set", "executor.process.bubblewrap=never",
		"--capacity", "cores=4",
	}}
	return s
}

func (s *site) url() string {
	return "https://" + strings.Replace(s.public, "127.0.0.1", "localhost", 1)
}

func (s *site) environment() []string {
	return []string{"STARLING_NODE=" + s.url(), "STARLING_CA=" + s.certificate, "HOME=" + s.dir, "PATH=" + s.dir + "/bin:/usr/bin:/bin"}
}

// shipped is a file of deploy/proxy with the site's name and certificate.
func (s *site) shipped(name string) string {
	return strings.NewReplacer("broker.example.org", "localhost", "/etc/starling/", s.dir+"/").Replace(read(s.t, "../../proxy/"+name))
}

// run keeps a process until the test ends.
func (s *site) run(p *launch.Process) {
	require.NoError(s.t, p.Start())
	s.t.Cleanup(func() {
		assert.NoError(s.t, p.Stop(time.Minute))
		if said := p.Said(); s.t.Failed() {
			s.t.Logf("%s:\n%s", p.Log, said[max(0, len(said)-3000):])
		}
	})
}

func (s *site) putInFront(proxy *launch.Process) {
	s.run(proxy)
	require.Eventually(s.t, func() bool {
		connection, err := net.Dial("tcp", s.public)
		return err == nil && connection.Close() == nil || !proxy.Alive()
	}, timeout, 20*time.Millisecond)
	require.True(s.t, proxy.Alive(), proxy.Said())
}

const prelude = `await() { for _ in $(seq 600); do "$@" >/dev/null 2>&1 && return; sleep 0.2; done; "$@"; }
says() { pattern=$1; shift; "$@" 2>&1 | tr -s ' \n' '  ' | grep -e "$pattern" >/dev/null; }
`

// try runs a user's script.
func (s *site) try(script string) (string, error) {
	ctx, cancel := context.WithTimeout(s.t.Context(), timeout)
	defer cancel()
	shell := exec.CommandContext(ctx, "bash", "-e", "-c", prelude+script)
	shell.Dir, shell.Env, shell.WaitDelay = s.dir, s.environment(), time.Second
	said, err := shell.CombinedOutput()
	return strings.Join(strings.Fields(string(said)), " "), err
}

func (s *site) do(script string) string {
	s.t.Helper()
	said, err := s.try(script)
	require.NoError(s.t, err, "%s\n%s", script, said)
	return said
}

// use does what proxies break.
func (s *site) use(proxy *launch.Process) {
	s.putInFront(proxy)
	assert.Contains(s.t, s.do("await starling health; starling health --proxy"), "passes on uploads, streams, WebSockets and who is asking")
	assert.Contains(s.t, s.do("starling health --proxy --node http://"+s.node.Address), "sees no proxy")
	s.run(s.executor)
	s.do(`head -c 20000000 /dev/urandom >cube
		for name in cube 'a b#c?d%2Fe;f é'; do starling cp cube "home:$name"; starling cp "home:$name" - | cmp - cube; done`)
	s.do(`await starling offers -- true; starling run --data cube --output /output --download got -- cp input/cube output/; cmp got/output/cube cube`)
	s.do(`job=$(starling run --detach -- sh -c 'echo begun; exec sleep 600'); starling logs --follow $job >followed &
		await grep begun followed; [ "$(starling shell $job -- echo inside </dev/null)" = inside ]; starling cancel $job; wait`)
	s.do(`curl -s --cacert $STARLING_CA -H 'X-Forwarded-For: 198.51.100.9' $STARLING_NODE/no-such-path`)
	assert.NotContains(s.t, s.node.Said(), "198.51.100.9", "a client has chosen its address in the log")
	assert.NotContains(s.t, s.executor.Said(), "need a token")
}

func TestASiteWorksBehindNginx(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	s.use(Nginx(t, s.dir+"/nginx", s.shipped("nginx.conf"), s.public, s.node.Address))
}

func TestASiteWorksBehindApache(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	s.use(Apache(t, s.dir+"/apache", s.shipped("apache.conf"), s.public, s.node.Address))
}

// without removes the lines of a configuration that begin with some words.
func without(text string, settings ...string) string {
	for _, setting := range settings {
		text = strings.ReplaceAll(text, "    "+setting, "    # "+setting)
	}
	return text
}

func TestHealthNamesTheSettingsThatNginxLacks(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	bare := without(s.shipped("nginx.conf"), "client_max_body_size", "proxy_set_header", "proxy_request_buffering", "proxy_buffering")
	bare = strings.Replace(bare, "proxy_pass", "proxy_ignore_headers X-Accel-Buffering; proxy_set_header Host 127.0.0.1; proxy_pass", 1)
	s.putInFront(Nginx(t, s.dir+"/nginx", bare, s.public, s.node.Address))
	said, err := s.try("starling health --proxy")
	assert.EqualError(t, err, "exit status 1")
	for _, setting := range []string{
		"client_max_body_size 0", "proxy_request_buffering off", "proxy_buffering off", "proxy_set_header X-Forwarded-Proto $scheme",
		"proxy_set_header X-Forwarded-For $remote_addr", "proxy_set_header Host $http_host", "proxy_http_version 1.1, and",
	} {
		assert.Contains(t, said, ": set "+setting)
	}
	s.run(s.executor)
	require.Eventually(t, func() bool { return strings.Contains(s.executor.Said(), "X-Forwarded-Proto") }, timeout, 20*time.Millisecond)
}

func TestHealthNamesTheSettingsThatApacheLacks(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	bare := without(s.shipped("apache.conf"), "RequestHeader") // Debian's Apache doesn't apply LimitRequestBody to what it passes on
	s.putInFront(Apache(t, s.dir+"/apache", strings.Replace(bare, "upgrade=websocket", "", 1), s.public, s.node.Address))
	said, err := s.try("starling health --proxy")
	assert.EqualError(t, err, "exit status 1")
	for _, setting := range []string{"RequestHeader set X-Forwarded-Proto https", "upgrade=websocket"} {
		assert.Contains(t, said, ": set "+setting)
	}
}

func TestPromise26AResultThatNginxRefusesArrivesWhenItsLimitIsLifted(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	proxy := Nginx(t, s.dir+"/nginx", without(s.shipped("nginx.conf"), "client_max_body_size"), s.public, s.node.Address)
	s.putInFront(proxy)
	s.run(s.executor)
	said, err := s.try("head -c 5000000 /dev/urandom >cube; starling cp cube home:")
	assert.Error(t, err)
	assert.Contains(t, said, "the proxy in front of the node answered 413")
	s.do(`await starling offers -- true
		for name in kept cancelled; do
			starling run --detach --name $name --output /output -- sh -c 'head -c 5000000 /dev/urandom >output/cube'
			await says 'results wait at the executor: the proxy' starling explain $name
		done
		says "2 jobs can't send their results" starling health
		starling cancel cancelled; await says "1 job can't send its results" starling health
		starling run --detach --name loud -- sh -c 'head -c 3000000 /dev/zero; echo later; exec sleep 600'
		starling run --detach --name saved --for 5s --requeue -- \
			sh -c 'test -s $STARLING_CHECKPOINT/s && exit; head -c 5000000 /dev/urandom >$STARLING_CHECKPOINT/s; exec sleep 600'
		await says 'results wait at the executor: the proxy' starling explain saved`)

	require.NoError(t, proxy.Stop(time.Minute))
	s.putInFront(Nginx(t, s.dir+"/nginx", s.shipped("nginx.conf"), s.public, s.node.Address))
	assert.Regexp(t, " 5000000$", s.do("starling wait kept; starling files kept --download got; wc -c <got/output/cube"))
	s.do(`hasAll() { [ $(starling logs loud | wc -c) = 3000006 ]; }; await hasAll; starling cancel loud`)
	assert.NotContains(t, s.do("starling wait saved; starling explain saved"), "attempt 3", "its first checkpoint was lost")
}
