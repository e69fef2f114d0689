package simulation

import (
	"bytes"
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"time"
)

// history is what a failed test prints: commands, faults, programs and the nodes' warnings, in the order of time.
type history struct {
	mu      sync.Mutex
	lines   []string
	aliases []string // pairs of a text and what is printed in its place
}

func (h *history) note(format string, args ...any) {
	line := strings.ReplaceAll(strings.TrimSpace(fmt.Sprintf(format, args...)), "\n", "\n               ")
	h.mu.Lock()
	defer h.mu.Unlock()
	h.lines = append(h.lines, time.Now().UTC().Format("15:04:05.000 ")+line)
}

// alias has a word printed in place of an id or a path.
func (h *history) alias(text, word string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.aliases = append(h.aliases, text, word)
}

func (h *history) String() string {
	h.mu.Lock()
	defer h.mu.Unlock()
	return strings.NewReplacer(h.aliases...).Replace(strings.Join(h.lines, "\n") + "\n")
}

// logger returns the log of a process, which ends when that is killed.
func (h *history) logger(p *process) *slog.Logger {
	return slog.New(slog.NewTextHandler(&logWriter{h, p, map[string]time.Time{}}, &slog.HandlerOptions{Level: slog.LevelWarn}))
}

type logWriter struct {
	*history
	process *process
	seen    map[string]time.Time
}

// Write leaves out what every fault causes, and a line that begins like one of the last minute.
func (w *logWriter) Write(line []byte) (int, error) {
	_, text, _ := bytes.Cut(line, []byte("msg="))
	for _, noise := range []string{"request ", `"raft:`, `"memberlist`, `"no backup`} {
		if bytes.HasPrefix(text, []byte(noise)) {
			return len(line), nil
		}
	}
	if kind := fmt.Sprintf("%.40s", text); !w.process.killed.Load() && time.Since(w.seen[kind]) > time.Minute {
		w.seen[kind] = time.Now()
		w.note("log %s: %.300s", w.process.name, text)
	}
	return len(line), nil
}
