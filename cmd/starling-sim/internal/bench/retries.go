package bench

import (
	"context"
	"encoding/json/v2"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"text/tabwriter"
	"time"

	"starling/deploy/test/launch"
)

// retriesKind selects the array with bad runs in Options.Only.
const retriesKind = "retries"

const (
	retriedRuns = 100
	badEvery    = 10
	retryRounds = 3
)

// retriesRow is how long the good runs of an array have taken, as the median of some rounds.
type retriesRow struct {
	program       string
	without, with time.Duration
}

// measureRetries runs an array with some bad runs on four slots, in turn without and with --retries.
func (o Options) measureRetries(ctx context.Context) (rows []retriesRow, err error) {
	for _, program := range o.Programs {
		row, err := o.retriesOf(ctx, program)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", program, err)
		}
		rows = append(rows, row)
	}
	return rows, nil
}

func (o Options) retriesOf(ctx context.Context, program string) (row retriesRow, err error) {
	dir, err := os.MkdirTemp(o.Dir, "starling-bench-")
	if err != nil {
		return row, err
	}
	defer os.RemoveAll(dir)
	process, err := launch.NewNode(program, "bench", filepath.Join(dir, "data"), "--log-level", "warn", "--executors", "process",
		"--capacity", "cores=4,memory=1000,storage=1000,gpus=0")
	if err != nil {
		return row, err
	}
	n := newNode(process, dir, o)
	if err := n.start(ctx); err != nil {
		return row, err
	}
	defer func() { err = errors.Join(err, n.stop()) }()
	times := map[int][]time.Duration{}
	for range retryRounds {
		for _, retries := range []int{0, 3} {
			took, err := n.timeGoodRuns(ctx, retries)
			if err != nil {
				return row, err
			}
			times[retries] = append(times[retries], took)
			slices.Sort(times[retries])
		}
	}
	return retriesRow{program, times[0][retryRounds/2], times[3][retryRounds/2]}, nil
}

func (n *node) timeGoodRuns(ctx context.Context, retries int) (time.Duration, error) {
	began := time.Now()
	id, err := n.output(ctx, "run", "--detach", "--array", fmt.Sprint("1-", retriedRuns), "--retries", strconv.Itoa(retries), "--",
		"sh", "-c", fmt.Sprintf("test $((STARLING_ARRAY_INDEX %% %d)) != 0", badEvery))
	id = strings.TrimSpace(id)
	var job struct {
		Phase string
		Array struct{ Completed int }
	}
	for err == nil && job.Array.Completed < retriedRuns-retriedRuns/badEvery {
		if job.Phase == "FAILED" {
			return 0, fmt.Errorf("only %d runs of array %s have completed", job.Array.Completed, id)
		}
		time.Sleep(20 * time.Millisecond)
		var answer []byte
		if answer, err = n.call(ctx, http.MethodGet, "/sessions/"+id, "", http.StatusOK); err == nil {
			err = json.Unmarshal(answer, &job, json.MatchCaseInsensitiveNames(true))
		}
	}
	took := time.Since(began)
	if err == nil && retries > 0 {
		err = n.run(ctx, "cancel", id)
	}
	return took, err
}

func writeRetries(out io.Writer, rows []retriesRow) error {
	table := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "THE GOOD RUNS OF AN ARRAY\tNO RETRIES\t--retries 3\tRATIO")
	for _, r := range rows {
		fmt.Fprintf(table, "%s\t%.2f s\t%.2f s\t%.2f\n", r.program, r.without.Seconds(), r.with.Seconds(), r.with.Seconds()/r.without.Seconds())
	}
	return table.Flush()
}
