//go:build linux

package process

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"time"

	"starling/api/despatch"
	"starling/federation/identity"
	"starling/node/data/tree"
	"starling/node/executor/gang"
	"starling/node/executor/shim"
	"starling/node/executor/work"
)

// A batch job of several machines calls RunHere on each. Machine 0 has the attempt's directory, and each other a
// directory below it that shares the volumes.

const (
	meetingDir = "addresses"
	// meeting is how long a machine waits for the others, which the batch system starts at the same time.
	meeting = 10 * time.Minute
	// parting is how long machine 0 waits for them to end.
	parting = 15 * time.Second
)

// seat is a machine's part of an errand.
type seat struct {
	GangOptions
	Rank    int    `json:"rank"`
	Key     string `json:"key"`
	Meeting string `json:"meeting"` // the directory in which the machines find each other, for the shim of an earlier release
}

// writeErrands leaves an errand for each machine of an attempt.
func writeErrands(a *work.Attempt, e errand, o GangOptions) error {
	if a.Despatch.Gang == nil {
		return a.Dir.Write(SpecFile, &e)
	}
	if HasBegun(a.Dir, e.Action) { // a job that is submitted again runs nothing
		return nil
	}
	if err := gang.PrepareMeeting(a.Dir.Join(meetingDir), a.Despatch.Machines()); err != nil {
		return err
	}
	key := gang.NewKey().Reveal()
	for rank := range a.Despatch.Machines() {
		dir := a.Dir.Member(rank)
		if e.Seat = (&seat{GangOptions: o, Rank: rank, Key: key, Meeting: a.Dir.Join(meetingDir)}); rank > 0 {
			e.Walltime = 0 // machine 0 keeps the time
			if err := errors.Join(a.Dir.Share(dir), clear(dir, e.Action)); err != nil {
				return err
			}
		}
		if err := dir.Write(SpecFile, &e); err != nil {
			return err
		}
	}
	return nil
}

// meet waits until all machines have said where they are, and completes the despatch by that.
func (s *seat) meet(dir work.Dir, g *despatch.Gang) error {
	own, err := hostIn(s.Networks)
	if err != nil {
		return fmt.Errorf("machine %d has no address in executor.machines.networks", s.Rank)
	}
	ctx, cancel := context.WithTimeout(context.Background(), meeting)
	defer cancel()
	g.Rank, g.Key = s.Rank, despatch.NewToken(identity.NewSecret(s.Key))
	if s.Rank > 0 {
		dir = work.Dir(filepath.Dir(string(dir)))
	}
	g.Hosts, err = gang.Meet(ctx, dir.Join(meetingDir), s.Rank, g.Machines, own)
	return err
}

// awaitMembers gives the other machines a moment to write how they have ended. The batch system kills them when
// machine 0 ends.
func awaitMembers(a *work.Attempt) {
	deadline := time.Now().Add(parting)
	for rank := 1; rank < a.Despatch.Machines(); rank++ {
		for exitOf(a.Dir.Member(rank)) == nil && time.Now().Before(deadline) {
			time.Sleep(50 * time.Millisecond)
		}
	}
}

// Members reads how the machines but the first have ended. It returns their processor time, and why the first of them
// has failed; nil if none has by itself. It removes their temporary files.
func Members(a *work.Attempt) (cpu time.Duration, failure *despatch.Completion) {
	for rank := 1; rank < a.Despatch.Machines(); rank++ {
		member := *a
		member.Dir = a.Dir.Member(rank)
		_ = tree.RemoveAll(member.Dir.Tmp()) // else it goes with the attempt
		exit := exitOf(member.Dir)
		if exit == nil {
			continue
		}
		if cpu += *Ended(exit).CPU; failure != nil || exit.Reason == shim.ReasonStopped {
			continue
		}
		if failure = Judge(&member, exit); failure != nil {
			failure.Failure.Message = fmt.Sprintf("machine %d: %s", rank, failure.Failure.Message)
		}
	}
	return cpu, failure
}
