package nodes

import (
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"starling/api/wire"
	"starling/cmd/starling/internal/cli"
	"starling/node/config"
)

func NewResize(a *cli.App) *cobra.Command {
	return &cobra.Command{
		Use:   "resize CAPACITY",
		Short: "Change how much of its machine a node uses",
		Long: `Change how much of the machine's resources a node uses for jobs. The node's built-in
executors share these resources. Resources that you don't name stay as they are. Running
jobs continue. Booked jobs that no longer fit are rescheduled.

The change survives restarts, and lasts until you edit the key "capacity" in the
node's configuration.`,
		Example: "  starling resize cores=64,memory=256",
		RunE: func(cmd *cobra.Command, args []string) error {
			order, err := readResize(strings.Join(args, ",")) // spaces will do, too
			if err != nil {
				return err
			}
			c, err := a.Connect()
			if err != nil {
				return err
			}
			now, err := c.Resize(cmd.Context(), order)
			if err != nil {
				return err
			}
			if a.ForPrograms() {
				return a.WriteDocument(now)
			}
			if len(now.Messages) > 0 {
				cli.Say(a.Out, "%s", strings.Join(now.Messages, "\n"))
				return nil
			}
			cli.Say(a.Out, "the node's own executors share %s", capacityText(now.Capacity))
			return nil
		},
	}
}

// readResize reads "cores=64,memory=256".
func readResize(text string) (order wire.Resize, err error) {
	amounts, err := config.CapacityFlags("CAPACITY", text)
	if err != nil {
		return order, cli.Usage("%v", err)
	}
	for _, amount := range amounts {
		name := strings.TrimPrefix(amount.Key, "capacity.")
		n, err := strconv.ParseInt(strings.TrimSpace(amount.Value), 10, 64)
		field := map[string]**int64{"cores": &order.Cores, "memory": &order.Memory, "storage": &order.Storage, "gpus": &order.GPUs}[strings.ToLower(name)]
		if err != nil || n < 0 || field == nil {
			return order, cli.Usage("%s=%s is not a capacity: %v", name, amount.Value, config.ErrCapacity)
		}
		*field = &n
	}
	return order, nil
}
