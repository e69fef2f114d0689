package sessions

import (
	"context"

	"github.com/spf13/cobra"

	"starling/api/client"
	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/display"
)

// jobOrNone lets people leave out the job. A script that does so has probably an unset variable.
func jobOrNone(a *cli.App) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		if len(args) == 0 && a.OutWidth > 0 && !a.ForPrograms() {
			return nil
		}
		return cli.One("a job")(cmd, args)
	}
}

// namedOrNewest returns the job that a command line names, or else the id of the user's newest job.
func namedOrNewest(ctx context.Context, a *cli.App, c *client.Client, args []string) (string, error) {
	if len(args) > 0 {
		return args[0], nil
	}
	who, err := c.Whoami(ctx)
	if err != nil {
		return "", err
	}
	return newestJob(ctx, a, c, client.SessionFilter{Owner: who.User})
}

// newestJob says which job is the newest of a filter's, and returns its id.
func newestJob(ctx context.Context, a *cli.App, c *client.Client, filter client.SessionFilter) (string, error) {
	filter.Phases = client.Names(client.Ran)
	found, err := c.Newest(ctx, filter)
	if err != nil {
		return "", err
	}
	printMessages(a, warnings(found.Missing))
	if found.ID == "" && filter.Name != "" {
		return "", cli.Usage("user %q has no job named %q that you are allowed to see; give an id, or ID_INDEX for a run, without --user", filter.Owner, filter.Name)
	}
	if found.ID == "" {
		return "", cli.Usage("the user %q has no job that you are allowed to see", filter.Owner)
	}
	cli.Say(a.Err, "the newest job is %s %s", shortID(a, found.ID), found.Name)
	return found.ID, nil
}

// shortID is how hints name a job. Logs keep the whole id.
func shortID(a *cli.App, id string) string {
	if a.ErrWidth == 0 {
		return id
	}
	return display.Ids([]string{id})[0]
}
