package archives

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strconv"

	"github.com/spf13/cobra"

	"starling/accounting"
	"starling/accounting/archive"
	"starling/api/client"
	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/display"
	"starling/node/controller/retention"
)

// NewArchives returns starling archives.
func NewArchives(a *cli.App) *cobra.Command {
	var to string
	cmd := &cobra.Command{
		Use:   "archives [PERIOD]",
		Short: "List closed periods, and download their archives",
		Long: `List the periods that are closed or being closed, and the sites that have signed each
period's archive. Every site that signed a period keeps a copy of the period's archive.
Use --to to download and verify the archive. This command is for operators, accountants
and auditors.`,
		Example: `  starling archives
  starling archives 2026A --to /backup/starling`,
		Args: argument(0, "one period, or none for all"),
		RunE: func(cmd *cobra.Command, args []string) (err error) {
			var period accounting.Period
			if len(args) == 1 {
				if period, err = periodOf(args[0]); err != nil {
					return err
				}
			}
			c, err := a.Connect()
			if err != nil {
				return err
			}
			list, err := c.Archives(cmd.Context(), period)
			if err != nil {
				return err
			}
			if len(list.Archives) == 0 && to != "" {
				return errors.New("there is no archive to download; starling close makes one")
			}
			if err := printArchives(a, cmd, list); err != nil || to == "" {
				return err
			}
			for _, one := range list.Archives {
				err = errors.Join(err, download(cmd.Context(), a, c, one.Closing, to))
			}
			return err
		},
	}
	cmd.Flags().StringVar(&to, "to", "", "download the archives into this directory")
	return cmd
}

func printArchives(a *cli.App, cmd *cobra.Command, list *client.ArchiveList) error {
	if a.ForPrograms() {
		return a.WriteDocument(list)
	}
	t := display.NewTable(
		display.Column{Name: "period"},
		display.Column{Name: "attempts", Right: true},
		display.Column{Name: "checksum"},
		display.Column{Name: "state", Flexible: true},
	)
	for _, c := range list.Archives {
		t.Add(nameOf(c.Period, c.Part), strconv.FormatInt(c.Seal.Attempts, 10), fmt.Sprintf("%.16s", c.Seal.SHA256), stateOf(c))
		switch {
		case c.Error != "":
			t.Below("not signed here: " + c.Error)
		case len(c.Signatures) > 0:
			t.Below("signed by " + signersOf(c.Closing))
		}
	}
	return a.WriteTable(t, cli.Nothing(cmd, "no period is closed"))
}

// download replaces what a directory has of the same archive, which may lack signatures, and nothing else.
func download(ctx context.Context, a *cli.App, c *client.Client, of accounting.Closing, to string) error {
	if err := of.Period.Validate(); err != nil { // it becomes a path
		return err
	}
	dir := filepath.Join(to, retention.DirectoryName(of.Period, of.Part))
	if text, err := os.ReadFile(filepath.Join(dir, archive.ManifestFile)); err == nil {
		if m, err := archive.DecodeManifest(text); err != nil || m.Seal != of.Seal {
			return fmt.Errorf("%s holds another archive; move it away, or choose another directory", dir)
		}
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	partial, err := os.MkdirTemp(dir, ".partial-")
	if err != nil {
		return err
	}
	defer func() { _, _ = os.RemoveAll(partial), os.Remove(dir) }() // the second, if it is empty
	files := []string{archive.AttemptsFile, archive.ManifestFile}
	for _, name := range files {
		if err := downloadFile(ctx, c, of, filepath.Join(partial, name)); err != nil {
			return fmt.Errorf("download %s: %w", nameOf(of.Period, of.Part), err)
		}
	}
	if _, err := retention.Verify(partial, ""); err != nil {
		return fmt.Errorf("the node's copy of %s is damaged; download it from another site that has signed: %w", nameOf(of.Period, of.Part), err)
	}
	for _, name := range files {
		if err := os.Rename(filepath.Join(partial, name), filepath.Join(dir, name)); err != nil {
			return err
		}
	}
	cli.Say(a.Err, "downloaded and verified: %s", dir)
	return nil
}

func downloadFile(ctx context.Context, c *client.Client, of accounting.Closing, path string) error {
	body, err := c.ArchiveFile(ctx, of, filepath.Base(path))
	if err != nil {
		return err
	}
	defer body.Close()
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	_, err = io.Copy(file, body)
	return errors.Join(err, file.Sync(), file.Close())
}
