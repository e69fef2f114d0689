package docker

import (
	"context"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"sync"
	"testing"

	"github.com/moby/moby/client"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/despatch"
	"starling/node/executor"
	"starling/node/executor/container"
	"starling/node/executor/executortest"
)

// task is an attempt that is being performed in the background.
type task struct {
	cancel  context.CancelCauseFunc
	updates chan despatch.Update
	wait    sync.WaitGroup
	done    despatch.Completion
	err     error
}

// background performs a despatch until it is stopped, or the test ends.
func background(t *testing.T, b *Backend, d *despatch.Despatch) *task {
	t.Helper()
	ctx, cancel := context.WithCancelCause(context.Background())
	r := &task{cancel: cancel, updates: make(chan despatch.Update, 1000)}
	r.wait.Go(func() { r.done, r.err = b.Run(ctx, d, func(u despatch.Update) { r.updates <- u }) })
	t.Cleanup(func() {
		cancel(&executor.StopError{})
		r.wait.Wait()
	})
	return r
}

// end stops the task for a reason and waits for it.
func (r *task) end(cause error) {
	r.cancel(cause)
	r.wait.Wait()
}

// stop stops it as a node does.
func (r *task) stop(t *testing.T) {
	t.Helper()
	r.end(&executor.StopError{Stop: despatch.Stop{Reason: despatch.StopCancelled}})
	require.NoError(t, r.err)
	assert.Equal(t, despatch.Abandoned, r.done.Outcome, "%+v", r.done.Failure)
}

// hears waits for a report.
func (r *task) hears(t *testing.T, wanted func(despatch.Update) bool) despatch.Update {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	for {
		select {
		case u := <-r.updates:
			if wanted(u) {
				return u
			}
		case <-ctx.Done():
			t.Fatal("it was not reported")
		}
	}
}

// connector waits for a connector.
func (r *task) connector(t *testing.T) despatch.Connector {
	t.Helper()
	return *r.hears(t, func(u despatch.Update) bool { return u.Connector != nil }).Connector
}

// printed waits until a container has printed something, as the node sees it.
func printed(t *testing.T, b *Backend, ref, want string) {
	t.Helper()
	require.Eventually(t, func() bool {
		text, _ := os.ReadFile(filepath.Join(b.Root, "session-of-"+ref+".1", "stdout"))
		return string(text) == want
	}, patience, poll)
}

// let writes the file for which a container waits.
func let(t *testing.T, b *Backend) {
	t.Helper()
	require.NoError(t, os.WriteFile(filepath.Join(b.Root, "session-of-a.1", "work", "control", "go"), nil, 0o600))
}

// patient prints, and ends when it is let.
func patient() *despatch.Despatch {
	return with(does("print:begun", "await:/control/go", "print:ended", "exit:3"), despatch.Volume{Path: "/control", Mode: despatch.ReadWrite})
}

// adopted is the only attempt that a backend finds.
func adopted(t *testing.T, b *Backend) *despatch.Despatch {
	t.Helper()
	found, err := b.Adopt(t.Context())
	require.NoError(t, err)
	require.Len(t, found, 1)
	return found[0]
}

func TestWhatIsPrintedCanBeReadWhileItRuns(t *testing.T) {
	t.Parallel()
	b := newBackend(t, t.TempDir())
	r := background(t, b, patient())
	printed(t, b, "a", "begun\n")
	let(t, b)
	r.wait.Wait()
	assert.Equal(t, "begun\nended\n", content(t, r.done, "stdout"))
}

// Promise 2: what was accepted survives the node. The container goes on, and the
// next life reports how it ended, with all that it has printed.
func TestPromise2ContainerOutlivesItsExecutor(t *testing.T) {
	t.Parallel()
	for _, ends := range []string{"after the next life has begun", "while nobody is there"} {
		t.Run(ends, func(t *testing.T) {
			root := t.TempDir()
			b := newBackend(t, root, networked)
			r := background(t, b, patient())
			printed(t, b, "a", "begun\n")
			r.end(executor.ErrDetached)
			require.ErrorIs(t, r.err, executor.ErrDetached)
			b.Close()

			if ends == "while nobody is there" {
				let(t, b)
				gone(t, b)
			}
			next := newBackend(t, root, networked)
			again := background(t, next, adopted(t, next))
			if ends != "while nobody is there" {
				let(t, next)
			}
			again.wait.Wait()
			require.NotNil(t, again.done.ExitCode, "%+v", again.done.Failure)
			assert.Equal(t, 3, *again.done.ExitCode)
			assert.Equal(t, "begun\nended\n", content(t, again.done, "stdout"))
		})
	}
}

// gone waits until no container of a backend runs.
func gone(t *testing.T, b *Backend) {
	t.Helper()
	require.Eventually(t, func() bool {
		running, err := theLab.ContainerList(t.Context(), client.ContainerListOptions{Filters: b.own()})
		return err == nil && len(running.Items) == 0
	}, patience, poll)
}

