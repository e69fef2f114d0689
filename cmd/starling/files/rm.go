package files

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"starling/api/client"
	"starling/api/ivoa"
	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/place"
)

func NewRm(a *cli.App) *cobra.Command {
	var recursive, force, evenIfNeeded bool
	cmd := &cobra.Command{
		Use:   "rm [-r] [-f] PLACE…",
		Short: "Remove files from a home or a store, or a job's results",
		Long: `Remove files from a home or a store. This can't be undone. Removing a link
leaves the link's target in place.

starling rm -r session:JOB deletes all results of a job that has ended. The job's logs,
history and provenance stay.

starling rm refuses to remove files that a waiting or running job needs, even with -f.
For example, starling rerun
--failed needs the results of the original array.

Warning: once such a rerun has completed, deleting its results also deletes the original array's results.` + placesHelp,
		Example: `  starling rm home:table.csv
  starling rm -r proposal:old-results 'home:*.log'
  starling rm -r session:counts`,
		Args:              cli.Some("a place, as home:table.csv"),
		ValidArgsFunction: CompletePlaces(a),
		RunE: func(cmd *cobra.Command, args []string) error {
			places, err := remotePlaces(args)
			if err != nil {
				return err
			}
			c, err := a.Connect()
			if err != nil {
				return err
			}
			return removeAll(cmd.Context(), a, c, places, recursive, force, evenIfNeeded)
		},
	}
	recursiveFlag(cmd, &recursive, "remove directories and their contents")
	cmd.Flags().BoolVarP(&force, "force", "f", false, "ignore files that don't exist")
	cmd.Flags().BoolVar(&evenIfNeeded, "even-if-needed", false, "remove files even if a job needs them")
	return cmd
}

// recursiveFlag declares -r, and -R as cp and rm have it too.
func recursiveFlag(cmd *cobra.Command, recursive *bool, usage string) {
	cmd.Flags().BoolVarP(recursive, "recursive", "r", false, usage)
	cmd.Flags().BoolVarP(recursive, "recurse", "R", false, "")
	_ = cmd.Flags().MarkHidden("recurse")
}

func removeAll(
	ctx context.Context, a *cli.App, c *client.Client, places []place.Place, recursive, force, evenIfNeeded bool,
) error {
	var failed []error
	var files []place.Place
	var touched []ivoa.Stored
	find, earlier := findAll(ctx, a, c, places), placeSet{}
	for _, p := range places {
		switch {
		case isJob(p):
			failed = append(failed, removeResults(ctx, a, c, p, recursive, evenIfNeeded))
			continue
		case p.Path == "" || p.Contents:
			failed = append(failed, fmt.Errorf("%s: '.' and the root of a home or store can't be removed; to remove the contents, write '%s*'", p, p))
			continue
		}
		all, err := find.strictly(p)
		if !force || !errors.Is(err, errNoSuchFile) {
			failed = append(failed, err)
		}
		for _, f := range all {
			at := f.at
			if f.Link != "" {
				at = at.With(at.Bare())
			}
			switch matched := at.Bare() != p.Bare(); {
			case matched && earlier.holders(f.Place()) > 0: // it will be gone
			case at.Directory() && !recursive:
				failed = append(failed, cli.Advise(at.String()+" is a directory", ivoa.RemedyRecursive, "; -r removes it and its contents"))
			default:
				earlier.add(f.Place())
				files, touched = append(files, at), append(touched, f.Place())
			}
		}
	}
	return errors.Join(append(failed, callEach(ctx, files, touched, func(ctx context.Context, at place.Place) error {
		if err := c.Remove(ctx, at.Stored, evenIfNeeded); err != nil && !(force && client.NotFound(err)) {
			return failedAt(at, err)
		}
		return nil
	})...)...)
}
