//go:build client

package main

import (
	"fmt"
	"os"

	"github.com/spf13/cobra"

	"starling/cmd/starling/commands"
	"starling/cmd/starling/internal/cli"
)

func main() {
	a := cli.SystemApp()
	newRoot := func() *cobra.Command { return commands.Light(a, arguments(os.Args)) }
	if newRoot() == nil {
		fmt.Fprintln(os.Stderr, "starling:", startWhole())
		os.Exit(commands.ExitFailure)
	}
	run(a, newRoot)
}
