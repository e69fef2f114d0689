package flock

import (
	"fmt"
	"os"
	"testing"
	"time"

	"go.uber.org/goleak"

	"starling/node/executor/process"
)

// memberlist's own goroutines end within a probe after Close: they are waited for.
func TestMain(m *testing.M) {
	if len(os.Args) > 1 && os.Args[1] == "shim" { // as starling does, which nodes start again for programs
		os.Exit(process.Main(os.Args[2:]))
	}
	code := m.Run()
	var left error
	for until := time.Now().Add(time.Minute); time.Now().Before(until); time.Sleep(20 * time.Millisecond) {
		if left = goleak.Find(); left == nil {
			os.Exit(code)
		}
	}
	fmt.Fprintln(os.Stderr, left)
	os.Exit(1)
}
