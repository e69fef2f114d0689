package commands

import "github.com/spf13/pflag"

// flagUsages lists flags, wrapped at a width unless that is 0. pflag itself writes [=true|false] after each switch, which
// nobody types, and which takes a sixth of a terminal.
func flagUsages(flags *pflag.FlagSet, width int) string {
	plain := pflag.FlagSet{SortFlags: flags.SortFlags}
	flags.VisitAll(func(f *pflag.Flag) {
		shown := *f
		if f.Value.Type() == "bool" {
			shown.Value = struct{ pflag.Value }{f.Value} // without IsBoolFlag
		}
		plain.AddFlag(&shown)
	})
	return plain.FlagUsagesWrapped(width)
}
