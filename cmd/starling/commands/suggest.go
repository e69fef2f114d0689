package commands

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/guess"
)

// meantInstead returns the line in our spelling, for one that couldn't be parsed and whose meaning is certain.
func meantInstead(a *cli.App, cmd *cobra.Command, newRoot func() *cobra.Command, err error) (guess.Line, bool) {
	if err == nil || a.HasBegun() {
		return guess.Line{}, false
	}
	var typed string
	_, other := fmt.Sscanf(err.Error(), "unknown command %q", &typed)
	if other == nil && !cmd.HasParent() {
		return guess.Command(newRoot(), a.Args, typed)
	}
	line, fits := guess.Flags(newRoot(), a.Args)
	return line, fits && line.IsCertain && !slices.Equal(line.Args(), a.Args)
}

// withCorrection adds the corrected line to the error about an unknown command or flag, or a missing reason.
func withCorrection(cmd *cobra.Command, args []string, err error) error {
	var typed string
	_, other := fmt.Sscanf(err.Error(), "unknown command %q", &typed)
	if other == nil && cmd.HasParent() && !cmd.HasSubCommands() {
		return strayArgument(cmd, args, typed)
	}
	if other == nil && !cmd.HasParent() {
		if note := guess.Elsewhere(typed); note != "" {
			return fmt.Errorf("unknown command %q: %s", typed, note)
		}
		if lines := guess.Commands(cmd, args, typed); len(lines) > 0 {
			return fmt.Errorf("unknown command %q; did you mean:\n  %s", typed, strings.Join(lines, "\n  "))
		}
		return fmt.Errorf("unknown command %q; `starling commands` lists all", typed)
	}
	unknown, isUnknown := errors.AsType[*pflag.NotExistError](err)
	if isUnknown && cmd.HasParent() {
		if line, fits := guess.Flags(cmd.Root(), args); fits {
			return errors.New(line.After(err.Error()))
		}
		advice := guess.Instead(cmd.Name(), unknown.GetSpecifiedName())
		if advice != "" {
			return fmt.Errorf("unknown flag --%s: %s", unknown.GetSpecifiedName(), advice)
		}
	}
	if err.Error() == `required flag(s) "reason" not set` {
		line, _ := guess.Flags(cmd.Root(), args)
		return errors.New(strings.TrimSuffix(line.After("--reason TEXT is required, for the record:"), ":"))
	}
	return err
}

// strayArgument is the error of a command that takes no arguments. Cobra would speak of an unknown command.
func strayArgument(cmd *cobra.Command, args []string, typed string) error {
	message := fmt.Sprintf("%s takes no argument, but got %q", cmd.CommandPath(), typed)
	if line, fits := guess.Flags(cmd.Root(), args); fits {
		return errors.New(line.After(message))
	}
	if cmd.Name() == "drain" || cmd.Name() == "resume" { // a line without the site's name might stop the wrong site
		message += "; it acts on the node that you are connected to (--node URL)"
	}
	return errors.New(message)
}
