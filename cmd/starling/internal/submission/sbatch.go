package submission

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/request"
	"starling/cmd/starling/internal/request/sbatch"
)

// AsSbatch makes the request that of a command line of sbatch, and returns the command for Take. Call Close afterwards.
func (q *Request) AsSbatch(ctx context.Context, a *cli.App, cmd *cobra.Command, command []string, options []sbatch.Directive) ([]string, error) {
	takeTypedProposal(a, cmd, options)
	q.sbatch, q.Wish.Workdir = []sbatch.Directive{}, "."
	for _, d := range options {
		switch {
		case d.Name != "wrap":
			q.sbatch = append(q.sbatch, d)
		case len(command) > 0:
			return nil, cli.Usage("--wrap takes no script or arguments: put the whole command in quotes")
		case strings.TrimSpace(d.Value) == "":
			return nil, cli.Usage("--wrap is empty: give it a command")
		default:
			q.wrapped = d.Value
		}
	}
	if err := q.readWorkdirVariable(a); err != nil {
		return nil, err
	}
	if err := q.findSiteDirectory(ctx, a); err != nil {
		return nil, err
	}
	if q.wrapped != "" {
		return []string{"/bin/sh", "-c", q.wrapped}, q.findWorkdir(ctx, a, q.sbatch)
	}
	if len(command) == 0 {
		command = []string{"/dev/stdin"}
	}
	if isStream(command[0]) {
		if err := q.spool(a.In, command[0]); err != nil {
			return nil, err
		}
		command = slices.Concat([]string{q.spooled}, command[1:])
	}
	text, err := readScript(command[0])
	if errors.Is(err, fs.ErrNotExist) {
		if err := q.takeTypedAccount(ctx, a); err != nil {
			return nil, err
		}
		if atSite, failed := q.readSiteScript(ctx, command[0]); atSite != "" || failed != nil {
			text, err = atSite, failed
		}
	}
	if err != nil {
		return nil, err
	}
	if text = strings.TrimPrefix(text, request.ByteOrderMark); !strings.HasPrefix(text, "#!") {
		return nil, cli.Usage("%s is not a job script: begin it with #!/bin/bash", q.scriptName(command[0]))
	}
	head, _ := sbatch.Read(text) // building the request reports it
	return command, q.findWorkdir(ctx, a, append(head, q.sbatch...))
}

// findWorkdir replaces the current directory by one above it that a predecessor has: drivers submit some steps from
// subdirectories.
func (q *Request) findWorkdir(ctx context.Context, a *cli.App, directives []sbatch.Directive) error {
	if q.site != nil {
		return nil
	}
	chain, err := NewChain(a)
	if err != nil {
		return err
	}
	for _, typed := range sbatch.Predecessors(directives) {
		if strings.TrimSpace(typed) == "" { // building the request reports it
			break
		}
		id, err := a.Find(ctx, chain.client, typed)
		if err != nil {
			return explainNumber(a, typed, err)
		}
		s, err := chain.client.Session(ctx, id)
		if err != nil {
			return err
		}
		dir, err := chain.Workdir(ctx, s)
		if err != nil {
			return err
		}
		if below, inside := request.Within(dir, "."); dir != "" && inside {
			if below != "." {
				q.Wish.Workdir, q.Wish.Chdir = dir, below
			}
			break
		}
	}
	return nil
}

// explainNumber adds the likely cause to the error for a dependency that looks like an id of Slurm's.
func explainNumber(a *cli.App, typed string, err error) error {
	if strings.Trim(typed, "0123456789_") != "" || !a.Misused(err) {
		return err
	}
	return fmt.Errorf(`%w
job ids are UUIDs, not numbers: a driver has probably cut this one short
pass on all that sbatch --parsable prints; $SLURM_JOB_ID names no job
submitit and dask-jobqueue need numbers, and don't work here:
use Python's starling.Executor, or starling run --dask`, err)
}
