package main

import (
	"strings"

	"github.com/spf13/cobra"

	"starling/cmd/starling-sim/internal/bench"
)

func benchCommand() *cobra.Command {
	var o bench.Options
	cmd := &cobra.Command{
		Use:   "bench STARLING [ANOTHER]",
		Short: "measure how fast a node is on this machine, or compare two programs",
		Long: `Measure what a node does for its clients: a process of its own, asked over HTTP, with
its store on disk. Two programs take turns every hundred requests, so that the machine
treats them alike. Compare figures of one run only.

A session is all of it: ask, accept, poll and complete. Direct requests, and tasks of GA4GH's
service, are accepted in one request each; pages list the latest tasks. Programs are tasks
that run true in a sandbox, until their clients see that they are complete; one program is
the time that each takes when there is no other. Busy asks are answered while 32 programs
compute, and submissions are the programs that run meanwhile: for these, each has the machine
to itself. Commands, runs and lists are whole processes, as users start them: starling accept,
starling run -- true (also with --detach), and lists of 10,000 sessions that have run. CORE is
the node's own processor time for each, which other work on the machine hardly changes.

Short jobs are one array of 1,000 runs of true on 64 slots: in a sandbox, by HyperQueue if python3
has its package, and by sbatch. Root also runs the node as an ordinary user, and HyperQueue only
as that user. The processor time is the whole machine's: keep it quiet.

Distance times whole commands of the first program on three sites with TLS that are 300 ms
apart, and a file of 2 GB beside curl and rclone. It needs root, iproute2 and 20 GB of disk.

Files are whole commands that send or fetch 9,000 files of 4 kB, or one of 1 GB, five times
each, in turn with tar | tar, or with curl | tee | openssl sha256. On the way up the time is that
of a session that runs true.

Copies counts how often the first program's node and executor write a set of 1 GiB that lies in
their shared directory, and times a step in an empty directory and in a sparse one of 2 TB.

Queue compares two nodes of the first program, one with 1,000 queued sessions and one with
--queued, from 8 users. They take turns at asks, submissions, cancels and completions; a
completion lasts until the executor has its next job. Then the node with the long queue is
restarted, and killed and restarted, with its files dropped from the page cache.
A million sessions need 10 GB of disk.

Scale compares busy sites of the sizes in --cores, one after the other. For each 1,024 cores a
site has 8 executors, 20 users and 2,000 jobs. Submissions and completions come one at a time,
so that each has a scheduling cycle of its own. 102,400 cores need 2 GB of disk.

Where Debian's slurmctld, slurmd and slurm-client are installed, a Slurm of this machine does the
same in turn, command for command: sbatch --hold for commands, srun for runs, and sbatch for
detached runs. Requests over HTTP are not compared with it.

With --executors that many others are registered, which could run the same tomorrow: the
node looks at each of them for every request, and the work goes to the one that is there.`,
		Example: "  starling-sim bench bin/starling /tmp/before/starling",
		Args:    cobra.RangeArgs(1, 2),
		RunE: func(cmd *cobra.Command, programs []string) error {
			o.Programs, o.Progress = programs, cmd.ErrOrStderr()
			report, err := bench.Run(cmd.Context(), o)
			if err != nil {
				return err
			}
			return report.Write(cmd.OutOrStdout())
		},
	}
	f := cmd.Flags()
	f.IntVar(&o.Times, "times", 2000, "requests of each kind to each program, in hundreds")
	f.IntVar(&o.Clients, "clients", 16, "clients that send requests at the same time")
	f.IntVar(&o.Executors, "executors", 0, "executors that are registered beside the one that gets the work")
	f.IntVar(&o.Queued, "queued", 20_000, "sessions in the long queue")
	f.IntSliceVar(&o.Cores, "cores", []int{1024, 10_240, 102_400}, "sizes of the sites that scale compares")
	f.StringSliceVar(&o.Only, "only", nil, "measure these alone: "+strings.Join(bench.Kinds(), ", "))
	f.StringVar(&o.Dir, "dir", "", "where data directories are made (default: the system's place for temporary files)")
	return cmd
}
