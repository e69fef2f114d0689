//go:build linux

package process

import (
	"context"
	"encoding/json/v2"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"starling/node/executor/installer"
	"starling/node/executor/shim"
)

// Trial runs a site's own short commands with the files and variables that jobs have, to find out what jobs can use.
type Trial struct {
	sandbox     *sandbox
	environment map[string]string
	devices     []string // of GPUs
	shown       []string // more directories
}

// Trial returns the trial of this backend's sandbox.
func (b *Backend) Trial() Trial { return Trial{sandbox: b.sandbox, environment: b.Environment} }

// NewTrial is for jobs that run on other machines. This machine may have no sandbox, and then commands see all its files.
func NewTrial(o Options) Trial {
	o.Logger = slog.New(slog.DiscardHandler) // the warnings are about jobs on this machine
	sandbox, _ := newSandbox(o)
	return Trial{sandbox: sandbox, environment: o.Environment}
}

// Environment returns the variables of a job that sets some itself.
func (t Trial) Environment(own map[string]string) map[string]string {
	all := map[string]string{"PATH": systemPath, "HOME": "/nonexistent", "LANG": "C.UTF-8"}
	maps.Copy(all, t.environment)
	maps.Copy(all, own)
	return all
}

// Command returns the command that runs argv, with the variables that Environment returns for own.
func (t Trial) Command(ctx context.Context, argv []string, own map[string]string) *exec.Cmd {
	var variables, options []string
	for name, value := range t.Environment(own) {
		if t.sandbox != nil && hazardous(name) {
			options = append(options, "--setenv", name, value)
			continue
		}
		variables = append(variables, name+"="+value)
	}
	for _, dir := range t.shown {
		options = append(options, "--ro-bind-try", dir, dir)
	}
	argv = append([]string{"/bin/sh", "-c", `exec "$@"`, "sh"}, argv...) // the shell searches the job's PATH
	if t.sandbox != nil {
		argv = t.sandbox.with(0, nil, nil, slices.Concat(gpuAccess(t.devices), t.sandbox.inScratch, options, []string{"--dir", "/tmp", "--"}, argv)...)
	}
	command := exec.CommandContext(ctx, argv[0], argv[1:]...)
	command.Dir, command.Env = "/", variables
	return command
}

// Python returns what jobs can install. The error says why they can install nothing.
func (t Trial) Python(ctx context.Context, o Options) (installer.Abilities, error) {
	switch {
	case o.Python.Space == 0:
		return installer.Abilities{}, errors.New("that is turned off (executor.python.space)")
	case t.sandbox == nil:
		return installer.Abilities{}, errors.New("its executor doesn't use bubblewrap")
	case o.UnshareNetwork && !filepath.IsAbs(o.Python.Index):
		return installer.Abilities{}, errors.New("its jobs have no network, and it has no directory of wheels (executor.python.index)")
	}
	can, err := t.Installers(ctx, installer.Order{Index: o.Python.Index, Check: true})
	switch {
	case can.Fault != "":
		return installer.Abilities{Fault: can.Fault}, errors.New(can.Fault)
	case o.UnshareNetwork:
		can.NoUV, can.NoConda = "its jobs have no network", "its jobs have no network"
	case len(o.Python.Channels) == 0:
		can.NoConda = "it allows no channel (executor.python.channels)"
	}
	return can, err
}

// Installers runs the installer's check.
func (t Trial) Installers(ctx context.Context, order installer.Order) (can installer.Abilities, err error) {
	dir, err := os.MkdirTemp("", "starling-installer-")
	if err != nil {
		return can, err
	}
	defer os.RemoveAll(dir)
	script := filepath.Join(dir, "script")
	if err := errors.Join(os.Chmod(dir, 0o755), order.Write(script)); err != nil {
		return can, err
	}
	if t.shown = []string{script}; filepath.IsAbs(order.Index) {
		t.shown = append(t.shown, order.Index)
	}
	ctx, cancel := context.WithTimeout(ctx, 2*time.Minute)
	defer cancel()
	out, err := t.Command(ctx, installer.CheckCommand(script), nil).Output()
	exit, hasExited := errors.AsType[*exec.ExitError](err)
	switch {
	case hasExited && exit.ExitCode() == shim.CodeNotFound:
		return can, errors.New("its jobs find no python3")
	case hasExited && len(exit.Stderr) > 0:
		return can, errors.New(strings.TrimSpace(string(exit.Stderr)))
	case err == nil:
		err = json.Unmarshal(out, &can)
	}
	if err != nil {
		return installer.Abilities{}, fmt.Errorf("its python3 doesn't work: %w", err)
	}
	return can, nil
}
