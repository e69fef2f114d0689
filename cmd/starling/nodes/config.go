package nodes

import (
	"errors"
	"log/slog"
	"strings"

	"github.com/spf13/cobra"

	"starling/cmd/starling/daemon"
	"starling/cmd/starling/internal/cli"
	"starling/node/config"
)

func NewConfig(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "config",
		Short: "Print all configuration keys, or check a configuration file",
		Long: `Print a configuration file that contains every key with its default, its
description, its limits and its environment variable.`,
		Args: cobra.NoArgs,
		RunE: func(*cobra.Command, []string) error {
			if a.ForPrograms() {
				return a.WriteDocument(config.Keys())
			}
			_, err := a.Out.Write([]byte(config.Reference()))
			return err
		},
	}
	cmd.AddCommand(newConfigCheck(a))
	return cmd
}

// checked is what `starling config check` says to programs.
type checked struct {
	Valid    bool     `json:"valid"`
	Node     string   `json:"node,omitempty"`
	URL      string   `json:"url,omitempty"`
	Data     string   `json:"data,omitempty"`
	Problems []string `json:"problems,omitempty"`
	Warnings []string `json:"warnings,omitempty"`
}

func newConfigCheck(a *cli.App) *cobra.Command {
	from := settings{keys: map[string]string{"dev": "dev"}, strict: true}
	executor := false
	cmd := &cobra.Command{
		Use:   "check [-f FILE]",
		Short: "Check whether a node would start with a configuration",
		Long: `Check whether a node would start with a configuration file and the environment
variables. The exit status is 1 if the node wouldn't start. Run this command from the
account that runs the node: the check also reads the files that the configuration names.
If the node would start but a feature wouldn't work, the check prints a warning.

With --executor, the file is checked as the configuration of starling executor.`,
		Example: `  sudo -u starling starling config check -f /etc/starling/site.yaml`,
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			from.serve = !executor
			c, err := loadConfig(a, cmd.Flags(), from)
			if err == nil && !executor {
				err = daemon.Check(daemon.Options{Config: c, Log: slog.New(slog.DiscardHandler), Now: a.Now})
			}
			var warnings []string
			if err == nil && !executor {
				warnings = c.Warnings()
			}
			if a.ForPrograms() {
				answer := checked{Valid: err == nil, Warnings: warnings}
				if !executor {
					answer.Node, answer.URL, answer.Data = c.Name, c.URL, c.Data
				}
				if err != nil {
					answer.Problems = strings.Split(err.Error(), "\n")
				}
				return errors.Join(a.WriteDocument(answer), err)
			}
			if err != nil {
				return err
			}
			if executor {
				cli.Say(a.Out, "the configuration is valid for an executor; its flags say which node it works for (--node), and where its data are (--data)")
				return nil
			}
			for _, warning := range warnings {
				cli.Say(a.Err, "warning: %s", warning)
			}
			cli.Say(a.Out, "the configuration is valid: node %s at %s, data in %s", c.Name, c.URL, c.Data)
			return nil
		},
	}
	cmd.Flags().StringVarP(&from.file, "file", "f", "", "the configuration file (STARLING_CONFIG)")
	cmd.Flags().Bool("dev", false, "check the configuration for a node that runs with --dev")
	cmd.Flags().BoolVar(&executor, "executor", false, "check the file as an executor's configuration")
	_ = cmd.MarkFlagFilename("file", "yaml", "yml")
	return cmd
}
