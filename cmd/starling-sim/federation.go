package main

import (
	"errors"

	"github.com/spf13/cobra"

	"starling/cmd/starling-sim/internal/bench"
)

func federationCommand() *cobra.Command {
	var o bench.FederationOptions
	cmd := &cobra.Command{
		Use:   "federation STARLING",
		Short: "measure what a job costs a whole federation in processor time and bytes written",
		Long: `Start a federation on this machine, each node a process with an executor that completes jobs
at once. Submit jobs at a steady rate, at all nodes in turn, and divide what the nodes have
used by the number of jobs. That includes what they use when idle, which is also shown.
Bytes are those written to files and connections. The disk gets fewer, since the kernel merges
writes to the same page.

Nodes write in batches, so a job costs less at a higher rate. Check the rate that was reached.`,
		Example: "  starling-sim federation bin/starling --nodes 15 --rate 50",
		Args:    cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, programs []string) error {
			if o.Nodes < 2 || o.Rate < 1 || o.Jobs < 1 {
				return errors.New("--nodes must be 2 or more, and --rate and --jobs 1 or more")
			}
			o.Program = programs[0]
			return bench.Federation(cmd.Context(), o, cmd.OutOrStdout())
		},
	}
	f := cmd.Flags()
	f.IntVar(&o.Nodes, "nodes", 15, "nodes in the federation")
	f.IntVar(&o.Rate, "rate", 50, "jobs a second, at all nodes together")
	f.IntVar(&o.Jobs, "jobs", 3000, "jobs in all")
	f.StringVar(&o.Network, "network", "lan", "the nodes' federation.network: lan or wan")
	f.StringVar(&o.Dir, "dir", "", "where data directories are made (default: the system's place for temporary files)")
	return cmd
}
