package dachs

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"starling/deploy/test/launch"
	"starling/node/data/catalogue/linktest"
)

// maxWait bounds whatever a test waits for.
const maxWait = 5 * time.Minute

// Where Debian 12 has PostgreSQL.
const (
	postgres = "/usr/lib/postgresql/15/bin/"
	pgSphere = "/usr/share/postgresql/15/extension/pg_sphere--1.2.0.sql"
)

// installation is a DaCHS with a PostgreSQL of its own, in one directory. The database has only a
// socket there.
type installation struct {
	t   *testing.T
	dir string
	as  []string // what commands begin with: PostgreSQL refuses to run as root
}

// startDaCHS publishes the cube of linktest.Sky, and returns the URL of the server.
func startDaCHS(t *testing.T) string {
	for _, file := range []string{"/usr/bin/dachs", postgres + "postgres", pgSphere} {
		if _, err := os.Stat(file); err != nil {
			t.Skipf("%s is not installed; make verify installs it", file)
		}
	}
	address, release, err := launch.Reserve()
	require.NoError(t, err)
	t.Cleanup(release)
	in := install(t, address)

	in.run("", postgres+"initdb", "--no-sync", "--encoding=UTF8", "--locale=C", "--auth=trust", "db")
	in.start(syscall.SIGINT, func() bool { return in.command(postgres+"pg_isready", "-h", in.dir, "-d", "postgres").Run() == nil },
		postgres+"postgres", "-D", "db", "-F", "-k", in.dir, "-c", "listen_addresses=")
	// Debian's pgSphere has two deprecated operators that its PostgreSQL refuses, so that CREATE
	// EXTENSION fails. psql skips them.
	script, err := os.ReadFile(pgSphere)
	require.NoError(t, err)
	in.run(strings.NewReplacer("MODULE_PATHNAME", "$libdir/pg_sphere", `\echo`, "--").Replace(string(script))+
		"\nINSERT INTO pg_extension VALUES (99999, 'pg_sphere', 10, 'public'::regnamespace, true, '1.2.0');", postgres+"psql", "-h", in.dir, "postgres")
	in.run("", "dachs", "init", "--dsn", "dbname=postgres port=5432 host="+in.dir)
	in.run("", "dachs", "imp", "sky/q")

	url := "http://" + address
	client := &http.Client{Timeout: maxWait, Transport: &http.Transport{DisableKeepAlives: true}}
	in.start(syscall.SIGTERM, func() bool {
		resp, err := client.Get(url + "/getproduct/sky/data/cube.fits")
		return err == nil && resp.Body.Close() == nil && resp.StatusCode == http.StatusOK
	}, "dachs", "serve", "start", "--foreground")
	return url
}

// install writes the configuration and the data.
func install(t *testing.T, address string) *installation {
	dir, err := os.MkdirTemp("", "starling-dachs-") // t.TempDir is closed to other users, and too long for a socket
	require.NoError(t, err)
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	in := &installation{t: t, dir: dir}
	owner, err := user.Current()
	if os.Getuid() == 0 {
		owner, err = user.Lookup("postgres")
		in.as = []string{"setpriv", "--reuid=postgres", "--regid=postgres", "--clear-groups", "--pdeathsig=KILL"}
	}
	require.NoError(t, err)
	group, err := user.LookupGroupId(owner.Gid)
	require.NoError(t, err)
	host, port, err := net.SplitHostPort(address)
	require.NoError(t, err)
	descriptor, err := os.ReadFile("testdata/q.rd")
	require.NoError(t, err)
	require.NoError(t, os.MkdirAll(filepath.Join(dir, "inputs/sky/data"), 0o755))
	for name, content := range map[string][]byte{
		"inputs/sky/q.rd":           descriptor,
		"inputs/sky/data/cube.fits": linktest.Sky().FITS(),
		"gavo.rc": fmt.Appendf(nil, "[general]\nrootDir: %s\ngroup: %s\ngavoGroup: %[2]s\n[web]\nbindAddress: %s\nserverPort: %s\nserverURL: http://%s\n[ivoa]\nauthority: sky.example\n",
			dir, group.Name, host, port, address),
	} {
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), content, 0o644))
	}
	require.NoError(t, exec.Command("chown", "-R", owner.Uid+":"+owner.Gid, dir).Run())
	return in
}

// words is a command line with an environment of its own: DaCHS needs Debian's Python.
func (in *installation) words(command ...string) []string {
	return append(append(in.as[:len(in.as):len(in.as)], "env", "-i", "PATH=/usr/bin:/bin", "LANG=C.UTF-8", "HOME="+in.dir, "GAVOSETTINGS="+in.dir+"/gavo.rc"), command...)
}

func (in *installation) command(command ...string) *exec.Cmd {
	ctx, cancel := context.WithTimeout(in.t.Context(), maxWait)
	in.t.Cleanup(cancel)
	words := in.words(command...)
	c := exec.CommandContext(ctx, words[0], words[1:]...)
	c.Dir = in.dir
	return c
}

func (in *installation) run(input string, command ...string) {
	c := in.command(command...)
	c.Stdin = strings.NewReader(input)
	said, err := c.CombinedOutput()
	require.NoError(in.t, err, "%s: %s", command, said)
}

// start starts a server, which a signal stops with the test, and waits until it is ready.
func (in *installation) start(stop syscall.Signal, ready func() bool, command ...string) {
	words := in.words(command...)
	p := &launch.Process{Program: words[0], Arguments: words[1:], Dir: in.dir, Log: filepath.Join(in.dir, filepath.Base(command[0])+".log")}
	require.NoError(in.t, p.Start())
	in.t.Cleanup(func() {
		if p.Alive() {
			_ = syscall.Kill(p.Pid(), stop)
		}
		select {
		case <-p.Ended():
		case <-time.After(time.Minute):
			p.Kill()
		}
	})
	require.Eventually(in.t, func() bool { return !p.Alive() || ready() }, maxWait, 100*time.Millisecond, "%s doesn't start", command[0])
	require.True(in.t, p.Alive(), p.Said())
}
