// Command shim is the part of starling that Slurm starts. Unlike a test with the race detector, it runs in any image.
package main

import (
	"os"

	"starling/node/executor/process"
)

func main() { os.Exit(process.Main(os.Args[2:])) }
