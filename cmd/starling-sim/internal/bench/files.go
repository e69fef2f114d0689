package bench

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"text/tabwriter"
	"time"
)

// filesKind selects the transfers in Options.Only.
const filesKind = "files"

const (
	smallFiles = 9000
	smallBytes = 4000
	largeBytes = 1_000_000_000
	// turns is how often each transfer is timed. The median counts.
	turns = 5
)

// move is a transfer as a line of a shell, and the same by hand. It runs in a directory with small/
// and large, writes to out/, and finds large at $URL too.
type move struct {
	name, prepare, starling, byHand string
}

func moves() []move {
	const (
		tar  = `tar -C small -cf - . | tar -C out -xf -`
		curl = `curl -sf "$URL" | tee out/large | openssl sha256`
		run  = `"$STARLING" run -q `
	)
	// What is sent differs each time, since a node isn't sent what it has.
	return []move{
		{"9,000 files up", "", `date +%N > small/changed; ` + run + `--workdir small -- true`, tar},
		{"9,000 files down", run + `--name small --data small --output /output -- cp -r input/small output/`, `"$STARLING" files small --download out`, tar},
		{"1 GB from a URL", "", run + `--data "$URL?$(date +%N)" -- true`, curl},
		{"1 GB up", "", `date +%N | dd of=large conv=notrunc; ` + run + `--data large -- true`, curl},
		{"1 GB up by cp", "", `date +%N | dd of=large conv=notrunc; "$STARLING" cp large home:`, curl},
		{"1 GB down by cp", "", `"$STARLING" cp home:large out/`, curl},
		{"its first byte", "", `"$STARLING" cp home:large - | head -c 1`, `curl -sf "$URL" | head -c 1`},
		{"1 GB down", run + `--name large --data large --output /output --storage 2 -- cp input/large output/`, `"$STARLING" files large --download out`, curl},
	}
}

// timedMove is how long a move takes with one program.
type timedMove struct {
	name, program    string
	starling, byHand time.Duration
	nodeMemory       float64 // the most so far, in bytes
}

// measureFiles times each program's transfers, in turn with the same by hand.
func (o Options) measureFiles(ctx context.Context) (all []timedMove, err error) {
	for _, tool := range []string{"tar", "curl", "openssl"} {
		if _, err := exec.LookPath(tool); err != nil {
			fmt.Fprintf(o.Progress, "leaving out %s: %v\n", filesKind, err)
			return nil, nil
		}
	}
	for _, program := range o.Programs {
		n, err := startNode(ctx, program, o, "--executors", "process", "--capacity", "cores=4,memory=8,storage=20,gpus=0")
		if err != nil {
			return nil, err
		}
		timed, err := n.timeMoves(ctx)
		if err := errors.Join(err, n.stop()); err != nil {
			return nil, fmt.Errorf("%s: %w", program, err)
		}
		all = append(all, timed...)
	}
	return all, nil
}

func (n *node) timeMoves(ctx context.Context) (all []timedMove, err error) {
	program, err := filepath.Abs(n.Program)
	if err = errors.Join(err, makeFiles(n.dir)); err != nil {
		return nil, err
	}
	server := httptest.NewServer(http.FileServer(http.Dir(n.dir)))
	defer server.Close()
	env := append(os.Environ(), "STARLING="+program, "STARLING_NODE="+n.URL, "STARLING_TOKEN="+n.token, "URL="+server.URL+"/large")
	for _, m := range moves() {
		if _, err := timeLine(ctx, n.dir, env, m.prepare); err != nil {
			return nil, err
		}
		var took [2][]time.Duration
		for turn := range 2 * turns {
			d, err := timeLine(ctx, n.dir, env, [2]string{m.starling, m.byHand}[turn%2])
			if err != nil {
				return nil, err
			}
			took[turn%2] = append(took[turn%2], d)
		}
		all = append(all, timedMove{m.name, n.Program, middle(took[0]), middle(took[1]), memory(n.Pid(), "VmHWM")})
	}
	return all, nil
}

// timeLine runs a line with an empty out/, and with nothing left to be written to the disk. Small
// files of earlier lines are moved aside, since ext4 is slow to make files where many were deleted.
func timeLine(ctx context.Context, dir string, env []string, line string) (time.Duration, error) {
	out := filepath.Join(dir, "out")
	if err := os.Mkdir(out, 0o755); err != nil {
		return 0, err
	}
	syscall.Sync()
	shell := exec.CommandContext(ctx, "sh", "-ec", line)
	shell.Dir, shell.Env = dir, env
	began := time.Now()
	said, err := shell.CombinedOutput()
	took := time.Since(began)
	if err != nil {
		return 0, fmt.Errorf("%s: %w: %.500s", line, err, said)
	}
	return took, errors.Join(os.RemoveAll(filepath.Join(out, "large")), os.RemoveAll(filepath.Join(out, "output", "large")),
		os.Rename(out, fmt.Sprint(out, began.UnixNano())))
}

func makeFiles(dir string) error {
	random := rand.NewChaCha8([32]byte{})
	write := func(path string, size int64) error {
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			return err
		}
		file, err := os.Create(path)
		if err != nil {
			return err
		}
		_, err = io.CopyN(file, random, size)
		return errors.Join(err, file.Close())
	}
	for i := range smallFiles {
		if err := write(filepath.Join(dir, "small", fmt.Sprint("table", i/100), fmt.Sprint("column", i%100)), smallBytes); err != nil {
			return err
		}
	}
	return write(filepath.Join(dir, "large"), largeBytes)
}

func writeMoves(out io.Writer, moves []timedMove) error {
	table := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "\tPROGRAM\tTIME\tBY HAND\tRATIO\tNODE")
	for _, m := range moves {
		fmt.Fprintf(table, "%s\t%s\t%.2f s\t%.2f s\t%.1f\t%s\n", m.name, m.program, m.starling.Seconds(), m.byHand.Seconds(),
			m.starling.Seconds()/m.byHand.Seconds(), mebibytes(m.nodeMemory))
	}
	return table.Flush()
}
