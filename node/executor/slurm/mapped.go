//go:build linux

package slurm

import (
	"context"
	"encoding/json/v2"
	"errors"
	"fmt"
	"net"
	"time"

	"starling/federation/text"
	"starling/node/executor/batch"
	"starling/node/executor/shim"
	"starling/node/executor/slurm/asuser"
)

// mappedAccount runs jobs under a user's login, through package asuser. She can change all that comes from there.
type mappedAccount struct {
	*System
	login string
}

// command has the helper run one of Slurm's commands.
func (a mappedAccount) command(ctx context.Context, name string, r asuser.Request) (asuser.Reply, error) {
	reply, err := a.call(ctx, r, nil)
	failed, hasAnswered := errors.AsType[*helperError](err)
	switch {
	case !hasAnswered:
		return reply, err
	case failed.IsFinal:
		return reply, fmt.Errorf("%w: %w", batch.ErrRefused, err)
	case !failed.HasRun:
		return reply, fmt.Errorf("%w: %w", batch.ErrBusy, unusableError{fmt.Errorf("the login %s can't be used: %w", a.login, err)})
	}
	return reply, &commandError{name: name, said: text.Line(said(reply.Stderr, name), maxHelperText), err: err}
}

func (a mappedAccount) submit(ctx context.Context, job *batch.Job, options []string) (string, error) {
	if err := a.putSpecs(ctx, job); err != nil {
		if refusal := refusalFor(err); refusal != nil {
			return "", refusal
		}
		return "", fmt.Errorf("%w: %w", batch.ErrBusy, err)
	}
	if a.calls.Wait(ctx) != nil {
		return "", errNoTurn
	}
	reply, err := a.command(ctx, "sbatch", asuser.Request{
		Verb: asuser.Submit, Name: job.Name, Comment: comment(job.Despatch), Machines: job.Despatch.Machines(), Options: options,
	})
	return reply.Stdout, err
}

func (a mappedAccount) estimate(ctx context.Context, options []string) (string, error) {
	reply, err := a.command(ctx, "sbatch", asuser.Request{Verb: asuser.Estimate, Options: options})
	return reply.Stderr, err
}

func (a mappedAccount) request(ctx context.Context, j listed, r shim.Request) error {
	ctx, cancel := context.WithTimeout(ctx, helperTimeout)
	defer cancel()
	content, err := json.Marshal(r)
	if err != nil {
		return err
	}
	if err := a.putFile(ctx, j.name, shim.RequestFile, content); err != nil || j.state != "RUNNING" {
		return err
	}
	return a.signal(ctx, asuser.Request{Verb: asuser.Signal, Name: j.name, ID: j.id})
}

// helperTimeout bounds a small request after which there is something else to try. The user can stop her helper.
const helperTimeout = 15 * time.Second

// cancel prefers the executor's own right, which needs nothing of the user's side.
func (a mappedAccount) cancel(ctx context.Context, j listed) error {
	if a.known(ctx).role.hasAny() && a.scancel(ctx, &a.kills, j.id) == nil {
		return nil
	}
	return a.signal(ctx, asuser.Request{Verb: asuser.Signal, ID: j.id, Cancel: true})
}

// cancelUnlisted doesn't insist, since only the user's side could say whether there is such a job.
func (a mappedAccount) cancelUnlisted(ctx context.Context, name string) error {
	ctx, cancel := context.WithTimeout(ctx, helperTimeout)
	defer cancel()
	_ = a.signal(ctx, asuser.Request{Verb: asuser.Signal, Name: name, Cancel: true})
	return nil
}

func (a mappedAccount) signal(ctx context.Context, r asuser.Request) error {
	if err := a.calls.Wait(ctx); err != nil {
		return err
	}
	reply, err := a.command(ctx, "scancel", r)
	if hasEnded(reply.Stderr) {
		return nil
	}
	return err
}

func (a mappedAccount) attach(ctx context.Context, job *batch.Job, id string) (net.Conn, func() string, error) {
	e, err := a.open(ctx, asuser.Request{Verb: asuser.Attach, Name: job.Name, ID: id})
	if err != nil {
		return nil, nil, err
	}
	if _, err := e.reply(); err != nil {
		e.end()
		return nil, nil, err
	}
	return e.Conn, func() string { e.end(); return "" }, nil
}

func (a mappedAccount) growth(ctx context.Context, job *batch.Job) int64 {
	reply, _ := a.call(ctx, asuser.Request{Verb: asuser.Measure, Name: job.Name}, nil) // the copy back is bounded too
	// The inputs and the program's output are in both directories.
	return min(max(0, reply.Bytes-a.following.get(job.Name).InputBytes-printedBytes(job)), job.Storage()*2)
}
