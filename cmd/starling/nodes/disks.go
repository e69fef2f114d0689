package nodes

import (
	"strings"

	"github.com/spf13/cobra"

	"starling/api/wire"
	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/display"
)

// NewDisks returns the command that says who fills a node's disks.
func NewDisks(a *cli.App) *cobra.Command {
	return &cobra.Command{
		Use:   "disks",
		Short: "Show who uses the disks of a node",
		Long: `Show the free space of a node, and what each user and proposal has there, the largest
first. You must be an operator, an accountant or an auditor. For your own files, use
` + "`starling ls --stores`" + `.

  RESULTS  the results and logs of the user's jobs
  HOME     the files in the user's or the proposal's home
  UPLOADS  the files that were sent with jobs`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			c, err := a.Connect()
			if err != nil {
				return err
			}
			use, err := c.OwnNode().Disks(cmd.Context())
			if err != nil {
				return err
			}
			if a.ForPrograms() {
				return a.WriteDocument(use)
			}
			if a.OutWidth > 0 && len(use.Disks) > 0 {
				cli.Say(a.Out, "Free for results at %s: %s.\n", use.Node, freeSpace(use.Disks))
			}
			return a.WriteTable(ownersTable(use.Owners), "nobody has files at "+use.Node)
		},
	}
}

func freeSpace(disks []wire.Disk) string {
	var parts []string
	for _, d := range disks {
		where := " in " + d.Name
		if d.Name == "uploads" {
			where = " for those that executors send"
		}
		parts = append(parts, display.Size(d.FreeBytes)+where)
	}
	return strings.Join(parts, "; ")
}

func ownersTable(owners []wire.OwnerUse) *display.Table {
	t := display.NewTable(
		display.Column{Name: "owner"},
		display.Column{Name: "name", Flexible: true, Optional: true},
		display.Column{Name: "total", Right: true},
		display.Column{Name: "results", Right: true},
		display.Column{Name: "home", Right: true},
		display.Column{Name: "uploads", Right: true},
	)
	for _, use := range owners {
		t.Add(use.Owner, use.Name, display.Size(use.Total()), display.Size(use.Results), display.Size(use.Home), display.Size(use.Uploads))
		if use.Counting {
			t.Below("the home is still being counted")
		}
	}
	return t
}
