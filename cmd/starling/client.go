//go:build client

package main

import (
	"fmt"
	"os"

	"starling/cmd/starling/commands"
	"starling/cmd/starling/internal/cli"
)

func main() {
	a := cli.SystemApp()
	root := commands.Light(a, arguments(os.Args))
	if root == nil {
		fmt.Fprintln(os.Stderr, "starling:", startWhole())
		os.Exit(commands.ExitFailure)
	}
	run(a, root)
}
