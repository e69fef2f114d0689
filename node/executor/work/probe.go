package work

import (
	"context"
	"errors"
	"math/rand/v2"
	"os"

	"starling/api/despatch"
	"starling/node/executor"
)

// probeSession stands for a session's UUID in the directories of probes.
const probeSession = "probe"

// Probe implements executor.Prober, as far as all backends can: it makes a job's directory, and writes to it.
func (a *Area) Probe(context.Context) (complete bool, err error) {
	dir, err := a.DirOf(probeSession, 0)
	if err != nil {
		return false, err
	}
	defer dir.Remove()
	if err := dir.create(); err != nil {
		return false, err
	}
	return false, os.WriteFile(dir.Join("space"), make([]byte, probeBytes), 0o600)
}

// ProbeWith is Probe for a backend that can run an executable at once, and without a user.
func (a *Area) ProbeWith(ctx context.Context, backend executor.Backend, executable []byte) (complete bool, err error) {
	if _, err := a.Probe(ctx); err != nil {
		return false, err
	}
	d := &despatch.Despatch{
		HistoryRef: probeSession, Session: despatch.SessionRef{UUID: probeSession},
		Attempt:   1 + rand.IntN(1<<30), // an earlier probe may still hang in its directory
		Resources: despatch.Capacity{Cores: 1, Memory: 1},
		Sequence:  []despatch.Action{{ID: "run", Kind: despatch.ActionRun, Run: &despatch.Run{Executable: executable}}},
	}
	dir, err := a.directory(d)
	if err != nil {
		return false, err
	}
	defer dir.Remove()
	done, err := backend.Run(ctx, d, func(despatch.Update) {})
	if err == nil && done.Failure != nil {
		err = errors.New(done.Failure.Message)
	}
	return true, err
}
