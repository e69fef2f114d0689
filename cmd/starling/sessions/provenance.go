package sessions

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/spf13/cobra"

	"starling/api/client"
	"starling/api/crate"
	"starling/api/ivoa"
	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/display"
	"starling/cmd/starling/internal/submission"
	"starling/node/data/atomicfile"
)

func NewProvenance(a *cli.App) *cobra.Command {
	return &cobra.Command{
		Use:   "provenance JOB",
		Short: "Print how a job's results were made, as an RO-Crate",
		Long: `Print the metadata of an RO-Crate for a job that has ended. The metadata give the job's
command line and image, the inputs and results with their checksums, and the job's
sites, times and energy. If the job read the results of earlier jobs, those jobs are
described too. The values of environment variables are hidden, and so are credentials in
URLs. If part of the provenance is missing, a message names that part, and the exit
status is 1 because the record is incomplete.`,
		Example: `  starling provenance merge > merge.json
  starling rerun merge.json`,
		Args:              cli.One("a job"),
		ValidArgsFunction: completeSessions(a, ivoa.SessionCompleted, ivoa.SessionFailed, ivoa.SessionCancelled),
		RunE: func(cmd *cobra.Command, args []string) error {
			c, err := a.Connect()
			if err != nil {
				return err
			}
			id, err := a.Find(cmd.Context(), c, args[0])
			if err != nil {
				return err
			}
			metadata, summary, err := fetchCrate(cmd.Context(), c, id)
			if err != nil {
				return err
			}
			if a.Output == cli.YAML {
				err = a.WriteDocument(json.RawMessage(metadata))
			} else {
				_, err = a.Out.Write(metadata)
			}
			if err != nil {
				return err
			}
			return tellGaps(a, summary)
		},
	}
}

func fetchCrate(ctx context.Context, c *client.Client, id string) ([]byte, *crate.Summary, error) {
	metadata, err := c.Provenance(ctx, id)
	if err != nil {
		return nil, nil, err
	}
	summary, err := crate.Decode(metadata)
	return metadata, summary, err
}

// tellGaps fails if a crate is incomplete. An archive without a list is no gap, since its checksum identifies it.
func tellGaps(a *cli.App, s *crate.Summary) error {
	var unlisted []string
	for _, archive := range s.Archives {
		if archive.Unlisted != "" && !slices.Contains(s.Gaps, archive.Unlisted) {
			unlisted = append(unlisted, archive.Unlisted)
		}
	}
	slices.Sort(unlisted)
	sayEach(a, "note", slices.Compact(unlisted))
	if len(s.Gaps) == 0 {
		return nil
	}
	sayEach(a, "the crate is incomplete", s.Gaps)
	return cli.ErrSaid
}

// sayEach gives each of the first few texts a line.
func sayEach(a *cli.App, heading string, texts []string) {
	const maxLines = 10
	for _, text := range texts[:min(len(texts), maxLines)] {
		cli.Say(a.Err, "%s: %s", heading, display.Clean(text))
	}
	if len(texts) > maxLines {
		cli.Say(a.Err, "… and %d more", len(texts)-maxLines)
	}
}

// saveCrate makes the directory with a job's results an RO-Crate.
func saveCrate(ctx context.Context, a *cli.App, c *client.Client, id, dir string) error {
	return writeCrate(ctx, a, c, id, dir, false)
}

func writeCrate(ctx context.Context, a *cli.App, c *client.Client, id, dir string, withUploads bool) error {
	metadata, summary, err := fetchCrate(ctx, c, id)
	if err != nil {
		return err
	}
	if _, taken := summary.Results[crate.FileName]; taken {
		return fmt.Errorf("the job has written its own %s: save the output of `starling provenance %s` under another name", crate.FileName, id)
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	if withUploads {
		files, missing, err := submission.IncludeUploads(ctx, a, c, summary, dir)
		if err != nil {
			return err
		}
		if metadata, err = crate.Include(metadata, files); err != nil {
			return err
		}
		summary.Gaps = append(summary.Gaps, missing...)
	}
	path := filepath.Join(dir, crate.FileName)
	if err := atomicfile.Write(path, metadata, 0o644); err != nil {
		return err
	}
	cli.Say(a.Err, "%s  %s, the provenance", path, display.Size(int64(len(metadata))))
	return tellGaps(a, summary)
}
