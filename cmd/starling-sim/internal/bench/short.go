package bench

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"text/tabwriter"
	"time"

	"starling/deploy/test/launch"
)

// shortKind selects the comparison of short jobs in Options.Only.
const shortKind = "short jobs"

const (
	shortJobs = 1000
	nobody    = 65534
)

// shortRow is what one array of short jobs has cost.
type shortRow struct {
	name            string
	took, processor time.Duration
}

// measureShortJobs has each program, HyperQueue and Slurm run one array on 64 slots, one after the other. Root also runs each
// program as an ordinary user, whose sandbox is another.
func (o Options) measureShortJobs(ctx context.Context) (rows []shortRow, err error) {
	users := []int{os.Getuid()}
	if os.Getuid() == 0 {
		users = append(users, nobody)
	}
	for _, program := range o.Programs {
		for _, user := range users {
			row, err := o.shortJobsOf(ctx, program, user)
			if err != nil {
				return nil, fmt.Errorf("%s: %w", program, err)
			}
			rows = append(rows, row)
		}
	}
	others, err := o.shortJobsOfHyperQueue(ctx, users[len(users)-1])
	if err != nil {
		return nil, err
	}
	rows = append(rows, others...)
	cluster, err := startSlurm(o.Progress)
	if err != nil {
		fmt.Fprintln(o.Progress, "leaving out Slurm:", err)
		return rows, nil
	}
	defer cluster.stop()
	row, err := timeShortJobs(cluster.Version, func() error { return cluster.array(ctx, shortJobs) })
	return append(rows, row), err
}

func (o Options) shortJobsOf(ctx context.Context, program string, user int) (row shortRow, err error) {
	dir, err := os.MkdirTemp(o.Dir, "starling-bench-")
	if err != nil {
		return row, err
	}
	defer os.RemoveAll(dir)
	own := filepath.Join(dir, "starling") // where another user can reach it
	if err = errors.Join(copyProgram(program, own), os.Chown(dir, user, -1)); err != nil {
		return row, err
	}
	process, err := launch.NewNode(own, "bench", filepath.Join(dir, "data"), "--log-level", "warn", "--executors", "process",
		"--set", "executor.process.bubblewrap=always", "--capacity", "cores=64,memory=1000,storage=1000,gpus=0")
	if err != nil {
		return row, err
	}
	process.Dir, process.User = dir, credentialOf(user)
	n := newNode(process, dir, o)
	if err := n.start(ctx); err != nil {
		return row, err
	}
	row, err = timeShortJobs(program+map[bool]string{true: " as root", false: " as a user"}[user == 0], func() error {
		return n.run(ctx, "run", "-q", "--array", fmt.Sprint("1-", shortJobs), "--", "true")
	})
	return row, errors.Join(err, n.stop())
}

// copyProgram also copies the whole program that stands beside an installed client.
func copyProgram(from, to string) error {
	text, err := os.ReadFile(from)
	if whole, missing := os.ReadFile(from + "-node"); missing == nil {
		err = errors.Join(err, os.WriteFile(to+"-node", whole, 0o755))
	}
	return errors.Join(err, os.WriteFile(to, text, 0o755))
}

// credentialOf is nil for the present user.
func credentialOf(user int) *syscall.Credential {
	if user == os.Getuid() {
		return nil
	}
	return &syscall.Credential{Uid: uint32(user), Gid: uint32(user)}
}

func timeShortJobs(name string, run func() error) (shortRow, error) {
	syscall.Sync()
	busy, began := machineTime(), time.Now()
	err := run()
	return shortRow{name, time.Since(began), machineTime() - busy}, err
}

// machineTime is how long all processors have worked, whatever for.
func machineTime() time.Duration {
	var user, nice, system, idle, waiting, interrupts, soft time.Duration
	_, _ = fmt.Sscan(strings.TrimPrefix(read("/proc/stat"), "cpu"), &user, &nice, &system, &idle, &waiting, &interrupts, &soft) // 0 where the system doesn't say
	return (user + nice + system + interrupts + soft) * tick
}

func writeShortJobs(out io.Writer, rows []shortRow) error {
	table := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintf(table, "%d JOBS OF true\tA SECOND\tCPU OF ALL\tRATIO\n", shortJobs)
	for _, r := range rows {
		fmt.Fprintf(table, "%s\t%.0f\t%s\t%.2f\n", r.name, shortJobs/r.took.Seconds(), millis(r.processor/shortJobs), rows[len(rows)-1].took.Seconds()/r.took.Seconds())
	}
	return table.Flush()
}
