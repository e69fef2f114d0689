package cli

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"starling/accounting"
)

// withProposal are the commands for which --proposal means something: who pays, whose home, or which jobs and accounts.
const withProposal = "run rerun exec cwl-runner sbatch offers change share policy whoami token data ls cp mv rm " +
	"jobs cancel history statement report budgets charges accounts limit"

// warnOfUnusedProposal tells a user who has typed --proposal that a command ignores it. Scripts may pass it to all commands.
func (a *App) warnOfUnusedProposal(cmd *cobra.Command) {
	for cmd.HasParent() && cmd.Parent().HasParent() {
		cmd = cmd.Parent()
	}
	if a.Proposal == "" || slices.Contains(strings.Fields(withProposal), cmd.Name()) || strings.HasPrefix(cmd.Name(), "__") {
		return
	}
	advice := ""
	if cmd.Name() == "accept" {
		advice = "; an offer is paid by the proposal that `starling offers` was given"
	}
	Say(a.Err, "warning: --proposal has no effect on `starling %s`%s", cmd.Name(), advice)
}

// ChargeTo has a proposal pay from now on, as a job script may ask.
func (a *App) ChargeTo(proposal string) {
	a.Proposal = proposal
	if a.client != nil {
		a.client.Proposal = proposal
	}
}

// OwnerOr returns the value of --owner, or else the owner that --proposal names, if any.
func (a *App) OwnerOr(owner string) string {
	if owner != "" || a.Proposal == "" {
		return owner
	}
	return accounting.Proposal(accounting.OwnerID(a.Proposal)).String()
}
