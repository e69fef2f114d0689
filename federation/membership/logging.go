package membership

import (
	"bytes"
	"context"
	"log"
	"log/slog"
	"sync"
	"time"
)

// A listener takes memberlist's own log lines. What an operator would act on is
// said by this package in its own words, so they have the debug level, but for
// one warning.
type listener struct {
	log     *slog.Logger
	metrics *metrics
	now     func() time.Time

	mu     sync.Mutex
	since  time.Time
	lines  int
	closed bool
}

const (
	mostLines = 20 // warnings a minute
	mostLine  = 300
)

func (l *listener) logger() *log.Logger { return log.New(l, "", 0) }

// Write takes one line, and never fails.
func (l *listener) Write(line []byte) (int, error) {
	size := len(line)
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.closed {
		return size, nil
	}
	if bytes.Contains(line, []byte("ecrypt")) && bytes.Contains(line, []byte("[ERR]")) {
		l.metrics.refuse(ErrKeys)
	}
	level := slog.LevelDebug
	if bytes.Contains(line, []byte("over TCP but UDP probes failed")) && l.few() {
		level = slog.LevelWarn // gossip works without UDP, slowly
	}
	if l.log.Enabled(context.Background(), level) {
		line = bytes.TrimSpace(line)
		l.log.Log(context.Background(), level, "gossip", "line", string(line[:min(len(line), mostLine)]))
	}
	return size, nil
}

// close drops all further lines: memberlist's probes and timers outlive it, and can't be waited for.
func (l *listener) close() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.closed = true
}

// few reports whether there is room for another warning in this minute. The caller holds mu.
func (l *listener) few() bool {
	if now := l.now(); now.Sub(l.since) >= time.Minute || now.Before(l.since) {
		l.since, l.lines = now, 0
	}
	l.lines++
	return l.lines <= mostLines
}

// complaints remembers what was said already about whom, so that the same is
// not said at every exchange.
type complaints struct {
	mu   sync.Mutex
	said map[string]string
}

// fresh reports whether this is news about somebody.
func (c *complaints) fresh(about, text string) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.said[about] == text {
		return false
	}
	if c.said == nil || len(c.said) >= mostMembers {
		c.said = map[string]string{}
	}
	c.said[about] = text
	return true
}
