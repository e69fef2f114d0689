package nodes

import (
	"errors"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"starling/api/client"
	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/display"
)

func NewNodes(a *cli.App) *cobra.Command {
	var watch, log bool
	cmd := &cobra.Command{
		Use:   "nodes [NODE]",
		Short: "List the sites of the federation, and how full they are",
		Long: `List the sites of the federation, or show one site in detail. Each site has one node.
The output begins with any site that is down, and with how full the named site is (by
default, your own site).

  STATE    alive, dead or left, or:
           closed: the node is alive, but starts no new jobs at present
           sick: all the site's executors fail their jobs
           revoked: the node's certificate was revoked
           impostor: a different node answers at the node's address
           unknown: the node is a member, but has not reported yet
           down: another kind of broker, which is unavailable at present
  CORES USED, GIB USED (memory), GPUS USED
           the amount in use, and the total. In a pipe, the columns are called
           CORES, MEMORY and GPUS, and show the free amount and the total.
  QUEUE    the number of waiting jobs
  RUN      the number of running jobs
  ROLE     joining, gone, or broker for a site that doesn't run Starling. With --log
           or in a pipe, also the node's part in the replicated log: leader, voter or
           replica (has no vote).
  HEARD    the age of this information. Nodes report every 15 seconds.

With --log, the table shows the replicated log. APPLIED is the last entry that the node
has applied. LAG is the number of entries that the node lacks. OUTBOX is the number of
the node's records that are waiting to enter the log.

With --watch, the table is updated as the nodes change. If the output isn't a
terminal, each change is printed as a line, or as a document with --format
json.`,
		Args: cobra.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			view := availabilityView
			if log {
				view = logView
			}
			switch {
			case watch && len(args) > 0:
				return cli.Usage("--watch shows all nodes; leave the name out")
			case watch && a.Output == cli.YAML:
				return cli.Usage("--watch is available as table or json")
			}
			c, err := a.Connect()
			if err != nil {
				return err
			}
			if watch {
				return watchNodes(a, cmd.Context(), c, view)
			}
			list, err := c.Nodes(cmd.Context())
			if err != nil {
				return err
			}
			if len(args) > 0 {
				return showNode(a, list.Nodes, args[0])
			}
			if a.ForPrograms() {
				return a.WriteDocument(list)
			}
			if a.OutWidth > 0 && list.Outage != "" {
				cli.Say(a.Out, "%s", list.Outage)
			}
			if own := slices.IndexFunc(list.Nodes, isOwn); own >= 0 && !log {
				tellLoad(a, list.Nodes[own])
			}
			if err := a.WriteTable(view.table(list.Nodes, a.Now()), ""); err != nil || list.Upgrade == nil {
				return err
			}
			cli.Label(a.Err, a.OutWidth, len("note  "), "note", display.Clean(list.Upgrade.Advice()))
			return nil
		},
	}
	cmd.Flags().BoolVarP(&watch, "watch", "w", false, "keep the table up to date until Ctrl-C")
	cmd.Flags().BoolVar(&log, "log", false, "show each node's copy of the replicated log")
	cmd.AddCommand(newRemoveNode(a), newNodeKeys(a), newFinalise(a), newAssign(a), newRevokeNode(a), newRevokedNodes(a), newReinstateNode(a))
	return cmd
}

// isOwn reports whether an entry describes the node that was asked.
func isOwn(n client.Node) bool { return n.Broker == nil && (n.Member == nil || n.Member.Self) }

// tellLoad says how full a site is, at a terminal.
func tellLoad(a *cli.App, n client.Node) {
	if a.OutWidth > 0 && n.Answer != "" {
		cli.Say(a.Out, "%s\n", n.Answer)
	}
}

// showNode tells all that is known of one node.
func showNode(a *cli.App, nodes []client.Node, name string) error {
	i := slices.IndexFunc(nodes, func(n client.Node) bool { return n.Name == name })
	if i < 0 {
		return fmt.Errorf("there is no node %s in the federation (starling nodes lists them)", display.Clean(name))
	}
	if a.ForPrograms() {
		return a.WriteDocument(nodes[i])
	}
	n := nodes[i]
	tellLoad(a, n)
	if err := a.WriteTable(availabilityView.table(nodes[i:i+1], a.Now()), ""); err != nil {
		return err
	}
	if n.Broker != nil {
		cli.Say(a.Out, "\n%s is a broker of another make, at %s.\n%s asks it for offers; it doesn't publish what it has free.", n.Name, n.URL, n.Broker.Via)
		return nil
	}
	if n.Availability == nil {
		return errors.New("the node has not reported its resources yet")
	}
	tellNode(a, n)
	return nil
}
