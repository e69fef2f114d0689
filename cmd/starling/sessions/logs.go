package sessions

import (
	"errors"

	"github.com/spf13/cobra"

	"starling/api/client"
	"starling/cmd/starling/internal/cli"
)

func NewLogs(a *cli.App) *cobra.Command {
	var follow, stderr bool
	cmd := &cobra.Command{
		Use:   "logs JOB",
		Short: "Print the output of a job",
		Long: `Print the standard output of a job. For an array this is the output of all runs, each
line after the index of its run; JOB_INDEX is one run.`,
		Args:              cli.One("a job"),
		ValidArgsFunction: completeSessions(a),
		RunE: func(cmd *cobra.Command, args []string) error {
			c, err := a.Connect()
			if err != nil {
				return err
			}
			output := client.Stdout
			if stderr {
				output = client.Stderr
			}
			found, err := a.FindWithAttempt(cmd.Context(), c, args[0])
			if err != nil {
				return err
			}
			if found.Attempt != nil && (!follow || !found.Attempt.Ended.IsZero()) {
				return c.CopyAttemptOutput(cmd.Context(), found.ID, found.AttemptID(), output, a.Out)
			}
			if found.ID, err = runToRead(a, cmd.Context(), c, found.ID, follow); err != nil {
				return err
			}
			array, err := runsOf(a, cmd.Context(), c, found.ID)
			if err != nil || array != nil {
				return errors.Join(err, array.print(cmd.Context(), output, follow))
			}
			return c.CopyOutput(cmd.Context(), found.ID, output, follow, a.Out)
		},
	}
	cmd.Flags().BoolVarP(&follow, "follow", "f", false, "continue until the job ends")
	cmd.Flags().BoolVar(&stderr, "stderr", false, "print the standard error instead of the standard output")
	return cmd
}