func TestAdoptedAttemptRepeatsTheSameCompletion(t *testing.T) {
	t.Parallel()
	root := t.TempDir()
	b := newBackend(t, root)
	d := does("print:x", "exit:3")
	first := perform(t, b, d)
	b.Close()
	again := newBackend(t, root)
	assert.Equal(t, first, perform(t, again, adopted(t, again)), "or the node would refuse it as another")
	again.Settle(d)
	found, err := again.Adopt(t.Context())
	require.NoError(t, err)
	assert.Empty(t, found)
}

func TestContainerThatWasMadeAndNotStartedIsStarted(t *testing.T) {
	t.Parallel()
	root := t.TempDir()
	b := newBackend(t, root)
	d := does("print:late")
	attempt, err := b.Attempt(d, func(despatch.Update) {})
	require.NoError(t, err)
	j := &job{Backend: b, Attempt: attempt, name: b.nameOf(attempt, theRun), log: b.Logger}
	e, err := container.Parse(d.Sequence[0].Run.Executable)
	require.NoError(t, err)
	image, failure := j.find(t.Context(), "run", e.Image)
	require.Nil(t, failure)
	require.NoError(t, attempt.Begin(theRun))
	require.NoError(t, j.create(t.Context(), e, image))
	done := perform(t, b, adopted(t, b))
	assert.Equal(t, "late\n", content(t, done, "stdout"))
}

func TestContainerThatSomebodyRemovedIsLostAndMayBeRetried(t *testing.T) {
	t.Parallel()
	b := newBackend(t, t.TempDir())
	r := background(t, b, patient())
	printed(t, b, "a", "begun\n")
	r.end(executor.ErrDetached)
	for _, c := range containersOf(t, b) {
		_, err := theLab.ContainerRemove(t.Context(), c, client.ContainerRemoveOptions{Force: true})
		require.NoError(t, err)
	}
	done := perform(t, b, adopted(t, b))
	require.NotNil(t, done.Failure)
	assert.Equal(t, executor.CodeLost, done.Failure.Code)
	assert.True(t, done.Failure.Retry)
}

// Promise 8: containers can ask the engine for each other's names, and a session's
// UUID is for its owner.
func TestPromise8ContainersNameSaysNothingOfItsSession(t *testing.T) {
	t.Parallel()
	b := newBackend(t, t.TempDir())
	r := background(t, b, patient())
	printed(t, b, "a", "begun\n")
	assert.NotContains(t, nameAtEngine(t, b), "session-of-a")
	r.stop(t)
}

func TestContainerThatAnEarlierVersionHasNamedIsFoundAndRenamed(t *testing.T) {
	t.Parallel()
	b := newBackend(t, t.TempDir())
	r := background(t, b, patient())
	printed(t, b, "a", "begun\n")
	r.end(executor.ErrDetached)
	name := nameAtEngine(t, b)
	former := client.ContainerRenameOptions{NewName: "starling-session-of-a.1-" + short(b.Root)}
	_, err := theLab.ContainerRename(t.Context(), containersOf(t, b)[0], former)
	require.NoError(t, err)
	again := background(t, b, adopted(t, b))
	require.Eventually(t, func() bool { return nameAtEngine(t, b) == name }, patience, poll)
	let(t, b)
	again.wait.Wait()
	require.NotNil(t, again.done.ExitCode, "%+v", again.done.Failure)
	assert.Equal(t, 3, *again.done.ExitCode)
}

// nameAtEngine is the name of a backend's only container.
func nameAtEngine(t *testing.T, b *Backend) string {
	t.Helper()
	got, err := theLab.ContainerInspect(t.Context(), containersOf(t, b)[0], client.ContainerInspectOptions{})
	require.NoError(t, err)
	return got.Container.Name
}

func containersOf(t *testing.T, b *Backend) (ids []string) {
	t.Helper()
	found, err := theLab.ContainerList(t.Context(), client.ContainerListOptions{All: true, Filters: b.own()})
	require.NoError(t, err)
	for _, c := range found.Items {
		ids = append(ids, c.ID)
	}
	return ids
}

// Promise 7: a cancelled session's work is really stopped, also what ignores that
// it is asked to end, and nothing of it is left.
func TestPromise7StopEndsAndRemovesTheContainer(t *testing.T) {
	t.Parallel()
	b := newBackend(t, t.TempDir())
	r := background(t, b, with(does("deaf", "write:/output/r.txt:kept", "print:begun", "sleep:600"), despatch.Volume{Path: "/output", Mode: despatch.ReadWrite}))
	printed(t, b, "a", "begun\n")
	r.stop(t)
	assert.Empty(t, containersOf(t, b))
	assert.Equal(t, "kept", content(t, r.done, "output/r.txt"))
}

func TestRefusedAttemptLeavesNothing(t *testing.T) {
	t.Parallel()
	b := newBackend(t, t.TempDir())
	r := background(t, b, patient())
	printed(t, b, "a", "begun\n")
	r.end(executor.ErrRefused)
	assert.Empty(t, containersOf(t, b))
	assert.NoDirExists(t, filepath.Join(b.Root, "session-of-a.1"))
}

