package cli

import (
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// A flag that narrows a command is empty if a script's variable is unset. The command would then act on everything.

// RefuseEmpty refuses an empty value of any of some flags.
func RefuseEmpty(cmd *cobra.Command, names ...string) error {
	for _, name := range names {
		if givenEmpty(cmd, name) {
			return Usage("--%s is empty; is a variable unset?", name)
		}
	}
	return nil
}

// WarnIfEmpty is for an order that can be undone or stays narrow, where scripts may rely on the empty value. It says what the order does then.
func (a *App) WarnIfEmpty(cmd *cobra.Command, name, effect string) {
	if givenEmpty(cmd, name) {
		Say(a.Err, "warning: --%s is empty, so %s; is a variable unset?", name, effect)
	}
}

func givenEmpty(cmd *cobra.Command, name string) bool {
	flag := cmd.Flags().Lookup(name)
	value := flag.Value.String()
	if list, is := flag.Value.(pflag.SliceValue); is {
		value = strings.Join(list.GetSlice(), "")
	}
	return flag.Changed && strings.TrimSpace(value) == ""
}
