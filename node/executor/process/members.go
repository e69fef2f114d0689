//go:build linux

package process

import (
	"errors"
	"fmt"
	"net/netip"
	"os"
	"strconv"
	"strings"
	"time"

	"starling/api/despatch"
	"starling/federation/identity"
	"starling/node/data/tree"
	"starling/node/executor/gang"
	"starling/node/executor/shim"
	"starling/node/executor/work"
)

// A batch job of several machines calls RunHere on each. Machine 0 has the attempt's directory, and each other a
// directory below it that shares the volumes. They find each other by the addresses that they write there.

const (
	// MemberPrefix and a rank name the directory of a machine, below the attempt's.
	MemberPrefix = "machine-"
	addressFile  = "address"
	// meeting is how long a machine waits for the others, which the batch system starts at the same time.
	meeting = 10 * time.Minute
)

// seat is a machine's part of an errand.
type seat struct {
	GangOptions
	Rank int    `json:"rank"`
	Key  string `json:"key"`
	Top  string `json:"top"` // the attempt's directory
}

func memberDir(top work.Dir, rank int) work.Dir {
	if rank == 0 {
		return top
	}
	return work.Dir(top.Join(MemberPrefix + strconv.Itoa(rank)))
}

// writeErrands leaves an errand for each machine of an attempt.
func writeErrands(a *work.Attempt, e errand, o GangOptions) error {
	if a.Despatch.Gang == nil {
		return a.Dir.Write(errandFile, &e)
	}
	if HasBegun(a.Dir, e.Action) { // a job that is submitted again runs nothing
		return nil
	}
	key := gang.NewKey().Reveal()
	for rank := range a.Despatch.Machines() {
		dir := memberDir(a.Dir, rank)
		if e.Seat = (&seat{GangOptions: o, Rank: rank, Key: key, Top: string(a.Dir)}); rank > 0 {
			e.Walltime = 0 // machine 0 keeps the time
			if err := errors.Join(a.Dir.Share(dir), clear(dir, e.Action)); err != nil {
				return err
			}
		}
		if err := errors.Join(os.WriteFile(dir.Join(addressFile), nil, 0o600), dir.Write(errandFile, &e)); err != nil {
			return err
		}
	}
	return nil
}

// meet waits until all machines have said where they are, and completes the despatch by that.
func (s *seat) meet(g *despatch.Gang) error {
	own, err := hostIn(s.Networks)
	if err != nil {
		return fmt.Errorf("machine %d has no address in executor.machines.networks", s.Rank)
	}
	if err := os.WriteFile(memberDir(work.Dir(s.Top), s.Rank).Join(addressFile), []byte(own.String()+"\n"), 0o600); err != nil {
		return err
	}
	g.Rank, g.Key, g.Hosts = s.Rank, despatch.NewToken(identity.NewSecret(s.Key)), nil
	for deadline := time.Now().Add(meeting); len(g.Hosts) < g.Machines; {
		text, _ := os.ReadFile(memberDir(work.Dir(s.Top), len(g.Hosts)).Join(addressFile))
		line, whole := strings.CutSuffix(string(text), "\n")
		if _, err := netip.ParseAddr(line); whole && err == nil {
			g.Hosts = append(g.Hosts, line)
			continue
		}
		if time.Now().After(deadline) {
			return fmt.Errorf("machine %d of the job hasn't started in %v", len(g.Hosts), meeting)
		}
		time.Sleep(100 * time.Millisecond)
	}
	return nil
}

// Members reads how the machines but the first have ended. It returns their processor time, and why the first of them
// has failed; nil if none has by itself. It removes their temporary files.
func Members(a *work.Attempt) (cpu time.Duration, failure *despatch.Completion) {
	for rank := 1; rank < a.Despatch.Machines(); rank++ {
		member := *a
		member.Dir = memberDir(a.Dir, rank)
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
