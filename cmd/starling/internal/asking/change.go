package asking

import (
	"strings"

	"github.com/spf13/cobra"

	"starling/api/submit"
	"starling/api/wire"
	"starling/cmd/starling/internal/cli"
)

// ChangeFlags declares those flags of a request that can be changed afterwards.
func (q *Request) ChangeFlags(cmd *cobra.Command) {
	all := new(cobra.Command)
	q.Flags(all)
	for _, name := range []string{"cores", "memory", "storage", "for", "site"} {
		cmd.Flags().AddFlag(all.Flags().Lookup(name))
	}
}

// Change reads those flags.
func (q *Request) Change(a *cli.App) (wire.Change, error) {
	c, err := q.Wish.Change(func(note string) { cli.Say(a.Err, "%s", note) })
	if err != nil {
		return c, cli.Usage("%v", err)
	}
	if len(q.sites) > 0 {
		if c.Sites, err = submit.ParseSites(strings.Join(q.sites, ",")); err != nil {
			return c, cli.Usage("--site: %v", err)
		}
	}
	return c, nil
}
