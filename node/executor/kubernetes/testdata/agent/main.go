// Command agent is the part of starling that runs in pods.
package main

import (
	"os"

	"starling/node/executor/gang"
	"starling/node/executor/podagent"
)

func main() {
	if os.Args[2] == podagent.Command {
		os.Exit(podagent.Main(os.Args[3:]))
	}
	os.Exit(gang.Main(os.Args[3:]))
}
