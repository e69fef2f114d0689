package commands

import (
	"io"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/display"
)

// fitHelp has the help of all commands fit the screen. It sets no template of Cobra's: those may
// call any method by its name, so the linker would keep all, and every command start later.
func fitHelp(root *cobra.Command, a *cli.App) {
	help, usage := root.HelpFunc(), root.UsageFunc()
	root.SetHelpFunc(func(cmd *cobra.Command, args []string) {
		cmd.Long = display.Fill(cmd.Long, a.HelpWidth())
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
		text := wide.String()
		for _, flags := range []*pflag.FlagSet{cmd.LocalFlags(), cmd.InheritedFlags()} {
			text = strings.Replace(text, strings.TrimSpace(flags.FlagUsages()), strings.TrimSpace(flags.FlagUsagesWrapped(a.HelpWidth())), 1)
		}
		_, err := io.WriteString(out, text)
		return err
	})
}
