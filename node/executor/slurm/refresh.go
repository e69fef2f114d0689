//go:build linux

package slurm

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"io"
	"os"

	"starling/api/despatch"
	"starling/node/data/atomicfile"
	"starling/node/executor/batch"
	"starling/node/executor/installer"
	"starling/node/executor/meter"
	"starling/node/executor/process"
	"starling/node/executor/shim"
	"starling/node/executor/slurm/asuser"
	"starling/node/executor/slurm/jobscript"
	"starling/node/executor/work"
)

// The executor gets a job's control files by their names alone, as regular files of a bounded size. So neither its state
// nor its notes can come from the user's side.

// maxControlFile bounds a file that isn't the program's output, in bytes.
const maxControlFile = 1 << 20

func (a mappedAccount) refresh(ctx context.Context, job *batch.Job) error {
	if a.following.get(job.Name).Copy != copyMade {
		return nil
	}
	err := a.mirror(ctx, job, 0, meter.File)
	if a.isWithdrawn(ctx, err) {
		return a.cancelAsCoordinator(ctx, job)
	}
	if err != nil {
		return err
	}
	return errors.Join(a.appendOutput(ctx, job, work.StdoutFile), a.appendOutput(ctx, job, work.StderrFile))
}

// cancelAsCoordinator ends the job of a withdrawn login. An executor without that right leaves it to the operator, whom
// setupFaults alerts.
func (a mappedAccount) cancelAsCoordinator(ctx context.Context, job *batch.Job) error {
	if !a.known(ctx).role.hasAny() {
		return nil
	}
	jobs, err := a.jobs(ctx, job.Name)
	for _, j := range jobs {
		if j.state == "RUNNING" {
			err = errors.Join(err, a.scancel(ctx, &a.kills, j.id))
		}
	}
	return err
}

// refreshEnd doesn't wait for the user's side once nobody does: Slurm's own facts must then end the job, and charge it.
func (a mappedAccount) refreshEnd(ctx context.Context, job *batch.Job) error {
	if a.following.get(job.Name).Copy != copyMade {
		return nil
	}
	if job.IsStopped {
		ctx, cancel := context.WithTimeout(ctx, helperTimeout)
		defer cancel()
		_ = a.mirrorEnd(ctx, job) // the copy back says what is wrong
		return nil
	}
	if err := a.mirrorEnd(ctx, job); !a.isWithdrawn(ctx, err) {
		return err
	}
	return nil
}

func (a mappedAccount) mirrorEnd(ctx context.Context, job *batch.Job) error {
	// The exit comes first: the output is whole if that is there.
	err := a.mirror(ctx, job, 0, shim.ExitFile, process.BegunFile(job.State.Action), jobscript.LogFile, jobscript.StepFailedFile, work.ImageFile)
	for rank := 1; err == nil && rank < job.Despatch.Machines() && process.Exit(job.Dir) != nil; rank++ {
		err = a.mirror(ctx, job, rank, shim.ExitFile, work.StderrFile)
	}
	for name, path := range job.Manifests() {
		err = cmp.Or(err, a.mirrorFile(ctx, asuser.Request{Name: job.Name, File: name, Bytes: installer.MaxManifestBytes}, path))
	}
	var warnings bytes.Buffer
	if err == nil {
		_, err = a.getFile(ctx, asuser.Request{Name: job.Name, File: work.WarningsFile, Bytes: maxControlFile}, &warnings)
	}
	if err != nil {
		return err
	}
	job.AddWarningsOf(warnings.Bytes())
	return a.refresh(ctx, job)
}

// mirror replaces small files by those of the copy. One that is missing there stays as it is.
func (a mappedAccount) mirror(ctx context.Context, job *batch.Job, rank int, names ...string) error {
	for _, name := range names {
		r := asuser.Request{Name: job.Name, Rank: rank, File: name, Bytes: maxControlFile}
		if err := a.mirrorFile(ctx, r, job.Dir.Member(rank).Join(name)); err != nil {
			return err
		}
	}
	return nil
}

func (a mappedAccount) mirrorFile(ctx context.Context, r asuser.Request, path string) error {
	var content bytes.Buffer
	found, err := a.getFile(ctx, r, &content)
	if err != nil || !found {
		return err
	}
	if before, err := os.ReadFile(path); err == nil && bytes.Equal(before, content.Bytes()) {
		return nil
	}
	return atomicfile.WriteUnsynced(path, content.Bytes(), 0o600)
}

// appendOutput adds what is new of a stream. Each step of a task has a copy of its own, in which that begins anew.
func (a mappedAccount) appendOutput(ctx context.Context, job *batch.Job, name string) error {
	file, err := os.OpenFile(job.Dir.Join(name), os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	size, err := file.Seek(0, io.SeekEnd)
	if err == nil {
		room := job.Storage() + despatch.StorageMargin + 1 // so much fails the job
		_, err = a.getFile(ctx, asuser.Request{Name: job.Name, File: name, Offset: max(0, size-job.Steps.Printed(name)), Bytes: max(0, room-streamBytes(job))}, file)
	}
	return errors.Join(err, file.Close())
}

// printedBytes is how much of the present run's output the executor has.
func printedBytes(job *batch.Job) int64 {
	return streamBytes(job) - job.Steps.Printed(work.StdoutFile) - job.Steps.Printed(work.StderrFile)
}

func streamBytes(job *batch.Job) (sum int64) {
	for _, name := range []string{work.StdoutFile, work.StderrFile} {
		if info, err := os.Stat(job.Dir.Join(name)); err == nil {
			sum += info.Size()
		}
	}
	return sum
}

func (a mappedAccount) getFile(ctx context.Context, r asuser.Request, to io.Writer) (found bool, err error) {
	r.Verb = asuser.Get
	e, err := a.open(ctx, r)
	if err != nil {
		return false, err
	}
	defer e.end()
	reply, err := e.reply()
	if reply.IsMissing || reply.IsFinal {
		return false, nil
	}
	if err == nil {
		_, err = io.CopyN(to, e, min(max(0, reply.Bytes), r.Bytes))
	}
	return err == nil, err
}
