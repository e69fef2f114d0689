package nodes

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"starling/api/client"
	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/display"
	"starling/node/cluster"
)

func newNodeKeys(a *cli.App) *cobra.Command {
	return &cobra.Command{
		Use:   "keys",
		Short: "Show which gossip keys each node has",
		Long: `Show which gossip keys each node has. The table shows a digest of each key. A node
reads its key file again when the file changes. To replace the key without losing a
node, do each step at all nodes before the next step:

  1. starling keygen gossip --out new.keys
     Add the new key at the end of every node's key file.
  2. When all nodes have the new key, move it to the front of the file.
     A node encrypts with the first key in its file.
  3. When all nodes use the new key, remove the old key.

The lines below the table say how many nodes have each key, and how many nodes use that
key.`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			c, err := a.Connect()
			if err != nil {
				return err
			}
			list, err := c.Nodes(cmd.Context())
			if err != nil {
				return err
			}
			if a.ForPrograms() {
				return a.WriteDocument(list)
			}
			t := display.NewTable(display.Column{Name: "node"}, display.Column{Name: "state"}, display.Column{Name: "encrypts with"}, display.Column{Name: "reads also", Flexible: true})
			for _, n := range list.Nodes {
				if n.Broker != nil { // it takes no part in gossip
					continue
				}
				if n.Member == nil {
					t.Add(n.Name, "alive", "", "")
					continue
				}
				uses, also := "", ""
				if keys := n.Member.GossipKeys; len(keys) > 0 {
					uses, also = keys[0], strings.Join(keys[1:], ", ")
				}
				t.Add(n.Name, n.Member.State, uses, also)
			}
			if err := a.WriteTable(t, "no node is known"); err != nil {
				return err
			}
			for _, line := range keyCounts(list.Nodes) {
				cli.Say(a.Out, "%s", line)
			}
			return nil
		},
	}
}

// keyCounts says of each key how many nodes have and use it. Those who are away will
// have what is in their files when they are back.
func keyCounts(nodes []client.Node) (lines []string) {
	var keys []string
	has, uses, all := map[string]int{}, map[string]int{}, 0
	for _, n := range nodes {
		if n.Member == nil || n.Member.State != cluster.Alive {
			continue
		}
		all++
		for i, key := range n.Member.GossipKeys {
			if !slices.Contains(keys, key) {
				keys = append(keys, key)
			}
			has[key]++
			if i == 0 {
				uses[key]++
			}
		}
	}
	for _, key := range keys {
		lines = append(lines, fmt.Sprintf("%s: %d of %d living nodes have it, %d encrypt with it", display.Clean(key), has[key], all, uses[key]))
	}
	return lines
}
