package credentials

import (
	"time"

	"github.com/spf13/cobra"

	"starling/api/auth/issuer"
	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/display"
)

func newIssuerKeys(a *cli.App, data *string) *cobra.Command {
	return &cobra.Command{
		Use:   "keys",
		Short: "List the keys of a development issuer",
		Args:  cobra.NoArgs,
		RunE: func(*cobra.Command, []string) error {
			dir, err := issuer.OpenDirectory(*data, a.Now)
			if err != nil {
				return err
			}
			return showIssuerKeys(a, dir)
		},
	}
}

func newIssuerRotate(a *cli.App, data *string) *cobra.Command {
	var algorithm string
	var ahead time.Duration
	cmd := &cobra.Command{
		Use:   "rotate",
		Short: "Replace the signing key of a development issuer",
		Long: `Replace the signing key of a development issuer. The issuer can keep running. The new
key is published at once. The issuer starts signing with the new key only after the
delay given by --ahead, so that nodes have time to fetch the key. An old key stays
published until all tokens signed with that key have expired.`,
		Args: cobra.NoArgs,
		RunE: func(*cobra.Command, []string) error {
			dir, err := issuer.OpenDirectory(*data, a.Now)
			if err != nil {
				return err
			}
			next, err := algorithmOf(algorithm)
			if err != nil {
				return err
			}
			if err := dir.Rotate(next, ahead); err != nil {
				return err
			}
			return showIssuerKeys(a, dir)
		},
	}
	cmd.Flags().StringVar(&algorithm, "key", "es256", "algorithm of the new key: es256, rs256 or eddsa")
	cmd.Flags().DurationVar(&ahead, "ahead", time.Minute, "how long the new key is published before the issuer starts signing with that key")
	return cmd
}

func newIssuerWithdraw(a *cli.App, data *string) *cobra.Command {
	return &cobra.Command{
		Use:   "withdraw KEY",
		Short: "Withdraw a key of a development issuer, and all its tokens",
		Long: `Withdraw a key of a development issuer at once. The issuer can keep running. As soon as
a node has fetched the issuer's keys again, that node refuses all tokens signed with the
withdrawn key. If the issuer was still signing with that key, the issuer switches to
another key.`,
		Args: cobra.MaximumNArgs(1),
		RunE: func(_ *cobra.Command, args []string) error {
			if len(args) == 0 {
				return cli.Usage("specify which key to withdraw; `starling issuer keys` lists the keys")
			}
			dir, err := issuer.OpenDirectory(*data, a.Now)
			if err != nil {
				return err
			}
			if err := dir.Withdraw(args[0]); err != nil {
				return err
			}
			return showIssuerKeys(a, dir)
		},
	}
}

func showIssuerKeys(a *cli.App, dir *issuer.Directory) error {
	keys, err := dir.Keys()
	if err != nil {
		return err
	}
	if a.ForPrograms() {
		return a.WriteDocument(struct {
			Keys []issuer.Key `json:"keys"`
		}{keys})
	}
	t := display.NewTable(display.Column{Name: "key"}, display.Column{Name: "algorithm"}, display.Column{Name: "made"}, display.Column{Name: ""})
	for _, k := range keys {
		state := "signs"
		switch {
		case !k.From.IsZero():
			state = "signs from " + display.Instant(k.From, a.Now())
		case !k.Signs:
			state = "verifies until " + display.Instant(k.Until, a.Now())
		}
		t.Add(k.ID, string(k.Algorithm), display.Instant(k.Made, a.Now()), state)
	}
	return a.WriteTable(t, "")
}
