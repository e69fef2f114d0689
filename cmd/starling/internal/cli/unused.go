package cli

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"
)

// All commands take the global flags, and scripts may pass them to all, so one that has no effect gets a warning.
const (
	// withProposal are the commands for which --proposal means something: who pays, whose home, or which jobs and accounts.
	withProposal = "run rerun exec cwl-runner sbatch offers change share policy whoami token data ls cp mv rm " +
		"jobs cancel history statement report budgets charges accounts limit"
	// withoutNode work on this machine's files.
	withoutNode = "backup restore debug config keygen"
	// withoutDocument print what a job has written, or nothing.
	withoutDocument = "logs exec shell cp mv rm"
	// withoutDeadline last as long as a job.
	withoutDeadline = "wait watch"
)

func (a *App) warnOfUnusedFlags(cmd *cobra.Command) {
	top := cmd
	for top.HasParent() && top.Parent().HasParent() {
		top = top.Parent()
	}
	isIn := func(list string) bool { return slices.Contains(strings.Fields(list), top.Name()) }
	warn := func(flag, advice string) {
		if typed := cmd.InheritedFlags().Lookup(flag); typed != nil && typed.Changed {
			Say(a.Err, "warning: --%s has no effect on `starling %s`%s", flag, top.Name(), advice)
		}
	}
	switch {
	case a.Proposal == "", isIn(withProposal), strings.HasPrefix(top.Name(), "__"):
	case top.Name() == "accept":
		warn("proposal", "; an offer is paid by the proposal that `starling offers` was given")
	default:
		warn("proposal", "")
		a.ignoresProposal = true // or a node would refuse one that the user can't charge
	}
	if isIn(withoutNode) {
		warn("node", ", which works on this machine's files")
	}
	if a.ErrWidth == 0 { // programs, such as the Python package, give the other flags to every command
		return
	}
	if isIn(withoutDocument) && a.ForPrograms() {
		warn("format", "")
	}
	if isIn(withoutDeadline) && a.Timeout != defaultTimeout {
		Say(a.Err, "warning: --timeout is for each answer of the node; to stop waiting, use `timeout %.0f starling %s`", a.Timeout.Seconds(), top.Name())
	}
}
