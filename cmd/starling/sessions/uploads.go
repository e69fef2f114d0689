package sessions

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"starling/api/client"
	"starling/cmd/starling/internal/cli"
	"starling/federation/text"
)

// NewUploads makes the command that shows and frees the space of a user's uploads.
func NewUploads(a *cli.App) *cobra.Command {
	var remove bool
	cmd := &cobra.Command{
		Use:   "uploads",
		Short: "Show or free the space that your uploads use",
		Long: `Show how much space your uploads take at the node. Uploads are the files that you have
sent, for example with --workdir or --data. The node deletes an upload automatically
when no job has used that upload for a while.

--delete deletes your uploads now. An upload is kept if a job or an open offer at any
site still needs that upload. Your home and the results of jobs stay as they are.`,
		Example: `  starling uploads
  starling uploads --delete`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			c, err := a.Connect()
			if err != nil {
				return err
			}
			if remove {
				return deleteUploads(cmd.Context(), a, c)
			}
			return showUploads(cmd.Context(), a, c)
		},
	}
	cmd.Flags().BoolVar(&remove, "delete", false, "delete the uploads that no job needs")
	return cmd
}

func showUploads(ctx context.Context, a *cli.App, c *client.Client) error {
	room, err := c.OwnNode().Uploads(ctx)
	if err != nil {
		return err
	}
	if a.ForPrograms() {
		return a.WriteDocument(room)
	}
	_, err = fmt.Fprintf(a.Out, "Your uploads use %s of %s. One file can have %s.\n",
		text.Bytes(float64(room.UsedBytes)), text.Bytes(float64(room.SpaceBytes)), text.Bytes(float64(room.LargestBytes)))
	return err
}

func deleteUploads(ctx context.Context, a *cli.App, c *client.Client) error {
	done, err := c.DeleteUploads(ctx)
	if err != nil {
		return err
	}
	if a.ForPrograms() {
		return a.WriteDocument(done)
	}
	report := fmt.Sprintf("Deleted uploads: %d (%s).", done.DeletedFiles, text.Bytes(float64(done.DeletedBytes)))
	if done.KeptFiles > 0 {
		report += fmt.Sprintf(" Still in use: %d (%s).", done.KeptFiles, text.Bytes(float64(done.KeptBytes)))
	}
	_, err = fmt.Fprintln(a.Out, report)
	return err
}
