package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"time"

	"github.com/spf13/cobra"

	"starling/cmd/starling-sim/internal/grid"
)

const gridHelp = `Replay the log of a computing grid in virtual time, with a node's own scheduler at every site, and compare ways to
decide where a job runs:

  alone     at the site that the log names
  random    at a random site, drawn in proportion to its size
  offers    Starling without moves: at the best offer of the job's site and the three on its short list
  moves     Starling: as offers, and a waiting job moves to a site that can start it much sooner
  central   from one queue for all cores, with the same scheduler

The log is in the Standard Workload Format. Its jobs must be serial, and name their site in field 16. Cores are
divided among the sites in proportion to their work in the log, with at least one each. --loads sets the number of
cores; arrivals and run times stay as they are. There are no prices and no data.

A site publishes its digest at most once in each --refresh interval. It tries to move jobs within a second of
accepting one or of seeing a new digest with a free core, and otherwise once in each --retry interval. A node looks
every second, and pauses for a few after failed attempts: a --retry that short is closer to it, and slow to replay.

The slowdown is the mean of (wait + run) / max(run, 10 s), at least 1. Utilisation is measured from the first
submission to the last.`

func gridCommand() *cobra.Command {
	var o grid.Options
	var log, output, chart string
	var only []string
	for _, s := range grid.Strategies() {
		only = append(only, string(s))
	}
	cmd := &cobra.Command{
		Use:     "grid --trace FILE.swf[.gz]",
		Short:   "replay the log of many sites: alone, as a federation, and with a central queue",
		Long:    gridHelp,
		Example: "  starling-sim grid --trace LCG.swf.gz --loads 0.9 --refresh 1s --first 48h",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if output != "table" && output != "json" {
				return fmt.Errorf("unknown output %q: json or table", output)
			}
			trace, err := open(cmd.InOrStdin(), log)
			if err != nil {
				return err
			}
			for _, name := range only {
				o.Strategies = append(o.Strategies, grid.Strategy(name))
			}
			o.Progress = cmd.ErrOrStderr()
			report, err := grid.Run(cmd.Context(), trace, o)
			if err != nil {
				return err
			}
			if err := writeGrid(cmd.OutOrStdout(), report, output); err != nil || chart == "" {
				return err
			}
			return writeChart(chart, report)
		},
	}
	f := cmd.Flags()
	f.StringVar(&log, "trace", "", "log to replay, plain or gzip; - for standard input")
	f.Float64SliceVar(&o.Loads, "loads", []float64{0, 0.9}, "core time of the jobs as a part of the capacity; 0: with MaxProcs of the log's header")
	f.StringSliceVar(&only, "only", only, "strategies to replay")
	f.DurationSliceVar(&o.Refresh, "refresh", []time.Duration{time.Second, time.Minute, 10 * time.Minute}, "intervals between two digests of a site")
	f.DurationVar(&o.Retry, "retry", time.Minute, "interval between attempts to move jobs when nothing new is known")
	f.DurationVar(&o.First, "first", 0, "replay only the jobs submitted within this time (default: all)")
	f.Uint64Var(&o.Seed, "seed", 1, "seed of the random choices")
	f.StringVar(&chart, "chart", "", "also write a chart of the slowdowns to this SVG file")
	f.StringVarP(&output, "output", "o", "table", "json or table")
	_ = cmd.MarkFlagRequired("trace") // fails only if there is no such flag
	choices(cmd, "only", grid.Strategies())
	choices(cmd, "output", []string{"json", "table"})
	return cmd
}

func writeGrid(out io.Writer, report grid.Report, form string) error {
	if form == "table" {
		return report.WriteTable(out)
	}
	e := json.NewEncoder(out)
	e.SetIndent("", "  ")
	return e.Encode(report)
}

func writeChart(name string, report grid.Report) error {
	var svg bytes.Buffer
	if err := report.WriteChart(&svg); err != nil {
		return err
	}
	return os.WriteFile(name, svg.Bytes(), 0o644)
}
