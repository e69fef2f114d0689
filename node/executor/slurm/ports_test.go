//go:build linux

package slurm

import (
	"encoding/json/v2"
	"io"
	"net"
	"net/http"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/despatch"
	"starling/node/executor/process"
	"starling/node/executor/slurm/slurmtest"
)

// serve has a program with a port run in a shell.
func serve(t *testing.T, c *slurmtest.Cluster, script string) *session {
	text, err := json.Marshal(map[string]any{
		"kind": process.Kind, "command": []string{"/bin/sh", "-c", script},
		"network": map[string]any{"ports": []any{map[string]any{"internal": map[string]any{"port": 8000}, "path": "/a/"}}},
	})
	require.NoError(t, err)
	return run(t, c, "", func(o *Options, d *despatch.Despatch) {
		o.Process.Networks = []string{"127.0.0.0/8"}
		d.Sequence[0].Run.Executable = text
	})
}

// connectors are the last news of the way to the program.
func (s *session) connector() (c despatch.Connector, open bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, u := range s.heard {
		if u.Connector != nil {
			c, open = *u.Connector, u.Type == despatch.ConnectorOpened
		}
	}
	return c, open
}

const server = `python3 -m http.server --bind $STARLING_HOST $STARLING_PORT_8000`

// There is a way to a program for as long as it listens.
func testPorts(t *testing.T, c *slurmtest.Cluster) {
	s := serve(t, c, `echo begun >page; until [ -e go ]; do sleep 0.05; done; `+server+` & until [ -e stop ]; do sleep 0.05; done; kill $!; until [ -e end ]; do sleep 0.05; done`)
	work := s.system.Root + "/session-of-a.1/work/"
	c.Await("the program runs", func() bool { return s.file("work/page") != "" })
	_, open := s.connector()
	assert.False(t, open, "nobody listens yet")
	require.NoError(t, os.WriteFile(work+"go", nil, 0o600))
	var way despatch.Connector
	c.Await("it is reached", func() bool { way, open = s.connector(); return open })
	assert.Equal(t, despatch.Connector{Name: "8000", Protocol: "HTTP", Origin: way.Origin, Path: "/a/", Whole: true}, way)
	answer, err := http.Get(way.Origin + "/page")
	require.NoError(t, err)
	defer answer.Body.Close()
	said, err := io.ReadAll(answer.Body)
	require.NoError(t, err)
	assert.Equal(t, "begun\n", string(said))
	require.NoError(t, os.WriteFile(work+"stop", nil, 0o600))
	c.Await("it is reached no more", func() bool { _, open = s.connector(); return !open })
	require.NoError(t, os.WriteFile(work+"end", nil, 0o600))
	assert.Equal(t, despatch.Completed, (<-s.done).Outcome)
}

// Nobody is led to another program that has taken the port, and the session is tried again.
func testStolenPort(t *testing.T, c *slurmtest.Cluster) {
	s := serve(t, c, `echo $STARLING_HOST:$STARLING_PORT_8000; until [ -e go ]; do sleep 0.05; done; exec `+server)
	c.Await("the program runs", func() bool { return strings.HasSuffix(s.file("stdout"), "\n") })
	thief, err := net.Listen("tcp", strings.TrimSpace(s.file("stdout")))
	require.NoError(t, err)
	defer thief.Close()
	c.Await("its user hears of it", func() bool {
		s.mu.Lock()
		defer s.mu.Unlock()
		for _, u := range s.heard {
			if strings.Contains(u.Message, "another program on the machine is listening on "+thief.Addr().String()) {
				return true
			}
		}
		return false
	})
	require.NoError(t, os.WriteFile(s.system.Root+"/session-of-a.1/work/go", nil, 0o600))
	done := <-s.done
	require.NotNil(t, done.Failure)
	assert.Contains(t, done.Failure.Message, "the program couldn't listen on port 8000: another program on the machine is already listening")
	assert.True(t, done.Failure.Retry)
	way, _ := s.connector()
	assert.Zero(t, way, "nobody was led there")
}
