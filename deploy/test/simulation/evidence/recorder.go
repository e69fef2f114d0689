// Package evidence records what happens in a test of the simulation, and tells the story of one job from that record.
//
// A directory of evidence has a file SOURCE.log for each process, for History and for Checks. An entry is a line
// "TIME NUMBER TEXT", and any further lines that begin with a tab. Many entries have the same virtual time, so NUMBER
// orders those of all files.
package evidence

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"time"

	"starling/federation/tracing"
)

// The sources that aren't processes.
const (
	History = "history" // users' commands, faults, starts of programs and verdicts
	Checks  = "checks"  // the commands with which a test only looks
)

const (
	logSuffix  = ".log"
	namesFile  = "names" // lines of "NAME ID"
	timeLayout = "2006-01-02T15:04:05.000Z"
)

// Recorder writes a directory of evidence. It buffers nothing, since a panic in any goroutine ends the program at once.
// It is safe for concurrent use, and never waits for the virtual clock.
type Recorder struct {
	dir string

	mu      sync.Mutex
	files   map[string]*os.File
	entries int64
	summary strings.Builder
	err     error // the first
}

// NewRecorder returns a recorder that writes to an existing directory.
func NewRecorder(dir string) *Recorder { return &Recorder{dir: dir, files: map[string]*os.File{}} }

// Note adds an entry to History or Checks.
func (r *Recorder) Note(source, text string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.add(source, strings.ReplaceAll(strings.TrimSpace(text), "\n", "\n\t")+"\n")
	if source == History {
		r.summary.WriteString(text + "\n")
	}
}

// Name gives a job a name for stories. The id is empty if the job's submission has failed. An empty name hides
// a text, such as the beginning of many paths.
func (r *Recorder) Name(id, name string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.write(namesFile, []byte(name+" "+id+"\n"))
}

// Logger returns the log of a process, at debug level. It drops all lines once the process isn't alive: the goroutines of
// a killed process go on, but what they do isn't real.
func (r *Recorder) Logger(process string, alive func() bool) *slog.Logger {
	return slog.New(tracing.Handler(whileAlive{slog.NewTextHandler(processLog{r, process}, nil), alive}))
}

// String returns History, and all warnings and errors of the processes.
func (r *Recorder) String() string {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.summary.String()
}

// Close closes the files, and reports whether an entry was lost.
func (r *Recorder) Close() error {
	r.mu.Lock()
	defer r.mu.Unlock()
	err := r.err
	for _, file := range r.files {
		err = errors.Join(err, file.Close())
	}
	return err
}

// add writes an entry, whose text ends with a newline. The caller holds mu.
func (r *Recorder) add(source, text string) {
	r.entries++
	line := time.Now().UTC().AppendFormat(make([]byte, 0, 2*len(timeLayout)+len(text)), timeLayout)
	line = strconv.AppendInt(append(line, ' '), r.entries, 10)
	r.write(strings.ReplaceAll(source, "/", "-")+logSuffix, append(append(line, ' '), text...))
}

func (r *Recorder) write(name string, data []byte) {
	if r.files[name] == nil {
		file, err := os.Create(filepath.Join(r.dir, name))
		if err != nil {
			r.err = cmp.Or(r.err, err)
			return
		}
		r.files[name] = file
	}
	_, err := r.files[name].Write(data)
	r.err = cmp.Or(r.err, err)
}

// processLog takes the lines of a slog.TextHandler.
type processLog struct {
	recorder *Recorder
	process  string
}

func (l processLog) Write(line []byte) (int, error) {
	r, text := l.recorder, string(line)
	r.mu.Lock()
	defer r.mu.Unlock()
	r.add(l.process, text)
	if isWarning(text) {
		fmt.Fprintf(&r.summary, "%s: %s", l.process, text)
	}
	return len(line), nil
}

func isWarning(line string) bool {
	return strings.HasPrefix(line, "level=WARN") || strings.HasPrefix(line, "level=ERROR")
}

// whileAlive enables all levels, until its process is killed.
type whileAlive struct {
	slog.Handler
	alive func() bool
}

func (h whileAlive) Enabled(context.Context, slog.Level) bool { return h.alive() }

func (h whileAlive) Handle(ctx context.Context, line slog.Record) error {
	line.Time = time.Time{} // the entry has it
	return h.Handler.Handle(ctx, line)
}

func (h whileAlive) WithAttrs(attributes []slog.Attr) slog.Handler {
	return whileAlive{h.Handler.WithAttrs(attributes), h.alive}
}

func (h whileAlive) WithGroup(name string) slog.Handler {
	return whileAlive{h.Handler.WithGroup(name), h.alive}
}
