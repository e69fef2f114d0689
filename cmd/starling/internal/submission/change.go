package submission

import (
	"cmp"
	"strings"

	"github.com/spf13/cobra"

	"starling/api/wire"
	"starling/cmd/starling/internal/cli"
	"starling/federation/identity"
)

// ChangeFlags declares those flags of a request that can be changed afterwards.
func (q *Request) ChangeFlags(cmd *cobra.Command) {
	all := new(cobra.Command)
	q.Flags(all)
	for _, name := range []string{"cores", "memory", "storage", "for", "site", "max-cost"} {
		f := all.Flags().Lookup(name)
		f.Usage, _, _ = strings.Cut(f.Usage, " (default") // the job keeps its own value
		cmd.Flags().AddFlag(f)
	}
}

// Change reads those flags.
func (q *Request) Change(a *cli.App, cmd *cobra.Command) (wire.Change, error) {
	q.warnOfTimeout(a)
	c, err := q.Wish.Change(func(note string) { cli.Say(a.Err, "%s", note) })
	if err != nil {
		return c, cli.Usage("%v", err)
	}
	c.MaxCost = q.Wish.MaxCost
	err = cmp.Or(q.checkMaxCost(cmd, "to keep the job's limit"), cli.CheckSites(cmd, q.sites))
	for _, site := range q.sites {
		c.Sites = append(c.Sites, identity.NodeName(site))
	}
	return c, err
}
