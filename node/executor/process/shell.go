//go:build linux

package process

import (
	"context"
	"encoding/json/jsontext"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"starling/api/shell"
	"starling/node/executor/shim"
)

// loaderVariables are those that the sandbox gets as arguments, and not in its own environment.
func loaderVariables(env []string) (found []string) {
	for _, variable := range env {
		if name, _, _ := strings.Cut(variable, "="); hazardous(name) {
			found = append(found, variable)
		}
	}
	return found
}

// shell is the shell.Runner of a program on this machine.
func (j *job) shell(ctx context.Context, c shell.Command) (int, error) {
	conn, err := shim.DialShell(ctx, string(j.Dir))
	if err != nil {
		return 0, err
	}
	return shell.Run(ctx, conn, c)
}

// AttachCommand connects standard input and output to a new shell in the program that RunHere runs
// on this machine: attach DIR. Whoever starts it speaks shell.Run to it.
const AttachCommand = "attach"

func attach(dir string) int {
	conn, err := shim.DialShell(context.Background(), dir)
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	defer conn.Close()
	closed := make(chan struct{}, 2) // the other copy ends with this process
	go func() { _, _ = io.Copy(conn, os.Stdin); closed <- struct{}{} }()
	go func() { _, _ = io.Copy(os.Stdout, conn); closed <- struct{}{} }()
	<-closed
	return 0
}

// CheckShell says why RunHere can't open a shell in an executable; nil if it can.
func CheckShell(executable jsontext.Value, o Options) error {
	if _, container, _ := read(executable, o); container != nil {
		return errors.New("this site can't open a shell in a container, only in a job without --image")
	}
	return nil
}
