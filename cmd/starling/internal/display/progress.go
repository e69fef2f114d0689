package display

import (
	"bytes"
	"io"
	"strings"
	"sync"
	"unicode/utf8"
)

// Progress is the last line of a terminal, rewritten in place; elsewhere it prints a line for each
// notable change. It is safe for concurrent use.
type Progress struct {
	out      io.Writer
	terminal bool
	width    int

	mu      sync.Mutex
	version int // counts what has been shown or cleared
	shown   string
	said    string // elsewhere: the last line that was written
	open    bool   // elsewhere: what was passed on last has not ended its line
}

// NewProgress returns a line on w, which is a terminal of some width, or isn't one.
func NewProgress(w io.Writer, terminal bool, width int) *Progress {
	return &Progress{out: w, terminal: terminal, width: width}
}

// Terminal reports whether the line changes in place, so that it is worth
// showing the passing seconds.
func (l *Progress) Terminal() bool { return l.terminal }

// Silent reports whether nobody reads the line.
func (l *Progress) Silent() bool { return l.out == io.Discard }

// Show replaces the line. Where there is no terminal nothing is written.
func (l *Progress) Show(text string) {
	if !l.terminal {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.version++
	l.draw(text)
}

// Version changes whenever the line is shown or cleared.
func (l *Progress) Version() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.version
}

// Replace shows a text, unless the line has changed since it had a version.
func (l *Progress) Replace(version int, text string) (replaced bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.version != version || l.shown == "" {
		return false
	}
	l.draw(text)
	return true
}

func (l *Progress) draw(text string) {
	text = Clean(text)
	if l.width > 1 {
		text = Cut(text, l.width-1) // the last column would wrap
	}
	if text == l.shown {
		return
	}
	pad := max(0, utf8.RuneCountInString(l.shown)-utf8.RuneCountInString(text))
	io.WriteString(l.out, "\r"+text+strings.Repeat(" ", pad)+strings.Repeat("\b", pad))
	l.shown = text
}

// Say writes a line that stays, unless it was the last one said.
func (l *Progress) Say(text string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if text = Clean(text); text == l.said {
		return
	}
	l.said = text
	l.erase()
	io.WriteString(l.out, text+"\n")
}

// Through returns a writer for the output of what is waited for, where this line is shown
// too. On a terminal it appears above the line; what isn't a complete line is kept back until
// it is, or until Close. Elsewhere it is passed on as it comes.
func (l *Progress) Through(w io.Writer) io.WriteCloser {
	if !l.terminal {
		return &beside{line: l, out: w}
	}
	return &through{line: l, out: w}
}

// Clear removes the line, so that something else can be written in its place.
func (l *Progress) Clear() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.erase()
}

func (l *Progress) erase() {
	l.version++
	if l.open {
		io.WriteString(l.out, "\n")
		l.open = false
	}
	if l.shown == "" {
		return
	}
	io.WriteString(l.out, "\r"+strings.Repeat(" ", utf8.RuneCountInString(l.shown))+"\r")
	l.shown = ""
}

// maxKept bounds what is kept back of a line that doesn't end, in bytes.
const maxKept = 4096

type through struct {
	line *Progress
	out  io.Writer
	kept []byte
}

// Write implements io.Writer.
func (t *through) Write(p []byte) (int, error) {
	end := bytes.LastIndexByte(p, '\n') + 1
	if end == 0 && len(t.kept)+len(p) <= maxKept {
		t.kept = append(t.kept, p...)
		return len(p), nil
	}
	if end == 0 {
		end = len(p)
	}
	if err := t.pass(p[:end]); err != nil {
		return 0, err
	}
	t.kept = append(t.kept, p[end:]...)
	return len(p), nil
}

// pass writes what was kept back, and more.
func (t *through) pass(p []byte) error {
	t.line.mu.Lock()
	defer t.line.mu.Unlock()
	t.line.erase()
	whole := append(t.kept, p...)
	t.kept = t.kept[:0]
	_, err := t.out.Write(whole)
	return err
}

// Close writes what is left; the terminal's cursor then begins a new line.
func (t *through) Close() error {
	if len(t.kept) == 0 {
		return nil
	}
	return t.pass([]byte("\n"))
}

// beside passes on what is written, and has the next line that is said begin anew.
type beside struct {
	line *Progress
	out  io.Writer
}

// Write implements io.Writer.
func (b *beside) Write(p []byte) (int, error) {
	b.line.mu.Lock()
	defer b.line.mu.Unlock()
	n, err := b.out.Write(p)
	if n > 0 {
		b.line.open = p[n-1] != '\n'
	}
	return n, err
}

// Close implements io.Closer. The writer below stays open.
func (b *beside) Close() error { return nil }
