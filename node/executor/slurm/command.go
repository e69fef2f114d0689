//go:build linux

package slurm

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"
)

// patience is how long one of Slurm's commands may take. They themselves try for a while to
// reach a controller that is busy.
const patience = time.Minute

// commandError is what a command of Slurm says when it fails.
type commandError struct {
	name, said string
	err        error
}

func (e *commandError) Error() string {
	if e.said == "" {
		return fmt.Sprintf("%s: %v", e.name, e.err)
	}
	return e.name + ": " + e.said
}

func (e *commandError) Unwrap() error { return e.err }

// run runs one of Slurm's commands when the limiter allows it, and returns what it prints.
func (s *System) run(ctx context.Context, stdin, name string, args ...string) (string, error) {
	if err := s.calls.Wait(ctx); err != nil {
		return "", fmt.Errorf("%s: %w", name, errNoTurn)
	}
	out, _, err := s.exec(ctx, stdin, name, args...)
	return out, err
}

// errNoTurn says that a command wasn't run.
var errNoTurn = errors.New("too many Slurm commands are queued behind Starling's rate limit (executor.slurm.callsPerMinute)")

// exec runs a command at once. It gets nothing of this process's environment but what Slurm
// needs: jobs inherit it, and there may be secrets.
func (s *System) exec(ctx context.Context, stdin, name string, args ...string) (stdout, stderr string, err error) {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	cmd := exec.CommandContext(ctx, filepath.Join(s.Commands, name), args...)
	cmd.Env = s.environment
	cmd.Stdin = strings.NewReader(stdin)
	cmd.WaitDelay = time.Second
	out, errs := bounded{most: maxAnswer}, bounded{most: maxSaid}
	cmd.Stdout, cmd.Stderr = &out, &errs
	err = cmd.Run()
	if out.over {
		err = fmt.Errorf("its output exceeds %d MiB", maxAnswer>>20)
	}
	if err != nil {
		if errors.Is(ctx.Err(), context.DeadlineExceeded) {
			err = errors.New("no answer in time")
		}
		return "", errs.String(), &commandError{name: name, said: said(errs.String(), name), err: err}
	}
	return out.String(), errs.String(), nil
}

// What is read of a command at most, in bytes: a hundred thousand jobs have 20 MiB.
const (
	maxAnswer = 128 << 20
	maxSaid   = 64 << 10
)

// bounded keeps the beginning of what is written to it.
type bounded struct {
	bytes.Buffer
	most int
	over bool // there was more
}

// Write implements io.Writer.
func (b *bounded) Write(p []byte) (int, error) {
	kept := min(len(p), b.most-b.Len())
	b.over = b.over || kept < len(p)
	b.Buffer.Write(p[:kept])
	return len(p), nil
}

// said is what matters of a command's complaints.
func said(text, name string) string {
	var lines []string
	for line := range strings.Lines(text) {
		line = strings.TrimSpace(line)
		line = strings.TrimPrefix(strings.TrimPrefix(line, name+": "), "error: ")
		if line != "" {
			lines = append(lines, line)
		}
	}
	return strings.Join(lines, "; ")
}

// environment is that of Slurm's commands.
func environment(config string) []string {
	// What they print has no zone, and would have only the first runs of an array.
	all := []string{"TZ=UTC", "LC_ALL=C", "SLURM_BITSTR_LEN=0"}
	for _, variable := range os.Environ() {
		name, _, _ := strings.Cut(variable, "=")
		switch name {
		case "PATH", "HOME", "USER", "LOGNAME", "SLURM_CLUSTERS", "SLURM_JWT", "SLURM_CONF_SERVER",
			// Where those that run containers have images and logins.
			"CONTAINERS_CONF", "CONTAINERS_STORAGE_CONF", "REGISTRY_AUTH_FILE", "APPTAINER_CACHEDIR", "APPTAINER_TMPDIR",
			"SINGULARITY_CACHEDIR", "SINGULARITY_TMPDIR", "CH_IMAGE_STORAGE":
			all = append(all, variable)
		case "http_proxy", "https_proxy", "no_proxy", "HTTP_PROXY", "HTTPS_PROXY", "NO_PROXY": // for pulling images
			if !strings.Contains(variable, "@") { // Apptainer would show a password to the job
				all = append(all, variable)
			}
		case "SLURM_CONF":
			if config == "" {
				all = append(all, variable)
			}
		}
	}
	if config != "" {
		all = append(all, "SLURM_CONF="+config)
	}
	return all
}
