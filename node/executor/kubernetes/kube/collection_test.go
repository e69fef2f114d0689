package kube_test

import (
	"context"
	"net/http"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.uber.org/goleak"

	"starling/node/executor/kubernetes/kube"
	"starling/node/executor/kubernetes/kubernetestest"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

const patience = time.Minute

// watched is a collection of events that a watch keeps up to date.
type watched struct {
	*kubernetestest.Cluster
	*kube.Collection[kube.Event]
	changes atomic.Int64
}

func watch(t *testing.T) *watched {
	t.Helper()
	w := &watched{Cluster: kubernetestest.New(t, t.TempDir())}
	client, err := kube.New(w.Access())
	require.NoError(t, err)
	w.Collection = &kube.Collection[kube.Event]{Client: client, Path: client.Path(kube.Core, "events")}
	ctx, cancel := context.WithCancel(t.Context())
	var watching sync.WaitGroup
	watching.Go(func() { w.Watch(ctx, func() { w.changes.Add(1) }) })
	t.Cleanup(func() {
		cancel()
		watching.Wait()
		client.Close()
	})
	return w
}

// has waits until the collection has these objects, and no others.
func (w *watched) has(t *testing.T, names ...string) {
	t.Helper()
	require.Eventually(t, func() bool {
		all, err := w.All(t.Context())
		if err != nil || len(all) != len(names) {
			return false
		}
		for _, name := range names {
			if _, is := all[name]; !is {
				return false
			}
		}
		return true
	}, patience, time.Millisecond)
}

func TestAWatchTellsWhatChanges(t *testing.T) {
	t.Parallel()
	w := watch(t)
	// Until the watch has begun, the server itself is asked for all, and has() proves nothing of it.
	require.Eventually(t, func() bool { return w.changes.Load() == 1 }, patience, time.Millisecond)
	w.Warn("a", "Trouble", "first")
	w.has(t, "a.Trouble")
	w.Warn("b", "Trouble", "second")
	w.Forgive("a", "Trouble")
	w.has(t, "b.Trouble")
	w.Cut()
	w.Warn("c", "Trouble", "third")
	w.has(t, "b.Trouble", "c.Trouble")
	assert.Eventually(t, func() bool { return w.changes.Load() >= 4 }, patience, time.Millisecond)
}

// What was deleted while nobody listened is told by nobody, when the server has forgotten it.
func TestDeletionsAreSeenAfterAServerHasForgottenThem(t *testing.T) {
	t.Parallel()
	for name, trap := range map[string]func(*watched){
		"told by a status":   func(*watched) {},
		"told by an event":   func(w *watched) { w.GoneInStream() },
		"listed by the page": func(w *watched) { w.Pages(1) },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := watch(t)
			trap(w)
			w.Warn("a", "Trouble", "first")
			w.Warn("b", "Trouble", "second")
			w.has(t, "a.Trouble", "b.Trouble")
			w.Answer(http.StatusServiceUnavailable)
			w.Cut()
			w.Forgive("a", "Trouble")
			w.Warn("c", "Trouble", "third")
			w.Forget()
			w.Answer(0)
			w.has(t, "b.Trouble", "c.Trouble")
		})
	}
}

func TestAServerThatIsAwayIsNoEmptyOne(t *testing.T) {
	t.Parallel()
	w := watch(t)
	w.Warn("a", "Trouble", "first")
	w.has(t, "a.Trouble")
	w.Answer(http.StatusServiceUnavailable)
	w.Cut()
	require.Eventually(t, func() bool {
		_, err := w.All(t.Context())
		return kube.Is(err, http.StatusServiceUnavailable)
	}, patience, time.Millisecond)
	w.Answer(0)
	w.has(t, "a.Trouble")
}

func TestAnObjectDoesNotVanishWhileANewWatchCatchesUp(t *testing.T) {
	cluster := kubernetestest.New(t, t.TempDir())
	client, err := kube.New(cluster.Access())
	require.NoError(t, err)
	defer client.Close()
	events := &kube.Collection[kube.Event]{Client: client, Path: client.Path(kube.Core, "events")}
	count := func() int {
		all, err := events.All(t.Context())
		require.NoError(t, err)
		return len(all)
	}
	cluster.Warn("job", "Slow", "")
	require.Equal(t, 1, count())
	events.BeginWatch()
	assert.Equal(t, 1, count())
	cluster.Forgive("job", "Slow")
	assert.Zero(t, count())
}
