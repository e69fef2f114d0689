package main

import (
	"errors"

	"github.com/spf13/cobra"

	"starling/cmd/starling-sim/internal/bench"
)

func growthCommand() *cobra.Command {
	o := bench.Options{Clients: 16}
	var sessions int
	cmd := &cobra.Command{
		Use:   "growth STARLING",
		Short: "measure how a node grows with its sessions, and what closing their period frees",
		Long: `Have a new node run sessions, and measure at 1,000 of them, 10,000 and so on how long
requests take and how much memory the node needs. The exponent is fitted: 0 is for what stays
the same, and 1 for what grows as the sessions do.

Then close the period, have sessions and audit records expire, and show disk, memory, the time of
a start and that for a new node to join, before and after.`,
		Example: "  starling-sim growth bin/starling --sessions 100000",
		Args:    cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, programs []string) error {
			if sessions < 10_000 {
				return errors.New("--sessions must be 10000 or more, for at least two sizes")
			}
			o.Programs, o.Progress = programs, cmd.ErrOrStderr()
			growth, err := bench.Grow(cmd.Context(), o, sessions)
			if err != nil {
				return err
			}
			return growth.Write(cmd.OutOrStdout())
		},
	}
	f := cmd.Flags()
	f.IntVar(&sessions, "sessions", 100_000, "how many sessions the node has at the end")
	f.StringVar(&o.Dir, "dir", "", "where its data directory is made (default: the system's place for temporary files)")
	return cmd
}
