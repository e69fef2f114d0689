package credentials

import (
	"time"

	"github.com/spf13/cobra"

	"starling/api/auth"
	"starling/cmd/starling/internal/cli"
	"starling/federation/identity"
)

func newKeygenExecutor(a *cli.App) *cobra.Command {
	var out string
	cmd := &cobra.Command{
		Use:   "executor NAME",
		Short: "Make a key that an executor uses in place of a token",
		Long: `Make the key of an executor. Give the key file to starling executor in place of a token
(--token-file), and add the printed line to auth.executors in the node's configuration.
The key lets an executor run jobs for that node, and nothing else. The key doesn't
expire. To withdraw the key, remove that line from auth.executors.`,
		Example: `  starling keygen executor lab-7
  starling executor --node https://broker.example.org --token-file lab-7.key \
      --backend process`,
		Args: cobra.MaximumNArgs(1),
		RunE: func(_ *cobra.Command, args []string) error {
			if len(args) == 0 {
				return cli.Usage("the name of the executor is missing")
			}
			name := args[0]
			if err := identity.NodeName(name).Validate(); err != nil {
				return cli.Usage("%v", err)
			}
			key, err := auth.NewExecutorKey()
			if err != nil {
				return err
			}
			text, err := key.PEM()
			if err != nil {
				return err
			}
			if err := writeKeys(a, out, time.Time{}, keyFile{Path: name + ".key", content: text, Secret: true, Holds: "the key of " + name + ", for --token-file"}); err != nil {
				return err
			}
			cli.Say(a.Err, "to admit the executor, add this to auth.executors in the node's configuration:\n  %s: %s", name, key.Public())
			return nil
		},
	}
	cmd.Flags().StringVar(&out, "out", ".", "output directory; it is created if necessary")
	_ = cmd.MarkFlagDirname("out")
	return cmd
}
