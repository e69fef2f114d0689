package commands

import (
	"fmt"
	"io"
	"slices"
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
		text, common := wide.String(), strings.Fields(cmd.Annotations[cli.CommonFlags])
		for _, flags := range []*pflag.FlagSet{cmd.LocalFlags(), cmd.InheritedFlags()} {
			text = strings.Replace(text, strings.TrimSpace(flags.FlagUsages()), strings.TrimSpace(flagHelp(flags, common, a.HelpWidth())), 1)
		}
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
	fmt.Fprint(out, "\n`starling commands` lists all commands, including those for costs and operators.\n`starling COMMAND --help` describes one.\n")
}

// flagHelp lists the common flags first, and the others under a heading of their own.
func flagHelp(flags *pflag.FlagSet, common []string, width int) string {
	var first, rest pflag.FlagSet
	for _, name := range common {
		if f := flags.Lookup(name); f != nil {
			first.AddFlag(f)
		}
	}
	if !first.HasFlags() {
		return flags.FlagUsagesWrapped(width)
	}
	flags.VisitAll(func(f *pflag.Flag) {
		if !slices.Contains(common, f.Name) {
			rest.AddFlag(f)
		}
	})
	return first.FlagUsagesWrapped(width) + "\nMore Flags:\n" + rest.FlagUsagesWrapped(width)
}
