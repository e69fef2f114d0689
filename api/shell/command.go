package shell

import (
	"context"
	"errors"
	"io"
	"slices"
	"strings"
)

// Request is what the client wants to run.
type Request struct {
	// Args are the program and its arguments. None means bash, or sh if the job has no bash.
	Args []string `json:"args,omitempty"`
	// Terminal asks for a pseudo-terminal. Standard error then arrives as standard output.
	Terminal *Terminal `json:"terminal,omitempty"`
}

// Terminal describes the client's terminal.
type Terminal struct {
	Type string `json:"type"` // for TERM
	Size Size   `json:"size"`
}

// Env are the variables of a command at this terminal. HISTFILE is empty so that a shell's history
// doesn't become a result of the job.
func (t *Terminal) Env() []string { return []string{"TERM=" + t.Type, "HISTFILE="} }

// Size is that of a terminal, in characters.
type Size struct {
	Rows    uint16 `json:"rows"`
	Columns uint16 `json:"columns"`
}

// check refuses what no program can be started with.
func (r Request) check() error {
	hasNUL := func(text string) bool { return strings.ContainsRune(text, 0) }
	if slices.ContainsFunc(r.Args, hasNUL) || r.Terminal != nil && hasNUL(r.Terminal.Type) {
		return errors.New("the command contains a NUL byte")
	}
	return nil
}

// Command is a request with its input and output.
type Command struct {
	Request
	Stdin          io.Reader
	Stdout, Stderr io.Writer
	// Resized has the terminal's new size whenever that changes.
	Resized <-chan Size
}

// Runner runs a command in a job. It returns the exit status, 128+N after signal N, once all
// output is written. When ctx is done it ends the command and returns. Its errors are for the user.
// A read of Stdin that is still blocked ends soon after it has returned.
type Runner func(ctx context.Context, c Command) (int, error)