func TestWhatBelongsToNoAttemptIsTidiedAway(t *testing.T) {
	t.Parallel()
	root := t.TempDir()
	b := newBackend(t, root, networked)
	r := background(t, b, patient())
	printed(t, b, "a", "begun\n")
	r.end(executor.ErrDetached)
	b.tidy(t.Context())
	assert.Len(t, containersOf(t, b), 1, "its attempt is not settled")
	require.NoError(t, os.RemoveAll(filepath.Join(root, "session-of-a.1")))
	b.Close()
	b = newBackend(t, root, networked)
	require.Eventually(t, func() bool { return len(containersOf(t, b)) == 0 }, patience, poll)
}

// ports is a network with one port.
func ports(port int, protocol, path string) map[string]any {
	return map[string]any{"network": map[string]any{"ports": []any{
		map[string]any{"internal": map[string]any{"port": port}, "protocol": protocol, "path": path, "access": true},
	}}}
}

func TestPortIsReportedAsAConnectorThatLeadsToIt(t *testing.T) {
	t.Parallel()
	for _, network := range []Network{NetworkOpen, NetworkInternal} {
		t.Run(string(network), func(t *testing.T) {
			b := newBackend(t, t.TempDir(), func(o *Options) { o.Network = network })
			require.NotEmpty(t, b.Origins())
			r := background(t, b, executortest.Despatch("a", executable(theImage(), ports(8080, "http", "lab"), "serve:8080")))
			c := r.connector(t)
			assert.Equal(t, "8080", c.Name)
			assert.Equal(t, despatch.ProtocolHTTP, c.Protocol)
			assert.Equal(t, "/lab", c.Path)
			var said string
			require.Eventually(t, func() bool {
				answer, err := http.Get(c.Origin + "/lab")
				if err != nil {
					return false // it doesn't listen yet
				}
				defer answer.Body.Close()
				text, _ := io.ReadAll(answer.Body)
				said = string(text)
				return true
			}, patience, poll)
			assert.Equal(t, "served", said)
			r.stop(t)
		})
	}
	http.DefaultClient.CloseIdleConnections()
}

// Promise 8: nobody sees what isn't theirs. The engine gives the address of a container
// that has ended to another user's.
func TestPromise8ConnectorIsClosedBeforeAnythingElseIsDoneAtTheEnd(t *testing.T) {
	t.Parallel()
	root := t.TempDir()
	b := newBackend(t, root, networked)
	d := with(executortest.Despatch("a", executable(theImage(), ports(8080, "http", ""), "await:/control/go")), despatch.Volume{Path: "/control", Mode: despatch.ReadWrite})
	r := background(t, b, d)
	assert.Equal(t, "8080", r.connector(t).Name)
	let(t, b)
	r.wait.Wait()
	assert.Equal(t, []string{"connector-closed:8080", "action-completed:run"}, r.steps()[:2])
	b.Close()

	next := newBackend(t, root, networked)
	again := background(t, next, adopted(t, next))
	again.wait.Wait()
	assert.Equal(t, "connector-closed:8080", again.steps()[0], "the report of the earlier life may have been lost")
}

// steps are what a task that has ended has reported since it was last asked, but for
// files and lines of the log.
func (r *task) steps() (steps []string) {
	close(r.updates)
	for u := range r.updates {
		switch {
		case u.Connector != nil:
			steps = append(steps, u.Type+":"+u.Connector.Name)
		case u.Action != "" && u.Type != despatch.FileSeen && u.Type != despatch.LogLine:
			steps = append(steps, u.Type+":"+u.Action)
		}
	}
	return steps
}

func TestBackendWithoutConnectorsSaysSo(t *testing.T) {
	t.Parallel()
	b := newBackend(t, t.TempDir(), networked, func(o *Options) { o.NoConnectors = true })
	assert.Empty(t, b.Origins())
	r := background(t, b, executortest.Despatch("a", executable(theImage(), ports(8080, "http", ""), "sleep:600")))
	r.hears(t, func(u despatch.Update) bool {
		assert.Nil(t, u.Connector)
		return u.Message == "the container's ports can't be reached: its executor has no connectors"
	})
	r.stop(t)
	close(r.updates)
	for u := range r.updates {
		assert.Nil(t, u.Connector)
	}
}

func TestWithoutANetworkThereIsNone(t *testing.T) {
	t.Parallel()
	b := newBackend(t, t.TempDir(), func(o *Options) { o.Network = NetworkNone })
	assert.Empty(t, b.Origins())
	assert.Equal(t, "lo\n", content(t, perform(t, b, does("list:/sys/class/net")), "stdout"))
}

func TestEngineThatDoesNotAnswerIsAnErrorThatNamesIt(t *testing.T) {
	t.Parallel()
	_, err := New(t.Context(), Options{Root: t.TempDir(), Host: "unix:///nowhere/docker.sock"})
	assert.ErrorContains(t, err, "reach the Docker engine at unix:///nowhere/docker.sock")
}
