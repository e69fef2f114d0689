package bench

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"text/tabwriter"
	"time"

	"starling/deploy/test/launch"
)

// requirementsKind selects the installation of packages in Options.Only.
const requirementsKind = "requirements"

const (
	installedWheels    = 100
	installationRounds = 3
)

// requirementsRow has the medians of some rounds.
type requirementsRow struct {
	program                      string
	byHand, first, plain, reused time.Duration
}

// measureRequirements installs a directory of wheels by hand and for a job, and then runs a job without and with them.
func (o Options) measureRequirements(ctx context.Context) (rows []requirementsRow, err error) {
	for _, program := range o.Programs {
		row, err := o.requirementsOf(ctx, program)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", program, err)
		}
		rows = append(rows, row)
	}
	return rows, nil
}

func (o Options) requirementsOf(ctx context.Context, program string) (row requirementsRow, err error) {
	dir, err := os.MkdirTemp(o.Dir, "starling-bench-")
	if err != nil {
		return row, err
	}
	defer os.RemoveAll(dir)
	wheels, list := filepath.Join(dir, "wheels"), ""
	err = os.Mkdir(wheels, 0o755)
	for i := range installedWheels {
		name := fmt.Sprint("package", i)
		err, list = errors.Join(err, launch.WriteWheel(wheels, name, "1")), list+name+"\n"
	}
	process, unmade := launch.NewNode(program, "bench", filepath.Join(dir, "data"), "--log-level", "warn", "--executors", "process",
		"--set", "executor.process.bubblewrap=always", "--set", "executor.python.index="+wheels)
	if err = errors.Join(err, unmade); err != nil {
		return row, err
	}
	n := newNode(process, dir, o)
	if err := n.start(ctx); err != nil {
		return row, err
	}
	defer func() { err = errors.Join(err, n.stop()) }()
	file := filepath.Join(dir, "requirements.txt")
	withPackages := func() error {
		return n.run(ctx, "run", "--requirements", file, "--", "python3", "-c", "import package0")
	}
	ways := []func() error{
		func() error {
			const script = `/usr/bin/python3 -m venv --clear "$0/env" && "$0/env/bin/pip" --isolated install --no-index -f "$0/wheels" -r "$0/requirements.txt"`
			return exec.CommandContext(ctx, "sh", "-c", script, dir).Run()
		},
		withPackages,
		func() error { return n.run(ctx, "run", "--", "python3", "-c", "") },
		withPackages,
	}
	times := make([][]time.Duration, len(ways))
	for round := range installationRounds {
		err = errors.Join(err, os.WriteFile(file, fmt.Appendf(nil, "%spackage0<%d\n", list, round+2), 0o600)) // so that no round reuses another's
		for i, way := range ways {
			began := time.Now()
			err = errors.Join(err, way())
			times[i] = append(times[i], time.Since(began))
		}
	}
	median := func(way int) time.Duration { return slices.Sorted(slices.Values(times[way]))[installationRounds/2] }
	return requirementsRow{program, median(0), median(1), median(2), median(3)}, err
}

func writeRequirements(out io.Writer, rows []requirementsRow) error {
	table := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintf(table, "%d PACKAGES\tBY HAND\tFIRST JOB\tRATIO\tPLAIN JOB\tLATER JOB\n", installedWheels)
	for _, r := range rows {
		fmt.Fprintf(table, "%s\t%.2f s\t%.2f s\t%.2f\t%.2f s\t%.2f s\n", r.program, r.byHand.Seconds(), r.first.Seconds(), r.first.Seconds()/r.byHand.Seconds(), r.plain.Seconds(), r.reused.Seconds())
	}
	return table.Flush()
}
