package kubernetestest

import (
	"net/http"
	"strconv"
	"sync"
)

// Traps are what goes wrong.
type Traps struct {
	mu        sync.Mutex
	status    int
	lost      int
	size      int
	inStream  bool
	connected chan struct{}
	crowded   string
	forbidden string
	token     string
	denied    string
	mesh      bool
	old       bool
	lagging   bool
	requests  int
}

func (t *Traps) set(do func()) {
	t.mu.Lock()
	defer t.mu.Unlock()
	do()
}

// Answer has every request answered with a status; 0: as it should be.
func (t *Traps) Answer(status int) { t.set(func() { t.status = status }) }

// LoseAnswers loses the answers to the next requests that make something.
func (t *Traps) LoseAnswers(n int) { t.set(func() { t.lost = n }) }

// Pages has lists come in pages of so many objects.
func (t *Traps) Pages(size int) { t.set(func() { t.size = size }) }

// GoneInStream has a watch that is too old told so by an event, and not by a status.
func (t *Traps) GoneInStream() { t.set(func() { t.inStream = true }) }

// Crowd keeps pods from machines, with what the scheduler says; "": there is room.
func (t *Traps) Crowd(message string) { t.set(func() { t.crowded = message }) }

// Forbid keeps jobs from making their pods, with what is against it.
func (t *Traps) Forbid(message string) { t.set(func() { t.forbidden = message }) }

// OldKubelet serves logs as 1.20 does: a follower stays with a file that was rotated, and each entry of a long
// line has a timestamp.
func (t *Traps) OldKubelet() { t.set(func() { t.old = true }) }

// Lag has the kubelet send followed logs slowly, as it does under load.
func (t *Traps) Lag(on bool) { t.set(func() { t.lagging = on }) }

func (t *Traps) lags() (on bool) {
	t.set(func() { on = t.lagging })
	return on
}

// Login lets in only who has a token.
func (t *Traps) Login(token string) { t.set(func() { t.token = token }) }

// Cut ends all watches in the midst of an event.
func (t *Traps) Cut() {
	t.set(func() {
		if t.connected != nil {
			close(t.connected)
		}
		t.connected = nil
	})
}

// Forget has the server forget what has changed, as it does after some minutes.
func (c *Cluster) Forget() { c.store.forget() }

func (t *Traps) cuts() (cut <-chan struct{}) {
	t.set(func() {
		if t.connected == nil {
			t.connected = make(chan struct{})
		}
		cut = t.connected
	})
	return cut
}

func (t *Traps) refused(r *http.Request) (status int) {
	t.set(func() {
		status = t.status
		t.requests++
		if t.token != "" && r.Header.Get("Authorization") != "Bearer "+t.token {
			status = http.StatusUnauthorized
		}
	})
	return status
}

func (t *Traps) loses() (lost bool) {
	t.set(func() {
		if lost = t.lost > 0; lost {
			t.lost--
		}
	})
	return lost
}

func (t *Traps) goneInStream() (is bool) {
	t.set(func() { is = t.inStream })
	return is
}

func (t *Traps) page(r *http.Request) (size int) {
	t.set(func() { size = t.size })
	if size > 0 {
		return size
	}
	if limit, err := strconv.Atoi(r.URL.Query().Get("limit")); err == nil {
		return limit
	}
	return 1 << 30
}

func (t *Traps) against() (crowded, forbidden string) {
	t.set(func() { crowded, forbidden = t.crowded, t.forbidden })
	return crowded, forbidden
}
