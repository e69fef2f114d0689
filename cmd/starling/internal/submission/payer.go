package submission

import (
	"context"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"starling/api/ivoa"
	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/display"
	"starling/cmd/starling/internal/request/sbatch"
)

// The payer is the first of: --proposal on the command line, in #STARLING, in #SBATCH; --account on sbatch's command
// line; STARLING_PROPOSAL; --account in #SBATCH. Slurm, too, lets the environment win over a script.

// takeTypedProposal lets --proposal among the options of sbatch be the global flag.
func takeTypedProposal(a *cli.App, cmd *cobra.Command, options []sbatch.Directive) {
	for _, d := range options {
		if d.Name == "proposal" {
			a.ChargeTo(d.Value)
			cmd.Flag("proposal").Changed = true
		}
	}
}

// chooseSlurmPayer applies the directives that name a payer. It reports whether the account pays.
func (q *Request) chooseSlurmPayer(ctx context.Context, a *cli.App, job sbatch.Result) (bool, error) {
	if a.Proposal == "" && job.Proposal.Value != "" {
		a.ChargeTo(job.Proposal.Value)
	}
	account, named := job.Account.Value, a.Proposal
	if named == "" && job.Account.Line > 0 {
		named = a.Getenv("STARLING_PROPOSAL")
	}
	if account == "" || named != "" || q.Offline || q.ForOther || q.Print && q.site == nil {
		return account != "" && strings.EqualFold(named, account), nil
	}
	c, err := a.Connect()
	if err != nil {
		return false, err
	}
	who, err := c.Whoami(ctx)
	if err != nil {
		return false, err
	}
	alike := slices.DeleteFunc(who.Proposals, func(p string) bool { return !strings.EqualFold(p, account) }) // Slurm's accounts are in lower case
	switch {
	case slices.Contains(alike, account):
		a.ChargeTo(account)
	case len(alike) == 1:
		a.ChargeTo(alike[0])
	}
	return a.Proposal != "", nil
}

// takeTypedAccount applies the --account of sbatch's command line before a script is fetched from a proposal's home.
func (q *Request) takeTypedAccount(ctx context.Context, a *cli.App) error {
	if q.site == nil || q.site.at.Store != ivoa.StoreProposal {
		return nil
	}
	var typed sbatch.Result
	for _, d := range q.sbatch {
		if d.Name == "account" {
			typed.Account = d
		}
	}
	_, err := q.chooseSlurmPayer(ctx, a, typed)
	return err
}

// printPayer tells a member of a proposal who pays, if she is at a terminal and hasn't typed it.
func printPayer(ctx context.Context, a *cli.App, cmd *cobra.Command) {
	if flag := cmd.Flag("proposal"); a.ErrWidth == 0 || flag == nil || flag.Changed {
		return
	}
	c, err := a.Connect()
	if err != nil {
		return
	}
	who, err := c.Whoami(ctx)
	switch {
	case err != nil: // the job matters more
	case who.Proposal != "":
		cli.Say(a.Err, "proposal %s pays", who.Proposal)
	case len(who.Proposals) == 1:
		cli.Say(a.Err, "your personal account pays; to charge your proposal, add --proposal %s", who.Proposals[0])
	case len(who.Proposals) > 1:
		cli.Say(a.Err, "your personal account pays; to charge a proposal, add --proposal and one of %s", display.Some(who.Proposals, 4))
	}
}
