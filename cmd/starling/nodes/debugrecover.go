package nodes

import (
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"

	"github.com/spf13/cobra"
	berrors "go.etcd.io/bbolt/errors"

	"starling/cmd/starling/daemon"
	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/display"
	"starling/consensus"
)

// recoverHelp is also what docs/operate/backup.md's "When a majority is lost" goes through.
const recoverHelp = `Get a federation working again after more than half of its voters are permanently lost.
Voters are the nodes that vote on the entries of the federation's shared log.

Without flags, starling debug recover shows how much of the federation's log this node
has, and changes nothing. Stop all remaining nodes, and run starling debug recover
without flags at each node. Each node shows two numbers for the
end of its log: a term and an entry. Choose the node with the highest term. If the
terms are equal, choose the node with the highest entry. That node has the most complete log. Recover that node with --yes, and let the other
nodes rejoin.

With --yes, this node becomes the only voter of its federation, and keeps all its data.
Start the node afterwards. An absent site remains a member: the funds that it holds stay reserved, and it still counts in the federation's decisions. If the site will not rejoin, remove it with starling nodes remove. In a federation of two nodes, this recovery
is needed whenever the other node has lost its log.

With --rejoin --yes, the node's part of the log is moved aside, and nothing is deleted.
When the node is started, the node rejoins the federation and sends the records that it has not yet added to the log (its outbox). Lost nodes that come
back are refused until they rejoin in the same way.`

func newDebugRecover(a *cli.App, data *string) *cobra.Command {
	var yes, rejoin bool
	cmd := &cobra.Command{
		Use:   "recover",
		Short: "Continue after the majority of a federation is lost",
		Long:  recoverHelp,
		Args:  cobra.NoArgs,
		RunE: func(*cobra.Command, []string) error {
			switch {
			case !yes && rejoin:
				return cli.Usage("--rejoin moves the node's part of the log aside; add --yes to do it")
			case !yes:
				return showRemnant(a, *data)
			case rejoin:
				return rejoinLog(a, *data)
			}
			return recoverLog(a, *data)
		},
	}
	cmd.Flags().BoolVar(&yes, "yes", false, "carry out the recovery: make this node the only voter")
	cmd.Flags().BoolVar(&rejoin, "rejoin", false, "with --yes: move this node's part of the log aside so that the node can rejoin, instead of making this node the only voter")
	return cmd
}

// showRemnant shows what the directory has.
func showRemnant(a *cli.App, data string) error {
	found, err := consensus.Survey(recordDir(data), daemon.SessionsPath(data))
	if err != nil {
		return explainRecovery(data, err)
	}
	if a.ForPrograms() {
		return a.WriteDocument(found)
	}
	const indent = 12
	write := func(name, format string, values ...any) {
		cli.Label(a.Out, a.OutWidth, indent, name, fmt.Sprintf(format, values...))
	}
	write("server", "%s", found.Server)
	write("federation", "%s", found.Federation)
	if found.Recoveries > 0 {
		write("recovered", "%s", display.Many(int(found.Recoveries), "time"))
	}
	write("log ends", "in term %d at entry %d", found.LastTerm, found.LastIndex)
	write("applied", "up to entry %d", found.Applied)
	write("outbox", "%s waiting", display.Many(found.Outbox, "record"))
	for i, s := range found.Servers {
		kind := "replica"
		if s.Voter {
			kind = "voter"
		}
		write(map[bool]string{true: "members"}[i == 0], "%s (%s)", s.Node, kind)
	}
	return nil
}

// recoverLog makes the node the only voter.
func recoverLog(a *cli.App, data string) error {
	if err := consensus.Recover(recordDir(data), rand.Reader, slog.New(slog.DiscardHandler)); err != nil {
		return explainRecovery(data, err)
	}
	cli.Say(a.Out, "this node is now the only voter of its federation")
	fmt.Fprintln(a.Err, "start it, then let the other nodes rejoin: starling debug recover --rejoin --yes")
	fmt.Fprintln(a.Err, "remove each node that is lost for good: starling nodes remove NAME")
	return nil
}

// rejoinLog has the node join anew.
func rejoinLog(a *cli.App, data string) error {
	moved, err := daemon.Rejoin(data)
	for _, path := range moved {
		cli.Say(a.Out, "moved aside: %s", path)
	}
	if err != nil {
		return explainRecovery(data, err)
	}
	fmt.Fprintln(a.Err, "start the node with --join and the gossip address of a node of the federation")
	cli.Say(a.Err, "if the federation was recovered or restored, the files that were moved aside may have charges and orders that it has lost")
	return nil
}

// explainRecovery says what to do about a node that runs.
func explainRecovery(data string, err error) error {
	if errors.Is(err, berrors.ErrTimeout) {
		return fmt.Errorf("a running node uses the files in %s; stop it first", data)
	}
	return err
}
