package kubernetes

import (
	"bytes"
	"encoding/json/jsontext"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/despatch"
	"starling/api/shell"
	"starling/node/executor"
	"starling/node/executor/batch"
	"starling/node/executor/executortest"
	"starling/node/executor/kubernetes/kubernetestest"
	"starling/node/executor/podagent"
	"starling/node/executor/work"
)

func TestTheAgentKeepsStreamsWholeAndApart(t *testing.T) {
	t.Parallel()
	needEngine(t)
	s := newSystem(t, kubernetestest.New(t, os.TempDir()), withAgent)
	require.NoError(t, podagent.CheckProgram(s.Program))
	assert.ErrorContains(t, podagent.CheckProgram("/usr/bin/env"), "static")

	order := submitted(t, s, "streams", containing(nil, "sh", "-c", "sleep 600 & echo one >&2; echo two >/dev/stderr; head -c 11000000 /dev/zero; exit 3"))
	end := ended(t, s, order)
	assert.Equal(t, new(3), end.ExitCode)
	assert.Equal(t, "two", end.Failure.Failure.Message)
	assert.Equal(t, "one\ntwo\n", printed(order, work.StderrFile))
	assert.Equal(t, 11000000, len(printed(order, work.StdoutFile)))

	order = submitted(t, s, "missing", containing(map[string]any{"entrypoint": "wsclean"}))
	assert.Equal(t, new(127), ended(t, s, order).ExitCode)
	assert.Contains(t, printed(order, work.StderrFile), "wsclean can't be started", "which the agent wrote to the log")
}

func TestPromise24AStopIsAStop(t *testing.T) {
	t.Parallel()
	needEngine(t)
	executortest.Stops(t, executortest.OnBackend(func(t *testing.T) executor.Backend {
		b := newBackend(t, newSystem(t, kubernetestest.New(t, os.TempDir()), withAgent), t.TempDir())
		b.Grace = 0 // the despatch's
		t.Cleanup(b.Close)
		return b
	}, func(argv ...string) jsontext.Value { return containing(nil, argv...) }))
}

func TestWithoutTheAgentAShellRedirectsStreams(t *testing.T) {
	t.Parallel()
	needEngine(t)
	s := newSystem(t, kubernetestest.New(t, os.TempDir()))
	order := submitted(t, s, "bare", containing(map[string]any{"stdout": "/output/log"}, "/program", "print:out", "error:err"))
	assert.Nil(t, ended(t, s, order).Failure)
	assert.Equal(t, "err\n", printed(order, work.StderrFile))
}

func TestAShellRunsInTheJobsContainer(t *testing.T) {
	t.Parallel()
	needEngine(t)
	s := newSystem(t, kubernetestest.New(t, os.TempDir()), withAgent)
	order := submitted(t, s, "shell", containing(map[string]any{"environment": map[string]string{"FIELD": "M31"}}, "/program", "sleep:600"))
	becomes(t, s, "shell", in(batch.Running))
	run := func(r shell.Request, input string) []any {
		var stdout, stderr bytes.Buffer
		status, err := s.Shell(t.Context(), order, shell.Command{Request: r, Stdin: strings.NewReader(input), Stdout: &stdout, Stderr: &stderr})
		require.NoError(t, err)
		return []any{status, stdout.String(), stderr.String()}
	}
	long := strings.Repeat("\x00\xff\n", 100_000)
	assert.Equal(t, []any{5, long, "M31\n"}, run(shell.Request{Args: []string{"sh", "-c", "cat; echo $FIELD >&2; exit 5"}}, long))
	assert.Contains(t, run(shell.Request{Terminal: &shell.Terminal{Size: shell.Size{Rows: 31, Columns: 97}}}, "stty size; exit\n")[1], "31 97")
	assert.Equal(t, 127, run(shell.Request{Args: []string{"nothing"}}, "")[0])
}

func TestAUserWhomTheImageDoesNotKnowHasAWritableHome(t *testing.T) {
	t.Parallel()
	needEngine(t)
	s := newSystem(t, kubernetestest.New(t, os.TempDir()), withAgent)
	s.user = new(int64(4711))
	for name, test := range map[string]struct{ home, shell, want string }{
		"lent":  {"", "sh", "/starling-home\n"},
		"named": {"/starling-home", "/bin//sh", "/starling-home\n"}, // which starts without the agent
		"own":   {"/", "sh", ""},
	} {
		more := map[string]any{}
		if test.home != "" {
			more["environment"] = map[string]string{"HOME": test.home}
		}
		order := submitted(t, s, name, containing(more, test.shell, "-c", "mkdir ~/.casa && echo $HOME"))
		ended(t, s, order)
		assert.Equal(t, test.want, printed(order, work.StdoutFile), "%s: %s", name, printed(order, work.StderrFile))
	}
}

func TestPodsThatShareADirectoryHaveDifferentProcessIDsOrAreTold(t *testing.T) {
	t.Parallel()
	needEngine(t)
	perform := func(serial uint32, command ...string) (stdout string, warnings []string) {
		root := t.TempDir()
		b := newBackend(t, newSystem(t, kubernetestest.New(t, os.TempDir()), withAgent), root)
		defer b.Close()
		d := executortest.Despatch("a", containing(nil, command...))
		d.Serial = serial
		d.Sequence[0].Run.Volumes = []despatch.Volume{{Path: "/shared", Mode: despatch.ReadWrite, Live: &despatch.Live{Root: t.TempDir()}}}
		done, err := b.Run(t.Context(), d, func(despatch.Update) {})
		require.NoError(t, err)
		require.Equal(t, despatch.Completed, done.Outcome, "%+v", done.Failure)
		text, _ := os.ReadFile(b.Root + "/session-of-a.1/" + work.StdoutFile)
		return string(text), done.Warnings
	}
	first, _ := perform(2, "sh", "-c", "echo $(($$ / 100))")
	second, warnings := perform(5, "sh", "-c", "echo $(($$ / 100))")
	assert.NotEqual(t, first, second)
	assert.Empty(t, warnings)
	_, warnings = perform(1, "/program", "exit:0")
	assert.Contains(t, strings.Join(warnings, ""), "the same process ids")
}

func TestTheAgentTellsCASAItsMemory(t *testing.T) {
	t.Parallel()
	needEngine(t)
	s := newSystem(t, kubernetestest.New(t, os.TempDir()), withAgent)
	order := submitted(t, s, "casa", containing(nil, "sh", "-c", executortest.ReadCASASettings))
	ended(t, s, order)
	assert.Equal(t, "system.resources.memory: 716\n", printed(order, work.StdoutFile))
}
