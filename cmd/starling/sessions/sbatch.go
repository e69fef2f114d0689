package sessions

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"starling/api/client"
	"starling/api/ivoa"
	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/request/sbatch"
	"starling/cmd/starling/internal/submission"
)

// Sbatch is the name of a command, and of a link to the program that is this command.
const Sbatch = "sbatch"

func NewSbatch(a *cli.App) *cobra.Command {
	return &cobra.Command{
		Use:   Sbatch + " [OPTION…] [SCRIPT [ARGUMENT…] | --wrap COMMAND]",
		Short: "Submit a script as Slurm's sbatch does, for existing pipelines",
		Long: `Submit a script, upload the current directory with the script, and print the job's id
as sbatch does. Without a script or --wrap, the script is read from the standard input.
starling sbatch takes the same options as #SBATCH lines, plus --parsable, --proposal,
--version and --wait. With --wait, starling sbatch waits for the job, and exits with the
job's exit status. --account names the payer if it is one of your proposals. Starling's
other flags go into #STARLING lines of the script, or into variables such as
STARLING_NODE.

With STARLING_WORKDIR=home@SITE:PATH the job works in that directory at the site, and
only the script is sent. If your pipeline also calls sbatch in subdirectories, map a
local directory to the site's directory: STARLING_WORKDIR=DIR=home@SITE:PATH. A job that
you submit in DIR/sub then starts in PATH/sub at the site.

Job ids are UUIDs. The job gets only the environment variables that --export names.

To call this command as plain sbatch, make a link named sbatch to starling.`,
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
	var q submission.Request
	q.Flags(cmd) // for #STARLING lines
	q.ArrayFlags(cmd)
	options, command, err := sbatch.CommandLine(args)
	if err != nil {
		if flag, _, unknown := strings.Cut(err.Error(), " is not an option"); unknown && cmd.LocalFlags().Lookup(strings.TrimPrefix(flag, "--")) != nil {
			return cli.Usage("%s is not an option of sbatch: write #STARLING %[1]s in the script", flag)
		}
		return cli.Usage("%v", err)
	}
	take := func(name string) bool {
		before := len(options)
		options = slices.DeleteFunc(options, func(d sbatch.Directive) bool { return d.Name == name })
		return len(options) < before
	}
	if take("version") {
		cli.Say(a.Out, "starling %s", cli.Version())
		return nil
	}
	parsable, wait, ctx := take("parsable"), take("wait"), cmd.Context()
	// That is what happens anyway.
	options = slices.DeleteFunc(options, func(d sbatch.Directive) bool { return d.Name == "kill-on-invalid-dep" && d.Value == "yes" })
	defer q.Close()
	if command, err = q.AsSbatch(ctx, a, cmd, command, options); err != nil {
		return err
	}
	a.In = nil // it is the driver's
	session, err := q.Take(ctx, a, cmd, command)
	if no, is := errors.AsType[*client.Refused](err); is {
		return runNo(a, no.Offers)
	}
	if err != nil || session == nil {
		return err
	}
	if printMessages(a, askWarnings(session)); parsable {
		cli.Say(a.Out, "%s", session.UUID())
	} else {
		cli.Say(a.Out, "Submitted batch job %s", session.UUID())
	}
	c, err := a.Connect()
	if err != nil || !wait {
		return err
	}
	err = watchSession(a, ctx, c, session, false, destination{})
	tellUnsynced(a, ctx, c, session.UUID())
	if errors.Is(err, cli.ErrSaid) {
		return failureStatus(ctx, c, session.UUID())
	}
	return err
}

// failureStatus is the exit status of a job that hasn't completed, or the highest of an array's runs; 1 if there is none.
func failureStatus(ctx context.Context, c *client.Client, id string) error {
	job, err := c.Session(ctx, id)
	if err != nil {
		return err
	}
	jobs := []*ivoa.Session{job}
	if job.Array != nil {
		failed, err := c.Sessions(ctx, client.SessionFilter{PartOf: id, Phases: []string{string(ivoa.SessionFailed)}, Limit: 1000}, true)
		if err != nil {
			return err
		}
		jobs = failed.Sessions
	}
	status := cli.Ended(1)
	for _, s := range jobs {
		if s.Phase == ivoa.SessionFailed && s.ExitCode != nil {
			status = max(status, cli.Ended(min(*s.ExitCode, 255))) // 256 would be 0
		}
	}
	return status
}
