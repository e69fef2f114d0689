package drills

import (
	"context"
	"encoding/json"
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/stretchr/testify/require"

	"starling/deploy/test/launch"
	"starling/deploy/test/manual"
)

// A site is a machine, whose files are all below one directory.
type site struct {
	f               *federation
	name, host, dir string
	node, executor  *launch.Process
}

func (f *federation) newSite(name string) *site {
	unique := netip.MustParseAddrPort(f.reserve()).Port()
	s := &site{f: f, name: name, host: fmt.Sprintf("127.%d.%d.1", unique>>8, unique&255), dir: filepath.Join(f.dir, name)}
	require.NoError(f.t, os.MkdirAll(s.dir+"/backup", 0o700))
	s.node = f.unit(name, "serve", "--config", s.dir+"/etc/site.yaml")
	s.executor = f.unit(name+"-executor", "executor", "--backend", "simulator", "--config", s.dir+"/etc/executor.yaml",
		"--token-file", s.dir+"/etc/executor.key", "--data", s.dir+"/executor", "--capacity", "cores=4,memory=8,storage=100")
	s.executor.Env = s.environment()
	for _, user := range []string{s.operator(), "alice", "bob"} {
		s.do("starling token --issuer ../issuer --user %[1]s --groups proposals/P-1 > %[1]s.token", user)
	}
	return s
}

func (s *site) url() string      { return "https://" + s.host + ":8443" }
func (s *site) operator() string { return "operator-" + s.name }

func (s *site) environment() []string {
	return append(s.f.environment(), "HOME="+s.dir, "STARLING_NODE="+s.url(), "SSL_CERT_DIR="+s.dir+"/etc") // which has tls.pem
}

// initFlags are what `starling init` would ask for in a terminal, and the site's directories.
func (s *site) initFlags() string {
	return fmt.Sprintf("--url %s --operators user:%s --dir %[3]s/etc --data %[3]s/data", s.url(), s.operator(), s.dir)
}

func (s *site) bindLoopback() { s.do(`sed -i 's/0\.0\.0\.0/%s/' etc/site.yaml`, s.host) }

// try runs a line in the operator's shell. `as USER ARGUMENTS` is a command of a user.
func (s *site) try(format string, arguments ...any) (printed string, err error) {
	ctx, cancel := context.WithTimeout(s.f.t.Context(), timeout)
	defer cancel()
	line := fmt.Sprintf(format, arguments...)
	prelude := `as() { STARLING_TOKEN=$(cat ~/$1.token) command starling "${@:2}"; }; starling() { as ` + s.operator() + ` "$@"; }; `
	shell := exec.CommandContext(ctx, "bash", "-eo", "pipefail", "-c", prelude+line)
	var messages strings.Builder
	shell.Dir, shell.Env, shell.Stderr, shell.WaitDelay = s.dir, s.environment(), &messages, time.Second
	out, err := shell.Output()
	if err != nil {
		err = fmt.Errorf("%s$ %s: %w: %s%s", s.name, line, err, out, &messages)
	}
	return strings.TrimSpace(string(out)), err
}

func (s *site) do(format string, arguments ...any) string {
	s.f.t.Helper()
	printed, err := s.try(format, arguments...)
	require.NoError(s.f.t, err)
	return printed
}

// await repeats a line until it succeeds.
func (s *site) await(format string, arguments ...any) {
	s.f.t.Helper()
	s.f.eventually(func() error {
		_, err := s.try(format, arguments...)
		return err
	})
}

// awaitText repeats a command until it prints some words, whatever its status and its line breaks.
func (s *site) awaitText(command, words string) {
	s.f.t.Helper()
	s.await(`said=$(%s 2>&1 | tr -s ' \n' '  ' || true); echo "$said"; [[ $said = *'%s'* ]]`, command, words)
}

func (s *site) decode(into any, command string) error {
	printed, err := s.try("%s -o json", command)
	if err != nil {
		return err
	}
	return json.Unmarshal([]byte(printed), into)
}

// command returns the command of a page that begins with some words. The pairs replace the page's examples.
func (s *site) command(page, begins string, pairs ...string) string {
	s.f.t.Helper()
	line, err := manual.Command(page, begins)
	require.NoError(s.f.t, err)
	return strings.NewReplacer(append(pairs, "/etc/starling", "~/etc", "/var/lib/starling", "~/data", "DIR", "~/data", "/backup", "~/backup")...).Replace(line)
}

func (s *site) follow(page, begins string, pairs ...string) string {
	s.f.t.Helper()
	return s.do("%s", s.command(page, begins, pairs...))
}

// start stands for `systemctl start starling starling-executor`.
func (s *site) start() {
	s.f.t.Helper()
	require.NoError(s.f.t, s.node.Start())
	s.await("%s", s.command("operate/monitor.md", "starling health"))
	if !s.executor.Alive() {
		require.NoError(s.f.t, s.executor.Start())
	}
}

func (s *site) stop() { require.NoError(s.f.t, s.node.Stop(timeout)) }

// awaitExit waits for a node to end by itself, and returns its last words.
func (s *site) awaitExit() string {
	s.f.t.Helper()
	require.Eventually(s.f.t, func() bool { return !s.node.Alive() }, timeout, pollInterval, "%s goes on", s.name)
	return tail(s.node.Said(), 1000)
}

func (s *site) loseDisk() {
	s.node.Kill()
	s.executor.Kill()
	s.do("rm -rf data executor")
}

// setJoin has federation.join name another node, in place of federation.bootstrap.
func (s *site) setJoin(other *site) {
	s.do(`sed -i -E 's/^  (bootstrap|join):.*/  join: ["%s:7734"]/' etc/site.yaml`, other.host)
}

// job returns a user's command for a job of so many seconds at this site.
func (s *site) job(user, flags string, seconds float64) string {
	return fmt.Sprintf("as %s run --site %s --proposal P-1 --for 10m %s --image example.org/nothing:1 -- %g 0", user, s.name, flags, seconds)
}
