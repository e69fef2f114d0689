//go:build !client

package commands

import (
	"context"
	"strings"

	"github.com/spf13/cobra"

	"starling/api/client"
	"starling/cmd/starling/internal/cli"
)

// complete has shells complete the values of flags, and the names of sites, wherever commands
// take them. Commands that take sessions complete those themselves.
func complete(a *cli.App, root *cobra.Command) {
	sites := a.Complete(func(ctx context.Context, c *client.Client) (names []string, err error) {
		list, err := c.Nodes(ctx)
		for _, n := range list.Nodes {
			names = append(names, n.Name)
		}
		return names, err
	})
	executors := a.Complete(func(ctx context.Context, c *client.Client) (names []string, err error) {
		list, err := c.Executors(ctx)
		for _, e := range list.Executors {
			names = append(names, e.Name)
		}
		return names, err
	})
	values := map[string]cobra.CompletionFunc{
		"starling --format":           oneOf("table", cli.JSON, cli.YAML, cli.CSV, cli.Lines),
		"starling jobs --phase":       oneOf(client.Names(append(client.Ran, "OFFERED", "REJECTED", "EXPIRED"))...),
		"starling history --phase":    oneOf("DESPATCHED", "RUNNING", "STALLED", "COMPLETED", "PARTIAL", "FAILED", "ABANDONED"),
		"starling history --job":      a.CompleteSessions(),
		"starling history --site":     sites,
		"starling audit --at":         sites,
		"starling audit --decision":   oneOf("allowed", "denied"),
		"starling accounts --side":    oneOf("used", "charged", "held"),
		"starling drain --executor":   executors,
		"starling resume --executor":  executors,
		"starling executor --backend": oneOf("process", "docker", "simulator"),
	}
	arguments := map[string]cobra.CompletionFunc{
		"starling history": a.CompleteSessions(), "starling nodes": sites, "starling nodes remove": sites, "starling nodes revoke": sites,
		"starling nodes reinstate": sites, "starling grantors set": sites,
	}
	var visit func(*cobra.Command)
	visit = func(cmd *cobra.Command) {
		if f := arguments[cmd.CommandPath()]; f != nil {
			cmd.ValidArgsFunction = f
		}
		if cmd.Flags().Lookup("consistency") != nil {
			_ = cmd.RegisterFlagCompletionFunc("consistency", oneOf("local", "strong"))
		}
		for path, f := range values {
			if of, flag, _ := strings.Cut(path, " --"); of == cmd.CommandPath() {
				_ = cmd.RegisterFlagCompletionFunc(flag, f)
			}
		}
		for _, below := range cmd.Commands() {
			visit(below)
		}
	}
	visit(root)
}

func oneOf(words ...string) cobra.CompletionFunc {
	return cobra.FixedCompletions(words, cobra.ShellCompDirectiveNoFileComp)
}
