package commands

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"starling/api/client"
	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/display"
)

// What the program's exit status means.
const (
	ExitFailure     = 1   // the answer was NO, or something failed
	ExitUsage       = 2   // the command line was wrong
	ExitInterrupted = 130 // Ctrl-C, as shells have it
)

// Execute runs one command line of a program that has the commands of newRoot, and returns its exit status.
func Execute(ctx context.Context, a *cli.App, newRoot func() *cobra.Command, args []string) int {
	defer a.Close()
	cmd, err := execute(ctx, a, newRoot(), args)
	if line, isCertain := meantInstead(a, cmd, newRoot, err); isCertain {
		if a.ErrWidth > 0 && line.CanBeShown() {
			cli.Say(a.Err, "%s", line.After("taken as:"))
		}
		cmd, err = execute(ctx, a, newRoot(), line.Args())
	}
	var ended cli.Ended
	if errors.As(err, &ended) {
		if err != ended { // there is more to say
			tell(a, err)
		}
		return int(ended)
	}
	status := statusOf(ctx, a, cmd, err)
	if own, err := strconv.Atoi(cmd.Annotations[cli.FailureStatus]); err == nil && (status == ExitFailure || status == ExitUsage) {
		return own
	}
	return status
}

func execute(ctx context.Context, a *cli.App, root *cobra.Command, args []string) (*cobra.Command, error) {
	a.Args = args
	root.SetArgs(args)
	root.SetIn(a.In)
	root.SetOut(a.Out)
	root.SetErr(a.Err)
	return root.ExecuteContextC(ctx)
}

// withoutPlace leaves out where a document is wrong, unless the user has written that document.
func withoutPlace(cmd *cobra.Command, err error) error {
	p, is := errors.AsType[*client.Problem](err)
	if !is || p.Place() == "" || cmd.Flags().Changed("file") {
		return err
	}
	return errors.New(strings.Replace(err.Error(), p.Place(), "", 1))
}

// statusOf says what went wrong, unless that has been said, and returns the exit status.
func statusOf(ctx context.Context, a *cli.App, cmd *cobra.Command, err error) int {
	switch {
	case err == nil:
		return 0
	case errors.Is(err, context.Canceled) && ctx.Err() != nil:
		return ExitInterrupted
	case errors.Is(err, cli.ErrSaid):
		if unsaved := a.SaveRemedies(err); unsaved != nil {
			tell(a, unsaved)
		}
		return ExitFailure
	}
	said := withCorrection(cmd, a.Args, withoutPlace(cmd, counted(cmd, err)))
	tell(a, errors.Join(said, a.SaveRemedies(err)))
	if trace, is := client.ForOperator(err); is {
		fmt.Fprintf(a.Err, "  trace %s: give this to the operator if you need help\n", display.Clean(trace))
	}
	if !a.Misused(err) {
		return ExitFailure
	}
	if !slices.ContainsFunc(strings.Split(said.Error(), "\n"), display.IsCommandLine) {
		fmt.Fprintf(a.Err, "`%s --help` shows how to use it\n", cmd.CommandPath())
	}
	return ExitUsage
}

// counted says which arguments a command takes, where Cobra has only counted them.
func counted(cmd *cobra.Command, err error) error {
	if !strings.Contains(err.Error(), " arg(s), ") {
		return err
	}
	what := "too many arguments"
	if _, wanted, _ := strings.Cut(cmd.Use, " "); strings.HasSuffix(err.Error(), "received 0") {
		what = strings.TrimRight(wanted, ".") + " is missing"
	}
	return fmt.Errorf("%s: %s", what, strings.TrimSuffix(cmd.UseLine(), " [flags]"))
}

func tell(a *cli.App, err error) {
	fmt.Fprintln(a.Err, a.Paint(display.ColourError, "starling:"), indented(err.Error(), a.ErrWidth))
}

// indented sets the lines of an error beneath each other, fit for a terminal so wide: it
// may quote anybody. Cobra's have empty ones and tabs.
func indented(text string, width int) string {
	var lines []string
	for line := range strings.SplitSeq(text, "\n") {
		if strings.TrimSpace(line) != "" {
			lines = append(lines, display.FoldText(display.Clean(strings.ReplaceAll(line, "\t", "  ")), max(0, width-len("starling: ")))...)
		}
	}
	return strings.Join(lines, "\n  ")
}
