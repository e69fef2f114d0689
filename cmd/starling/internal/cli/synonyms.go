package cli

import (
	"cmp"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// FlagAliases lets a command accept other names for its flags. Help doesn't show them.
func FlagAliases(cmd *cobra.Command, flagByAlias map[string]string) {
	cmd.Flags().SetNormalizeFunc(func(_ *pflag.FlagSet, name string) pflag.NormalizedName {
		return pflag.NormalizedName(cmp.Or(flagByAlias[name], name))
	})
}

// Phase returns the API's name for a phase that a user has typed.
func Phase(typed string) string {
	switch phase := strings.ToUpper(strings.TrimSpace(typed)); phase {
	case "DONE":
		return "COMPLETED"
	case "QUEUED":
		return "WAITING"
	case "CANCELED":
		return "CANCELLED"
	default:
		return phase
	}
}
