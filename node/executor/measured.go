package executor

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"starling/api/despatch"
)

// ReportUsage has the reports of a running attempt carry what read returns, which may be nil. work is the context that
// Backend.Run has got. read is called from other goroutines.
func ReportUsage(work context.Context, read func() *despatch.Usage) {
	if a, ok := work.Value(attemptKey{}).(*attempt); ok {
		a.measured.set(read)
	}
}

// minUsageInterval is how often usage is reported at most.
const minUsageInterval = 2 * time.Second

// usageTimeout is how long a heartbeat waits for the file system.
const usageTimeout = time.Second

// measured is the source of an attempt's usage.
type measured struct {
	mu    sync.Mutex
	read  func() *despatch.Usage // nil: the backend measures nothing
	since time.Time
	sent  time.Time

	isReading atomic.Bool
}

func (m *measured) set(read func() *despatch.Usage) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.read, m.since = read, time.Now()
}

// next is the usage for the next report; nil if there is none, or it was just reported.
func (m *measured) next() *despatch.Usage {
	m.mu.Lock()
	read := m.read
	if read == nil || time.Since(m.sent) < minUsageInterval/2 {
		m.mu.Unlock()
		return nil
	}
	m.sent = time.Now()
	m.mu.Unlock()
	if m.isReading.Swap(true) {
		return nil
	}
	usage := make(chan *despatch.Usage, 1)
	go func() { // nobody can wait for it, since it may hang in the kernel
		defer m.isReading.Store(false)
		usage <- read()
	}()
	select {
	case u := <-usage:
		return u
	case <-time.After(usageTimeout):
		return nil
	}
}

// shorten limits how long a heartbeat is held while a program is young, so that its owner soon sees what it uses.
func (m *measured) shorten(wait time.Duration) time.Duration {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.read == nil {
		return wait
	}
	return min(wait, max(minUsageInterval, time.Since(m.since)/3))
}
