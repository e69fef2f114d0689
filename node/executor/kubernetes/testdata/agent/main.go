// Command agent is the part of starling that runs in the pods of a session on several machines.
package main

import (
	"os"

	"starling/node/executor/gang"
)

func main() { os.Exit(gang.Main(os.Args[3:])) }
