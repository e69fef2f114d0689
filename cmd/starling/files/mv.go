package files

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"

	"github.com/spf13/cobra"

	"starling/api/client"
	"starling/api/ivoa"
	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/place"
	"starling/node/data/tree"
)

const copyInstead = "copy it with `starling cp -r`, and then remove it with `starling rm -r`"

func NewMv(a *cli.App) *cobra.Command {
	var evenIfNeeded bool
	cmd := &cobra.Command{
		Use:   "mv SOURCE… TARGET",
		Short: "Rename files in homes and stores",
		Long: `Rename files and directories within a home or a store. You can also move files between
two homes or stores of one site, if both are on the same file system. Nothing is copied.
If TARGET is a directory or ends with a slash, the sources go into that directory.
Missing directories are created, and a file of the same name is replaced. starling mv
refuses to move files that a waiting or running job needs.` + placesHelp,
		Example: `  starling mv home:obs1 home:calibrated
  starling mv 'home@uksrc:*.ms' proposal@uksrc:survey/`,
		ValidArgsFunction: CompletePlaces(a),
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) < 2 {
				return cli.Usage("name a source and a target, as in `starling mv home:old home:new`")
			}
			places, err := remotePlaces(args)
			if err != nil {
				return err
			}
			for _, p := range places {
				if isJob(p) {
					return cli.Usage("%s: the results of a job are read-only; `starling cp -r` copies them", p)
				}
			}
			c, err := a.Connect()
			if err != nil {
				return err
			}
			return moveAll(cmd.Context(), a, c, places[:len(places)-1], places[len(places)-1], evenIfNeeded)
		},
	}
	cmd.Flags().BoolVar(&evenIfNeeded, "even-if-needed", false, "move files even if a job needs them")
	return cmd
}

func moveAll(
	ctx context.Context, a *cli.App, c *client.Client, places []place.Place, last place.Place, evenIfNeeded bool,
) error {
	to, err := (&copier{client: c}).findTarget(ctx, operand{remote: true, at: last})
	if err != nil {
		return err
	}
	var sources []found
	var failed []error
	find := findAll(ctx, a, c, places)
	for _, p := range places {
		if p.Path == "" || p.Contents {
			failed = append(failed, fmt.Errorf("%s: '.' and the root of a home or store can't be moved; to move the contents, write '%s*'", p, p))
			continue
		}
		all, err := find.strictly(p)
		sources, failed = append(sources, all...), append(failed, err)
	}
	if max(len(sources), len(places)) > 1 && !to.directory {
		return fmt.Errorf("%s is not a directory; end the name with a slash to create the directory", last)
	}
	targetOf := func(from found) place.Place {
		if to.directory {
			return to.at.With(strings.TrimPrefix(to.at.Bare()+"/"+from.name(), "/"))
		}
		return to.at
	}
	var touched []ivoa.Stored
	for _, from := range sources {
		touched = append(touched, from.Place(), targetOf(from).Stored)
	}
	var moved sync.Map
	return errors.Join(append(failed, callEach(ctx, sources, touched, func(ctx context.Context, from found) error {
		at := targetOf(from)
		if _, taken := moved.Load(at.Path); taken {
			return fmt.Errorf("%s: it would overwrite the %s that was just moved", from.at, tree.Printable(from.name()))
		}
		if err := move(ctx, c, from, at, evenIfNeeded); err != nil {
			return failedAt(from.at, err)
		}
		moved.Store(at.Path, true)
		return nil
	})...)...)
}

func move(ctx context.Context, c *client.Client, from found, to place.Place, evenIfNeeded bool) error {
	if from.Place().Node != to.Node {
		return fmt.Errorf("the source is at %s but the target is at %s: %s", from.Place().Node, to.Node, copyInstead)
	}
	err := c.Rename(ctx, from.Place(), to.Stored, evenIfNeeded)
	if errors.Is(err, client.ErrOlderNode) {
		return fmt.Errorf("%w: %s", err, copyInstead)
	}
	return err
}
