//go:build !client

package main

import (
	"os"

	"github.com/spf13/cobra"

	"starling/cmd/starling/commands"
	"starling/cmd/starling/internal/cli"
	"starling/node/executor/process"
)

func main() {
	// The process executor starts this program again as its shim, as batch systems do, which
	// keeps the exit status of what it runs. That must come first: a shim has no
	// flags, no configuration and no use for anything below.
	if len(os.Args) > 1 && os.Args[1] == "shim" {
		os.Exit(process.Main(os.Args[2:]))
	}
	a := cli.SystemApp()
	run(a, func() *cobra.Command { return commands.Whole(a) })
}
