//go:build client

package main

import (
	"fmt"
	"os"

	"starling/cmd/starling/internal/cli"
)

func main() {
	a := cli.SystemApp()
	root := newRoot(a, typed(arguments(os.Args)))
	root.CompletionOptions.DisableDefaultCmd = true // the whole program has it
	if cmd, _, err := root.Find(arguments(os.Args)); err != nil || cmd == root {
		fmt.Fprintln(os.Stderr, "starling:", startWhole())
		os.Exit(exitFailure)
	}
	run(a, root)
}

// typed is the command that a command line begins with; all, where it begins with something else.
// To make all of them would take longer than most need for their work.
func typed(args []string) []command {
	for i, c := range light {
		if len(args) > 0 && args[0] == c.name {
			return light[i : i+1]
		}
	}
	return light
}
