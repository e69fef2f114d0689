package sessions

import (
	"context"
	"fmt"
	"strings"

	"starling/api/client"
	"starling/api/ivoa"
	"starling/cmd/starling/internal/cli"
)

// A word after a job's name may be meant to narrow the command, as in `share fit bob` or `cancel fit 3`. So a command
// with several arguments looks them up before it acts on the first.

// checkJobs refuses arguments of which one names no job.
func checkJobs(ctx context.Context, a *cli.App, c *client.Client, args []string) error {
	return checkSome(ctx, a, c, args, func(string) bool { return true })
}

// checkJobsToStop lets unknown names pass, since scripts clean up with the names of jobs that they may not have submitted.
func checkJobsToStop(ctx context.Context, a *cli.App, c *client.Client, args []string) error {
	return checkSome(ctx, a, c, args, isIndices)
}

func checkSome(ctx context.Context, a *cli.App, c *client.Client, args []string, isChecked func(string) bool) error {
	if len(args) == 1 {
		return nil
	}
	for i, typed := range args {
		if !isChecked(typed) {
			continue
		}
		_, err := a.FindQuietly(ctx, c, typed)
		switch {
		case err != nil && i > 0 && isIndices(typed):
			return fmt.Errorf("%w\nnothing was done; a run of an array is written as %s_%s", err, args[0], strings.FieldsFunc(typed, isNoDigit)[0])
		case err != nil:
			return fmt.Errorf("%w\nnothing was done", err)
		}
	}
	return nil
}

func isIndices(typed string) bool {
	_, err := ivoa.ParseIndices(typed)
	return err == nil
}

func isNoDigit(r rune) bool { return r < '0' || r > '9' }
