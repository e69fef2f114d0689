package cli

import (
	"cmp"

	"starling/accounting"
	"starling/api/client"
)

// ChargeTo has a proposal pay from now on, as a job script may ask.
func (a *App) ChargeTo(proposal string) {
	a.Proposal = proposal
	if a.client != nil {
		a.client.Proposal = proposal
	}
}

// OwnerOr returns the value of --owner, or else the owner that --proposal names, if any.
func (a *App) OwnerOr(owner string) string {
	if a.Proposal == "" {
		return owner
	}
	proposal := accounting.Proposal(accounting.OwnerID(a.Proposal)).String()
	if owner != "" && owner != proposal {
		Say(a.Err, "warning: --proposal has no effect beside --owner")
	}
	return cmp.Or(owner, proposal)
}

// ConnectWithoutPayer is for commands that charge nobody. A node refuses a proposal that the caller can't charge, as
// an accountant or a manager may be unable to.
func (a *App) ConnectWithoutPayer() (*client.Client, error) {
	c, err := a.Connect()
	if err == nil {
		c.Proposal = ""
	}
	return c, err
}
