package upkeep

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"starling/deploy/test/launch"
)

// mixed is three development nodes that begin with the last release. Commands are typed with today's program.
type mixed struct {
	*launch.Federation
	t                 *testing.T
	dir               string
	program, released string
}

func beginMixed(t *testing.T, configuration string) *mixed {
	f := &mixed{t: t, dir: t.TempDir()}
	f.program, f.released = currentProgram(t, f.dir).program, releasedProgram(t).program
	file := f.configure(configuration)
	var err error
	f.Federation, err = launch.NewFederation(f.released, f.dir, 3, "--config", file)
	require.NoError(t, err)
	for _, m := range f.Nodes {
		t.Cleanup(m.Kill)
		f.install(m, f.released)
	}
	for _, m := range f.Nodes[1:] {
		f.await(m.Name, f.Nodes[0], "offers", "--estimate", "--site", m.Name, "--", "true")
	}
	return f
}

// configure writes the file that every node reads when it starts.
func (f *mixed) configure(configuration string) (file string) {
	file = filepath.Join(f.dir, "site.yaml")
	require.NoError(f.t, os.WriteFile(file, []byte(configuration), 0o600))
	return file
}

func (f *mixed) try(at *launch.Member, arguments ...string) (string, error) {
	command := exec.CommandContext(f.t.Context(), f.program, arguments...)
	command.Env = append(os.Environ(), "STARLING_NODE="+at.URL, "XDG_CONFIG_HOME="+filepath.Join(f.dir, "config"))
	said, err := command.CombinedOutput()
	return strings.Join(strings.Fields(string(said)), " "), err
}

// await repeats a command until it works and prints a phrase.
func (f *mixed) await(phrase string, at *launch.Member, arguments ...string) (said string) {
	f.t.Helper()
	for until := time.Now().Add(patience); ; time.Sleep(200 * time.Millisecond) {
		said, err := f.try(at, arguments...)
		if err == nil && strings.Contains(said, phrase) {
			return said
		}
		require.True(f.t, time.Now().Before(until), "starling %v at %s: %s", arguments, at.Name, said)
	}
}

func (f *mixed) submit(at *launch.Member, arguments ...string) string {
	f.t.Helper()
	return regexp.MustCompile(`[0-9a-f-]{36}`).FindString(f.await("", at, append([]string{"run", "--detach"}, arguments...)...))
}

func (f *mixed) install(m *launch.Member, program string) {
	f.t.Helper()
	if m.Alive() {
		require.NoError(f.t, m.Stop(patience))
	}
	m.Program = program
	require.NoError(f.t, m.Start())
	require.NoError(f.t, m.Ready(f.t.Context()))
}
