package commands

import (
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"starling/cmd/starling/internal/guess"
)

// withCorrection adds the corrected line to the error about an unknown command or flag.
func withCorrection(cmd *cobra.Command, args []string, err error) error {
	var typed string
	if _, other := fmt.Sscanf(err.Error(), "unknown command %q", &typed); other == nil && !cmd.HasParent() {
		if lines := guess.Commands(cmd, args, typed); len(lines) > 0 {
			return fmt.Errorf("unknown command %q; did you mean:\n  %s", typed, strings.Join(lines, "\n  "))
		}
		return fmt.Errorf("unknown command %q; `starling commands` lists all", typed)
	}
	if _, is := errors.AsType[*pflag.NotExistError](err); is && cmd.HasParent() {
		if line, fits := guess.Flags(cmd.Root(), args); fits {
			return errors.New(line.After(err.Error()))
		}
	}
	return err
}
