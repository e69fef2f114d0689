package kubernetes

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"starling/node/executor"
	"starling/node/executor/batch"
	"starling/node/executor/kubernetes/kubernetestest"
	"starling/node/executor/work"
)

func printed(order *batch.Job, file string) string {
	text, _ := os.ReadFile(order.Dir.Join(file))
	return string(text)
}

func awaitOutput(t *testing.T, order *batch.Job, want string) {
	t.Helper()
	require.Eventually(t, func() bool { return printed(order, work.StdoutFile) == want }, testPatience, 5*time.Millisecond)
}

// awaitLog reads a log, without following it, until it has a text.
func awaitLog(t *testing.T, s *System, order *batch.Job, want string) {
	t.Helper()
	pod, err := s.podOf(t.Context(), order.Name)
	require.NoError(t, err)
	require.Eventually(t, func() bool {
		_, err := s.logOf(order, pod).finish(t.Context(), 0)
		return err == nil && printed(order, work.StdoutFile) == want
	}, testPatience, 5*time.Millisecond)
}

func ended(t *testing.T, s *System, order *batch.Job) batch.End {
	t.Helper()
	becomes(t, s, order.Name, in(batch.Ended))
	end, err := s.End(t.Context(), order)
	require.NoError(t, err)
	return end
}

// echoing starts a job that prints what is written to a pipe, until that is closed.
func echoing(t *testing.T, s *System) (*batch.Job, *os.File) {
	t.Helper()
	fifo := filepath.Join(t.TempDir(), "fifo")
	require.NoError(t, unix.Mkfifo(fifo, 0o600))
	order := submitted(t, s, "a", scripted("exec cat "+fifo))
	becomes(t, s, "a", in(batch.Running))
	pipe, err := os.OpenFile(fifo, os.O_WRONLY, 0)
	require.NoError(t, err)
	t.Cleanup(func() { pipe.Close() })
	return order, pipe
}

// A progress bar is one line. The kubelet answers from the middle of it, without a timestamp.
func TestALogIsResumedAfterALineThatTookAMinute(t *testing.T) {
	t.Parallel()
	c := kubernetestest.New(t, os.TempDir())
	s := newSystem(t, c)
	order, pipe := echoing(t, s)
	bar := strings.Repeat("\r 42% ##", entryBytes/8)
	pipe.WriteString(bar)
	awaitLog(t, s, order, bar)
	c.AdvanceClock(time.Minute)
	pipe.WriteString(bar + "\ndone\n")
	awaitLog(t, s, order, bar+bar+"\ndone\n")
	pipe.Close()
	assert.Nil(t, ended(t, s, order).Failure)
	assert.Equal(t, bar+bar+"\ndone\n", printed(order, work.StdoutFile))
}

func TestALogIsFollowedAcrossARotation(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct{ old, silent bool }{"current": {}, "old": {old: true}, "nothing follows": {silent: true}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := kubernetestest.New(t, os.TempDir())
			if test.old {
				c.OldKubelet()
			}
			s := newSystem(t, c)
			order, pipe := echoing(t, s)
			before, want := c.Requests(), ""
			running, stop := context.WithCancel(t.Context())
			var observing sync.WaitGroup
			observing.Go(func() { s.Observe(running, order) })
			say := func(line string) {
				pipe.WriteString(line + "\n")
				want += line + "\n"
				awaitOutput(t, order, want)
			}
			for range 10 {
				say("a line")
			}
			assert.Equal(t, 2, c.Requests()-before, "to find the pod, and to follow")
			say(strings.Repeat("x", minRotatedBytes)) // from here on, each silence costs a request
			say("a line")
			c.Rotate()
			if test.silent {
				before = c.Requests()
				require.Eventually(t, func() bool { return c.Requests()-before >= 2 }, testPatience, 5*time.Millisecond, "to see the new file, and to follow it")
			} else {
				say("in the next file")
			}
			pipe.Close()
			stop()
			observing.Wait()
			assert.Nil(t, ended(t, s, order).Failure)
			assert.Len(t, printed(order, work.StdoutFile), len(want))
			assert.Contains(t, printed(order, work.StderrFile), "Kubernetes rotated the log")
		})
	}
}

