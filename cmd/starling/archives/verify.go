package archives

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"starling/accounting"
	"starling/accounting/archive"
	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/display"
	"starling/node/controller/retention"
)

// NewVerify returns starling verify.
func NewVerify(a *cli.App) *cobra.Command {
	var ca string
	var without []string
	cmd := &cobra.Command{
		Use:   "verify ARCHIVE",
		Short: "Check that the archive of a closed period is what the sites signed",
		Long: `Check the archive in a directory, and show its totals by site. No node is needed. The
check passes if three conditions are met. First, no attempt was changed, added or left
out. Second, every signature is valid. Third, the archive has a signature from every
site whose usage or charges the archive contains.

A forged archive could come with its own certificate authority (CA). To detect such a
forgery, give the federation's CA with --ca, or compare the fingerprints that are shown
with the fingerprint of the federation's CA.`,
		Example: "  starling verify /backup/starling/2026A --ca /etc/starling/ca.pem",
		Args:    argument(1, "the directory of one archive"),
		RunE: func(_ *cobra.Command, args []string) error {
			verdict, err := verify(args[0], ca)
			if err != nil {
				return err
			}
			if err := printVerdict(a, verdict, ca != ""); err != nil {
				return err
			}
			missing := slices.DeleteFunc(verdict.Unsigned, func(site accounting.NodeName) bool { return slices.Contains(without, string(site)) })
			if len(missing) > 0 {
				return fmt.Errorf("not signed by %s, whose attempts are in it: download it again once all have signed, or accept that a site has left with --without %s", joined(missing), missing[0])
			}
			return nil
		},
	}
	cmd.Flags().StringVar(&ca, "ca", "", "the certificate of the federation's CA, a PEM file")
	cmd.Flags().StringSliceVar(&without, "without", nil, "don't require signatures from these sites, which have left the federation")
	return cmd
}

func verify(path, ca string) (archive.Verdict, error) {
	var authorities []byte
	if ca != "" {
		var err error
		if authorities, err = os.ReadFile(ca); err != nil {
			return archive.Verdict{}, fmt.Errorf("read the CA: %w", err)
		}
		if !strings.Contains(string(authorities), "BEGIN CERTIFICATE") {
			return archive.Verdict{}, fmt.Errorf("%s has no certificate in PEM", ca)
		}
	}
	if name := filepath.Base(path); name == archive.AttemptsFile || name == archive.ManifestFile {
		path = filepath.Dir(path)
	}
	if _, err := os.Stat(filepath.Join(path, archive.ManifestFile)); err != nil && !errors.Is(err, fs.ErrPermission) {
		return archive.Verdict{}, fmt.Errorf("%s is no archive: that is a directory with %s and %s, named for its period", path, archive.ManifestFile, archive.AttemptsFile)
	}
	return retention.Verify(filepath.Clean(path), string(authorities))
}

func printVerdict(a *cli.App, v archive.Verdict, ownCA bool) error {
	if a.ForPrograms() {
		return a.WriteDocument(v)
	}
	cli.Say(a.Out, "%s is intact: %s, checksum %.16s", nameOf(v.Period, v.Part), attempts(v.Seal.Attempts), v.Seal.SHA256)
	for _, s := range v.Signers {
		by := fmt.Sprintf("CA %.16s", s.Authority)
		if s.Authority == "" {
			by = fmt.Sprintf("no CA, own key %.16s", s.Certificate)
		}
		cli.Say(a.Out, "signed by %s on %s (%s)", s.Site, s.Time.Time().Format(time.DateOnly), by)
	}
	cli.Say(a.Out, "")
	t := display.NewTable(
		display.Column{Name: "site"}, display.Column{Name: "side"}, display.Column{Name: "resource", Flexible: true},
		display.Column{Name: "amount", Right: true}, display.Column{Name: "unit"},
	)
	for _, total := range v.Totals {
		t.Add(string(total.Site), string(total.Side), string(total.Resource), string(total.Amount), string(total.Unit))
	}
	if err := a.WriteTable(t, "nothing was booked or charged"); err != nil {
		return err
	}
	if !ownCA && v.Signers[0].Authority != "" {
		cli.Say(a.Err, "the CA is the one that the archive names; --ca checks against your own copy")
	}
	return nil
}
