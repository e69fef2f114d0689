package bench

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"starling/api/auth"
	"starling/deploy/test/launch"
	"starling/federation/identity"
)

// copiesKind selects the count of copies in Options.Only.
const copiesKind = "copies"

const setBytes = 1 << 30

// copyRows are lines of a shell. The set lies in home:obs, and the first row makes the result that the second reads.
func copyRows() [][2]string {
	const change = `dd if=/dev/urandom bs=1k count=1 conv=notrunc status=none of=`
	return [][2]string{
		{"change 1 kB by :rw", `run --name flag --data home:obs/set.ms/:rw -- ` + change + `/input/set.ms/flags`},
		{"four runs read that result", `run --array 1-4 --data session:flag -- wc -c /input/flag/input/set.ms/data`},
		{"a chain of eight steps", `after=flag; for step in 1 2 3 4 5 6 7 8; do after=$(run --detach --after $after --workdir home:obs -- ` + change + `set.ms/flags); done
			"$STARLING" wait $after`},
	}
}

// copies is what one kind of executor does with data in the shared directory.
type copies struct {
	sets         []float64     // that were written, by row
	empty, large time.Duration // of a step in such a directory
}

// measureCopies measures the first program, with the node's own executor and with a separate one.
func (o Options) measureCopies(ctx context.Context) (all []copies, err error) {
	for _, executors := range []string{"process", ""} {
		n, err := startNode(ctx, o.Programs[0], o, "--executors="+executors, "--capacity", "cores=4,memory=8,storage=20,gpus=0")
		if err != nil {
			return nil, err
		}
		c, err := n.countCopies(ctx, executors == "")
		if err := errors.Join(err, n.stop()); err != nil {
			return nil, err
		}
		all = append(all, c)
	}
	return all, nil
}

func (n *node) countCopies(ctx context.Context, separate bool) (c copies, err error) {
	program, err := filepath.Abs(n.Program)
	if err != nil {
		return c, err
	}
	writers := n.processes()
	if separate {
		executor, err := n.startExecutor(program)
		if err != nil {
			return c, err
		}
		defer executor.Kill()
		writers = append(writers, executor.Pid())
	}
	env := append(os.Environ(), "STARLING="+program, "STARLING_NODE="+n.URL, "STARLING_TOKEN="+n.token)
	do := func(line string) (time.Duration, error) {
		return timeLine(ctx, n.dir, env, `run() { "$STARLING" run -q "$@"; }; `+line)
	}
	if _, err := do(fmt.Sprintf(`for try in $(seq 100); do "$STARLING" offers -- true && break; sleep 0.1; done
		run --workdir home:obs -- sh -c 'mkdir set.ms; head -c %d /dev/urandom >set.ms/data; echo >set.ms/flags'
		run --workdir home:large -- sh -c 'seq 100000 | xargs truncate -s 20MB'`, setBytes)); err != nil {
		return c, err
	}
	for _, row := range copyRows() {
		before, err := bytesWritten(writers)
		if err == nil {
			_, err = do(row[1])
		}
		after, unread := bytesWritten(writers)
		if err = errors.Join(err, unread); err != nil {
			return c, err
		}
		c.sets = append(c.sets, float64(after-before)/setBytes)
	}
	var took [2][]time.Duration
	for turn := range 2 * turns {
		d, err := do("run --workdir home:" + [2]string{"empty", "large"}[turn%2] + " -- true")
		if err != nil {
			return c, err
		}
		took[turn%2] = append(took[turn%2], d)
	}
	c.empty, c.large = middle(took[0]), middle(took[1])
	return c, nil
}

func middle(list []time.Duration) time.Duration {
	return slices.Sorted(slices.Values(list))[len(list)/2]
}

func (n *node) startExecutor(program string) (*launch.Process, error) {
	issuer, err := auth.LoadIssuer(n.Data)
	if err != nil {
		return nil, err
	}
	token, err := issuer.Issue(auth.Grant{User: "lab", Roles: []identity.Role{identity.RoleExecutor}}, time.Now(), 24*time.Hour)
	if err != nil {
		return nil, err
	}
	data, err := filepath.Abs(n.Data)
	if err != nil {
		return nil, err
	}
	p := &launch.Process{
		Program: program, Env: []string{"STARLING_NODE=" + n.URL, "STARLING_TOKEN=" + token}, Log: filepath.Join(n.dir, "executor.log"),
		Arguments: []string{"executor", "--backend", "process", "--data", filepath.Join(n.dir, "executor"), "--capacity", "cores=4,memory=8,storage=20",
			"--set", "shared.directory=" + filepath.Join(data, "shared")},
	}
	return p, p.Start()
}

// bytesWritten adds up what processes have written to disks. The kernel counts none for a tmpfs.
func bytesWritten(pids []int) (all int64, err error) {
	for _, pid := range pids {
		text, err := os.ReadFile(fmt.Sprintf("/proc/%d/io", pid))
		if err != nil {
			return 0, err
		}
		var bytes int64
		_, line, _ := strings.Cut(string(text), "\nwrite_bytes:")
		if _, err := fmt.Sscan(line, &bytes); err != nil {
			return 0, fmt.Errorf("read what process %d has written: %w", pid, err)
		}
		all += bytes
	}
	if all == 0 {
		return 0, errors.New("the kernel counts no writes here: name a directory on a disk with --dir")
	}
	return all, nil
}

func writeCopies(out io.Writer, c []copies) error {
	table := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "COPIES OF 1 GiB\tOWN EXECUTOR\tSEPARATE")
	for i, row := range copyRows() {
		fmt.Fprintf(table, "%s\t%.2f\t%.2f\n", row[0], c[0].sets[i], c[1].sets[i])
	}
	fmt.Fprintf(table, "a step in an empty directory\t%.2f s\t%.2f s\n", c[0].empty.Seconds(), c[1].empty.Seconds())
	fmt.Fprintf(table, "in 2 TB and 100,000 files\t%.2f s\t%.2f s\n", c[0].large.Seconds(), c[1].large.Seconds())
	return table.Flush()
}
