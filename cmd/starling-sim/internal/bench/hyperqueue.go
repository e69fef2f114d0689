package bench

import (
	"bufio"
	"context"
	_ "embed"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"syscall"
)

//go:embed run_hyperqueue.py
var hyperQueueScript string

// likeSandbox has the namespaces and mounts of an ordinary job's sandbox.
const likeSandbox = `bwrap --die-with-parent --unshare-pid --unshare-ipc --cap-drop ALL --tmpfs / --ro-bind /usr /usr
	--symlink usr/bin /bin --symlink usr/sbin /sbin --symlink usr/lib /lib --symlink usr/lib64 /lib64 --ro-bind /etc /etc
	--ro-bind-try /opt /opt --ro-bind /sys/devices/system/cpu /sys/devices/system/cpu --tmpfs /etc/ssl --remount-ro /etc/ssl
	--proc /proc --dev /dev --tmpfs /dev/shm --bind . /tmp --bind . /work --remount-ro /dev --chdir /work --`

// shortJobsOfHyperQueue has no rows unless python3 has the package hyperqueue.
func (o Options) shortJobsOfHyperQueue(ctx context.Context, user int) ([]shortRow, error) {
	if exec.CommandContext(ctx, "python3", "-c", "import hyperqueue").Run() != nil {
		fmt.Fprintln(o.Progress, "leaving out HyperQueue: python3 has no package hyperqueue")
		return nil, nil
	}
	sandboxed, err := o.runHyperQueue(ctx, user, " in bubblewrap", likeSandbox+" true")
	if err != nil {
		return nil, err
	}
	plain, err := o.runHyperQueue(ctx, user, "", "true")
	return []shortRow{sandboxed, plain}, err
}

func (o Options) runHyperQueue(ctx context.Context, user int, suffix, task string) (row shortRow, err error) {
	dir, err := os.MkdirTemp(o.Dir, "starling-bench-")
	if err != nil {
		return row, err
	}
	defer os.RemoveAll(dir)
	// Its server listens on all addresses, so it gets a network of its own.
	arguments := []string{"--dev-bind", "/", "/", "--unshare-net", "--die-with-parent", "python3", "-c", hyperQueueScript, strconv.Itoa(shortJobs)}
	command := exec.CommandContext(ctx, "bwrap", append(arguments, strings.Fields(task)...)...)
	var complaints strings.Builder
	command.Dir, command.Env, command.Stderr = dir, append(os.Environ(), "HOME="+dir, "TMPDIR="+dir), &complaints
	command.SysProcAttr = &syscall.SysProcAttr{Credential: credentialOf(user)}
	input, inputErr := command.StdinPipe()
	output, outputErr := command.StdoutPipe()
	if err := errors.Join(inputErr, outputErr, os.Chown(dir, user, -1)); err != nil {
		return row, err
	}
	if err := command.Start(); err != nil {
		return row, err
	}
	lines := bufio.NewScanner(output)
	lines.Scan() // if a line is missing, the exit status tells
	row, err = timeShortJobs(lines.Text()+suffix, func() error {
		defer lines.Scan()
		return input.Close()
	})
	if err := errors.Join(err, command.Wait()); err != nil {
		return row, fmt.Errorf("HyperQueue: %w: %.2000s", err, complaints.String())
	}
	return row, nil
}
