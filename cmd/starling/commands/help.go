package commands

import (
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/display"
)

// commonCommands are those that `starling --help` lists, in the order in which a new user needs them.
var commonCommands = []string{"login", "run", "offers", "jobs", "watch", "logs", "files", "explain", "cancel", "rerun", "ls", "cp"}

// fitHelp has the help of all commands fit the screen. It sets no template of Cobra's: those may
// call any method by its name, so the linker would keep all, and every command start later.
func fitHelp(root *cobra.Command, a *cli.App) {
	help, usage := root.HelpFunc(), root.UsageFunc()
	root.SetHelpFunc(func(cmd *cobra.Command, args []string) {
		cmd.Long = display.Fill(cmd.Long, a.HelpWidth())
		if cmd == root {
			printOverview(root)
			return
		}
		// `starling help COMMAND` gets everything, and so does a pipe, where grep or a pager reads.
		if hasTopics(cmd) && cmd.Flags().Changed("help") && a.OutWidth > 0 {
			printBrief(cmd, a.HelpWidth())
			return
		}
		help(cmd, args)
	})
	root.SetUsageFunc(func(cmd *cobra.Command) error {
		var wide strings.Builder
		out := cmd.OutOrStderr()
		cmd.SetOut(&wide)
		defer cmd.SetOut(out)
		if err := usage(cmd); err != nil {
			return err
		}
		text := strings.NewReplacer(
			"\nFlags:\n"+cmd.LocalFlags().FlagUsages(), "\n"+flagHelp(cmd, a.HelpWidth()),
			"Global Flags:\n"+cmd.InheritedFlags().FlagUsages(), inheritedHelp(cmd, a.HelpWidth()),
		).Replace(wide.String())
		_, err := io.WriteString(out, text)
		return err
	})
}

// printOverview is the help of the program itself, which fits one screen.
func printOverview(root *cobra.Command) {
	out := root.OutOrStdout()
	fmt.Fprintf(out, "%s\n\nCommon commands:\n", root.Long)
	for _, name := range commonCommands {
		if cmd, _, err := root.Find([]string{name}); err == nil {
			fmt.Fprintf(out, "  %-9s %s\n", name, cmd.Short)
		}
	}
	fmt.Fprint(out, "\n`starling commands` lists all commands, including those for costs and operators.\n`starling COMMAND --help` describes a command.\n")
}

// printBrief is the help of a command with many flags, cut to one screen.
func printBrief(cmd *cobra.Command, width int) {
	example, _, _ := strings.Cut(cmd.Example, "\n")
	name := strings.TrimPrefix(cmd.CommandPath(), "starling ")
	more := "`starling help " + name + "` has the details, more examples, and all flags by topic."
	fmt.Fprintf(cmd.OutOrStdout(), "%s\n\nUsage:\n%s\nExample:\n%s\n\nCommon flags:\n%s\n%s\n",
		display.Fill(cmd.Short+".", width), strings.Join(display.Fold("  "+cmd.UseLine(), width), "\n    "), example,
		listFlags(cmd.Flags(), commonFlags, width, false), display.Fill(more, width))
}

// inheritedHelp gives one line to the flags of all commands. Flags of a parent command, such as issuer, are listed in full.
func inheritedHelp(cmd *cobra.Command, width int) string {
	var ofParent pflag.FlagSet
	cmd.InheritedFlags().VisitAll(func(f *pflag.Flag) {
		if cmd.Root().PersistentFlags().Lookup(f.Name) == nil {
			ofParent.AddFlag(f)
		}
	})
	return "Global Flags: --node, --proposal, -o json and more; see `starling commands`\n" + flagUsages(&ofParent, width)
}
