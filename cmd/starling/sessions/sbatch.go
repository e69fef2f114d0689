package sessions

import (
	"errors"
	"slices"

	"github.com/spf13/cobra"

	"starling/api/client"
	"starling/cmd/starling/internal/asking"
	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/request/sbatch"
)

// Sbatch is the name of a command, and of a link to the program that is this command.
const Sbatch = "sbatch"

func NewSbatch(a *cli.App) *cobra.Command {
	return &cobra.Command{
		Use:   Sbatch + " [OPTION…] SCRIPT [ARGUMENT…]",
		Short: "Submit a script as Slurm's sbatch does, for drivers of pipelines",
		Long: `Submit a script with the current directory, and print its id as sbatch does.
The options are those of #SBATCH lines, and --parsable and --wait. Starling's
own flags go into #STARLING lines of the script, or into variables such as
STARLING_NODE and STARLING_PROPOSAL.

A link to starling that is called sbatch is this command.`,
		Example: `  flag=$(starling sbatch --parsable flag.sh)
  starling sbatch -d afterok:$flag image.sh`,
		DisableFlagParsing: true,
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) == 1 && (args[0] == "--help" || args[0] == "-h") {
				return cmd.Help()
			}
			return submitBatch(a, cmd, args)
		},
	}
}

func submitBatch(a *cli.App, cmd *cobra.Command, args []string) error {
	options, command, err := sbatch.CommandLine(args)
	if err != nil {
		return cli.Usage("%v", err)
	}
	take := func(name string) bool {
		before := len(options)
		options = slices.DeleteFunc(options, func(d sbatch.Directive) bool { return d.Name == name })
		return len(options) < before
	}
	parsable, wait, ctx := take("parsable"), take("wait"), cmd.Context()
	// That is what happens anyway.
	options = slices.DeleteFunc(options, func(d sbatch.Directive) bool { return d.Name == "kill-on-invalid-dep" && d.Value == "yes" })
	var q asking.Request
	q.Flags(cmd) // for #STARLING lines
	q.ArrayFlags(cmd)
	if err := q.AsSbatch(ctx, a, command[0], options); err != nil {
		return err
	}
	a.In = nil // it is the driver's
	session, err := q.Take(ctx, a, cmd, command)
	if no, is := errors.AsType[*client.Refused](err); is {
		return runNo(a, no.Offers)
	}
	if err != nil {
		return err
	}
	if printMessages(a, notificationWarnings(session)); parsable {
		cli.Say(a.Out, "%s", session.UUID())
	} else {
		cli.Say(a.Out, "Submitted batch job %s", session.UUID())
	}
	c, err := a.Connect()
	if err != nil || !wait {
		return err
	}
	return watchSession(a, ctx, c, session, false, destination{})
}