// A kubelet that has sent a file goes on with the newest, however many lie between.
func TestAJobFailsWhoseKubeletSkippedAFile(t *testing.T) {
	t.Parallel()
	c := kubernetestest.New(t, os.TempDir())
	s := newSystem(t, c)
	order, pipe := echoing(t, s)
	pod, err := s.podOf(t.Context(), order.Name)
	require.NoError(t, err)
	running, stop := context.WithCancel(t.Context())
	var observing sync.WaitGroup
	observing.Go(func() { s.Observe(running, order) })
	say := func(line string) {
		pipe.WriteString(line + "\n")
		require.Eventually(t, func() bool {
			last := s.complaint(t.Context(), order, pod, 1)
			return last != nil && last.Failure.Message == line
		}, testPatience, 5*time.Millisecond)
	}
	long, backlog := strings.Repeat("x", minRotatedBytes)+"\n", strings.Repeat("a line\n", 10000)
	pipe.WriteString(long)
	awaitOutput(t, order, long)
	c.Lag(true)
	pipe.WriteString(backlog)
	say("first file")
	c.Rotate()
	say("second file")
	before := c.Requests()
	assert.Eventually(t, func() bool { return c.Requests()-before >= 2 }, 3*rotationPeriod, 5*time.Millisecond, "the new file is seen")
	c.Rotate()
	say("third file")
	c.Lag(false)
	awaitOutput(t, order, long+backlog+"first file\nthird file\n")
	pipe.Close()
	stop()
	observing.Wait()
	end := ended(t, s, order)
	require.NotNil(t, end.Failure)
	assert.Equal(t, executor.CodeResults, end.Failure.Failure.Code)
}

func TestUsersHearOfARuntimeThatDropsTheEndOfLogs(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		runtime, script string
		warns, fails    bool
	}{
		{"containerd://1.6.20~ds1", "seq 9000 | head -c 8192", true, true},
		{"containerd://1.7.2", "seq 9000; printf end", true, false},
		{"containerd://1.6.20~ds1", "printf short", false, false},
		{"containerd://1.6.22", "seq 9000 | head -c 8192", false, false},
		{"containerd://2.1.4", "seq 9000 | head -c 8192", false, false},
		{"cri-o://1.6.0", "seq 9000 | head -c 8192", false, false},
	} {
		c := kubernetestest.New(t, os.TempDir())
		c.Add(t, `{kind: Node, metadata: {name: machine}, status: {nodeInfo: {containerRuntimeVersion: "`+test.runtime+`"}}}`)
		s := newSystem(t, c)
		order := submitted(t, s, "a", scripted(test.script))
		assert.Equal(t, test.fails, ended(t, s, order).Failure != nil, "%+v", test)
		assert.Equal(t, test.warns, strings.Contains(printed(order, work.StderrFile), test.runtime), "%+v", test)
	}
}

func TestAJobFailsWhoseLogWasRotatedUnread(t *testing.T) {
	t.Parallel()
	for _, later := range []string{"", "later\n"} {
		c := kubernetestest.New(t, os.TempDir())
		s := newSystem(t, c)
		order, pipe := echoing(t, s)
		pipe.WriteString("first\n")
		awaitLog(t, s, order, "first\n")
		c.Rotate()
		pipe.WriteString(later)
		pipe.Close()
		end := ended(t, s, order)
		require.NotNil(t, end.Failure)
		assert.Equal(t, executor.CodeResults, end.Failure.Failure.Code)
		assert.Equal(t, "first\n"+later, printed(order, work.StdoutFile))
		assert.Contains(t, printed(order, work.StderrFile), "the output may be incomplete")
	}
}
