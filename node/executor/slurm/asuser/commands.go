//go:build linux

package asuser

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"starling/node/executor/slurm/jobscript"
)

// RequestSignal is shim.RequestSignal.
const RequestSignal = syscall.SIGWINCH

const (
	// commandTimeout allows for Slurm's own tries to reach a busy controller.
	commandTimeout = time.Minute
	// maxPrinted is how much of a command's output is returned, in bytes.
	maxPrinted = 64 << 10
)

func (c *call) job() jobscript.Job { return jobscript.Job{Program: c.Program, Dir: c.dir} }

func (c *call) submit(ctx context.Context) error {
	return c.run(ctx, c.job().Script(c.Machines), "sbatch", slices.Concat(c.job().Arguments(c.Name, c.Comment), c.Options)...)
}

func (c *call) estimate(ctx context.Context) error {
	return c.run(ctx, jobscript.EmptyScript, "sbatch", append(jobscript.EstimateArguments(), c.Options...)...)
}

func (c *call) signal(ctx context.Context) error {
	switch {
	case c.ID == "":
		return c.run(ctx, "", "scancel", "--me", "--name="+c.Name)
	case c.Cancel:
		return c.run(ctx, "", "scancel", c.ID)
	}
	return c.run(ctx, "", "scancel", "--batch", fmt.Sprintf("--signal=%d", RequestSignal), c.ID)
}

// attach gives the connection to srun, which ends when that is closed.
func (c *call) attach(ctx context.Context) error {
	refusal := c.refuseSlurmUser(ctx)
	if err := c.reply(refusal); err != nil || refusal.Error != "" {
		return err
	}
	step := c.command(ctx, "srun", c.job().AttachArguments(c.ID)...)
	step.Stdin, step.Stdout = c.conn, c.conn
	step.Cancel = func() error { return step.Process.Signal(syscall.SIGTERM) } // srun then ends its step
	return step.Run()
}

// command gets nothing of this process's environment but who the user is: jobs inherit it.
func (c *call) command(ctx context.Context, name string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, filepath.Join(c.Commands, name), args...)
	cmd.Dir, cmd.WaitDelay = "/", 5*time.Second
	cmd.Env = []string{"TZ=UTC", "LC_ALL=C", "PATH=" + c.Commands + ":/usr/local/bin:/usr/bin:/bin"}
	for _, variable := range []string{"HOME", "USER", "LOGNAME"} {
		cmd.Env = append(cmd.Env, variable+"="+os.Getenv(variable))
	}
	if c.Config != "" {
		cmd.Env = append(cmd.Env, "SLURM_CONF="+c.Config)
	}
	cmd.Env = append(cmd.Env, c.Variables...)
	return cmd
}

var slurmUser = regexp.MustCompile(`(?m)^SlurmUser\s*=\s*\S*\((\d+)\)`)

// refuseSlurmUser returns an error unless the user is known to be another than Slurm's own, who can do anything there.
func (c *call) refuseSlurmUser(ctx context.Context) Reply {
	if c.isOrdinary.Load() {
		return Reply{}
	}
	config := c.output(ctx, "", "scontrol", "show", "config")
	switch found := slurmUser.FindStringSubmatch(config.Stdout); {
	case found == nil:
		return Reply{Error: "scontrol names no SlurmUser", HasRun: true, Stderr: config.Stderr}
	case found[1] == strconv.Itoa(os.Getuid()):
		return Reply{Error: "the login is Slurm's own (SlurmUser), which runs no jobs", IsFinal: true}
	}
	c.isOrdinary.Store(true)
	return Reply{}
}

func (c *call) run(ctx context.Context, stdin, name string, args ...string) error {
	result := c.refuseSlurmUser(ctx)
	if result.Error == "" {
		result = c.output(ctx, stdin, name, args...)
	}
	return c.reply(result)
}

func (c *call) output(ctx context.Context, stdin, name string, args ...string) Reply {
	ctx, cancel := context.WithTimeout(ctx, commandTimeout)
	defer cancel()
	var stdout, stderr strings.Builder
	cmd := c.command(ctx, name, args...)
	cmd.Stdin, cmd.Stdout, cmd.Stderr = strings.NewReader(stdin), &stdout, &stderr
	err := cmd.Run()
	result := Reply{HasRun: cmd.Process != nil, Stdout: stdout.String()[:min(stdout.Len(), maxPrinted)], Stderr: stderr.String()[:min(stderr.Len(), maxPrinted)]}
	if err != nil {
		result.Error = err.Error()
	}
	return result
}
