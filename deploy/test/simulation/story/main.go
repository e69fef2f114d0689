// Command story prints what happened to one job in a failed test of the simulation.
package main

import (
	"fmt"
	"io"
	"os"
	"strings"

	"starling/deploy/test/simulation/evidence"
)

const usage = `usage: story DIRECTORY [JOB]
DIRECTORY is the evidence that a failed test of the simulation has kept.
JOB is an id or a name such as alice7, with _INDEX for one run of an array. Without it, all logs are printed in order.
`

func main() { os.Exit(run(os.Args[1:], os.Stdout, os.Stderr)) }

func run(args []string, stdout, stderr io.Writer) (status int) {
	if len(args) < 1 || len(args) > 2 || strings.HasPrefix(args[0], "-") {
		fmt.Fprint(stderr, usage)
		return 2
	}
	if err := printStory(stdout, args[0], args[1:]); err != nil {
		fmt.Fprintln(stderr, "story:", err)
		return 1
	}
	return 0
}

func printStory(w io.Writer, dir string, job []string) error {
	e, err := evidence.Read(dir)
	if err != nil {
		return err
	}
	if len(job) == 0 {
		_, err = io.WriteString(w, e.All())
		return err
	}
	story, err := e.Story(job[0], 0)
	if err != nil {
		return err
	}
	_, err = io.WriteString(w, story)
	return err
}
