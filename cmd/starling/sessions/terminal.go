package sessions

import (
	"cmp"
	"fmt"
	"os"
	"os/signal"
	"sync"
	"syscall"

	"golang.org/x/term"

	"starling/api/shell"
	"starling/cmd/starling/internal/cli"
)

// terminalOf returns the descriptor of the standard input, if both it and the output are terminals.
func terminalOf(a *cli.App) (fd int, is bool) {
	in, _ := a.In.(*os.File)
	out, _ := a.Out.(*os.File)
	if in == nil || out == nil {
		return 0, false
	}
	return int(in.Fd()), term.IsTerminal(int(in.Fd())) && term.IsTerminal(int(out.Fd()))
}

// attachTerminal gives a command the user's terminal, if there is one: every key goes to the
// command, Ctrl-C too, and so do changes of the window's size.
func attachTerminal(a *cli.App, c *shell.Command) (restore func(), err error) {
	fd, is := terminalOf(a)
	if !is {
		return func() {}, nil
	}
	before, err := term.MakeRaw(fd)
	if err != nil {
		return nil, fmt.Errorf("set up the terminal: %w", err)
	}
	changed, resized, done := make(chan os.Signal, 1), make(chan shell.Size), make(chan struct{})
	signal.Notify(changed, syscall.SIGWINCH)
	c.Terminal, c.Resized = &shell.Terminal{Type: cmp.Or(a.Getenv("TERM"), "dumb"), Size: sizeOf(fd)}, resized
	var watching sync.WaitGroup
	watching.Go(func() {
		for range changed {
			select {
			case resized <- sizeOf(fd):
			case <-done:
			}
		}
	})
	return func() {
		signal.Stop(changed)
		close(changed)
		close(done)
		watching.Wait()
		_ = term.Restore(fd, before) // the terminal may be gone
	}, nil
}

func sizeOf(fd int) shell.Size {
	columns, rows, _ := term.GetSize(fd) // 0 means unknown to programs, too
	return shell.Size{Rows: uint16(rows), Columns: uint16(columns)}
}
