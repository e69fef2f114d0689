//go:build !client

package commands

import (
	"context"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"starling/api/client"
	"starling/cmd/starling/files"
	"starling/cmd/starling/internal/cli"
)

// complete has shells complete the values of flags, and the names of sites, wherever commands
// take them. Commands that take sessions complete those themselves.
func complete(a *cli.App, root *cobra.Command) {
	sites, jobs, places := a.Complete(cli.SiteNames), a.CompleteSessions(), files.CompletePlacesOrLocal(a)
	proposals := a.Complete(func(ctx context.Context, c *client.Client) ([]string, error) {
		who, err := c.Whoami(ctx)
		if err != nil {
			return nil, err
		}
		return who.Proposals, nil
	})
	executors := a.Complete(func(ctx context.Context, c *client.Client) (names []string, err error) {
		list, err := c.Executors(ctx)
		for _, e := range list.Executors {
			names = append(names, e.Name)
		}
		return names, err
	})
	everywhere := map[string]cobra.CompletionFunc{
		"site": sites, "workdir": places, "each": places, "consistency": oneOf("local", "strong"),
		"job": jobs, "part-of": jobs, "after": jobs, "after-any": jobs, "after-each": jobs,
	}
	values := map[string]cobra.CompletionFunc{
		"starling --format":           oneOf("table", cli.JSON, cli.YAML, cli.CSV, cli.Lines),
		"starling jobs --phase":       oneOf(client.Names(append(client.Ran, "OFFERED", "REJECTED", "EXPIRED"))...),
		"starling history --phase":    oneOf("DESPATCHED", "RUNNING", "STALLED", "COMPLETED", "PARTIAL", "FAILED", "ABANDONED"),
		"starling --proposal":         proposals,
		"starling run --resume":       jobs,
		"starling audit --at":         sites,
		"starling audit --decision":   oneOf("allowed", "denied"),
		"starling accounts --side":    oneOf("used", "charged", "held"),
		"starling drain --executor":   executors,
		"starling resume --executor":  executors,
		"starling executor --backend": oneOf("process", "docker", "simulator"),
	}
	arguments := map[string]cobra.CompletionFunc{
		"starling cp": places, "starling history": jobs, "starling nodes": sites, "starling nodes remove": sites, "starling nodes revoke": sites,
		"starling nodes reinstate": sites, "starling grantors set": sites,
	}
	var visit func(*cobra.Command)
	visit = func(cmd *cobra.Command) {
		if f := arguments[cmd.CommandPath()]; f != nil {
			cmd.ValidArgsFunction = f
		}
		cmd.Flags().VisitAll(func(flag *pflag.Flag) {
			f := everywhere[flag.Name]
			if f == nil {
				return
			}
			if flag.Value.Type() == "stringSlice" {
				f = cli.CompleteAfter(",", f)
			}
			_ = cmd.RegisterFlagCompletionFunc(flag.Name, f)
		})
		if hasTopics(cmd) { // elsewhere, --data is the directory of a node
			_ = cmd.RegisterFlagCompletionFunc("data", places)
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
