package main

import (
	"io"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestBenchSaysWhatIsWrong(t *testing.T) {
	for _, c := range []struct{ args, want string }{
		{"", "accepts between 1 and 2 arg(s)"},
		{"--times 9 /bin/false", "--times must be 100 or more, --clients 1 or more, and --executors 0 or more"},
		{"--cores 1000 /bin/false", "--cores must be multiples of 128"},
		{"/nowhere", "start /nowhere: "},
		// It ends at once, since it knows no command serve.
		{"/bin/false", "start /bin/false: the node has ended"},
	} {
		_, err := output(t, append([]string{"bench"}, strings.Fields(c.args)...)...)
		assert.ErrorContains(t, err, c.want)
	}
}

// output runs a command and returns what it writes to standard output.
func output(t *testing.T, args ...string) (string, error) {
	t.Helper()
	var out strings.Builder
	cmd := root()
	cmd.SetOut(&out)
	cmd.SetErr(io.Discard)
	cmd.SetArgs(args)
	err := cmd.Execute()
	return out.String(), err
}
