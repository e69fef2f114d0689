//go:build !client

package commands

import (
	"context"
	"io"
	"net"
	"strings"

	"github.com/spf13/cobra"

	"starling/cmd/starling/internal/cli"
)

// A Process runs command lines inside another program, with an environment and a network of its own.
type Process struct {
	Env            map[string]string
	Stdout, Stderr io.Writer
	Dial           func(ctx context.Context, network, address string) (net.Conn, error)
}

// Run runs one command line without input, and returns its exit status.
func (p Process) Run(ctx context.Context, args ...string) int {
	a := cli.SystemApp()
	a.In, a.Out, a.Err, a.Dial = strings.NewReader(""), p.Stdout, p.Stderr, p.Dial
	a.OutWidth, a.ErrWidth, a.OutHeight = 0, 0, 0
	a.Getenv = func(name string) string { return p.Env[name] }
	a.Environ = func() (all []string) {
		for name, value := range p.Env {
			all = append(all, name+"="+value)
		}
		return all
	}
	a.ConfigDir = func() (string, error) { return p.Env["HOME"], nil }
	return Execute(ctx, a, func() *cobra.Command {
		if root := Light(a, args); root != nil {
			return root
		}
		return Whole(a)
	}, args)
}

// Tree returns all commands, to be inspected.
func Tree() *cobra.Command { return Whole(cli.SystemApp()) }
