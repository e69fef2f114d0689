package cli

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"starling/federation/identity"
)

// exampleUUID shows what is wanted.
const exampleUUID = "01a204df-c7e0-8000-8001-6e4425ba0cc2"

// One wants exactly one thing, by its id or its name; what says of which kind.
func One(what string) cobra.PositionalArgs {
	return func(_ *cobra.Command, args []string) error {
		switch {
		case len(args) == 0 || strings.TrimSpace(args[0]) == "":
			return Usage("the id of %s is missing", what)
		case len(args) > 1:
			return Usage("this command takes the id of one %s, not %d", strings.TrimPrefix(strings.TrimPrefix(what, "an "), "a "), len(args))
		}
		return nil
	}
}

// OneOrNone wants one thing at most.
func OneOrNone(what string) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		if len(args) == 0 {
			return nil
		}
		return One(what)(cmd, args)
	}
}

// Some wants at least one thing.
func Some(what string) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		for _, arg := range args {
			if err := One(what)(cmd, []string{arg}); err != nil {
				return err
			}
		}
		return One(what)(cmd, args[:min(1, len(args))])
	}
}

// Whole wants whole UUIDs, where there is no node to ask what a shorter id means.
func Whole(what string, number cobra.PositionalArgs) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		if err := number(cmd, args); err != nil {
			return err
		}
		return AreUUIDs(what, args)
	}
}

// AreUUIDs finds a mistyped UUID before a node is asked for it.
func AreUUIDs(what string, args []string) error {
	for _, arg := range args {
		if _, err := identity.ParseUUID(arg); err != nil {
			return Usage("%q is not the UUID of %s; a UUID looks like %s", arg, what, exampleUUID)
		}
	}
	return nil
}

// CheckSites trims the names that --site was given, and refuses empty ones.
func CheckSites(cmd *cobra.Command, sites []string) error {
	for i, site := range sites {
		sites[i] = strings.TrimSpace(site)
	}
	if cmd.Flags().Changed("site") && (len(sites) == 0 || slices.Contains(sites, "")) {
		return Usage("--site: a name is empty; `starling nodes` lists the sites")
	}
	return nil
}
