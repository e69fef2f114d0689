package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sync/errgroup"

	"starling/deploy/test/faults/check"
	"starling/deploy/test/launch"
)

// Each fault hurts the federation, waits until those who are left go on, heals it, and says
// what it did.
var faults = map[string]func(context.Context, *federation) (did string, err error){
	"kill-leader": func(ctx context.Context, f *federation) (string, error) {
		return f.restartLeader(ctx, "killed", (*launch.Container).Kill)
	},
	"stop-leader": func(ctx context.Context, f *federation) (string, error) {
		return f.restartLeader(ctx, "stopped", (*launch.Container).Stop)
	},
	"kill-all":         killAll,
	"freeze-leader":    freezeLeader,
	"isolate-leader":   isolateLeader,
	"fill-disk":        fillDisk,
	"outlast-takeover": outlastTakeover,
	loseSite:           killForGood,
}

// lead is who leads, and who follows.
func (f *federation) lead(ctx context.Context) (leader *launch.Site, others []*launch.Site, err error) {
	leader, err = f.leader(ctx, f.Sites, nil)
	return leader, slices.DeleteFunc(slices.Clone(f.Sites), func(s *launch.Site) bool { return s == leader }), err
}

// withoutLeader waits until those who are left have another leader and go on.
func (f *federation) withoutLeader(ctx context.Context, old *launch.Site, others []*launch.Site) error {
	if _, err := f.leader(ctx, others, old); err != nil {
		return err
	}
	return f.load.GoesOn(ctx)
}

func (f *federation) restartLeader(ctx context.Context, how string, down func(*launch.Container, context.Context) error) (string, error) {
	leader, others, err := f.lead(ctx)
	if err != nil {
		return "", err
	}
	if err := down(leader.Node, ctx); err != nil {
		return "", err
	}
	return how + " " + leader.Name, errors.Join(f.withoutLeader(ctx, leader, others), leader.Start(ctx), f.keepDistance(ctx))
}

func killAll(ctx context.Context, f *federation) (string, error) {
	for _, do := range []func(*launch.Site) error{
		func(s *launch.Site) error { return s.Node.Kill(ctx) },
		func(s *launch.Site) error { return s.Start(ctx) },
	} {
		var all errgroup.Group
		for _, s := range f.Sites {
			all.Go(func() error { return do(s) })
		}
		if err := all.Wait(); err != nil {
			return "", err
		}
	}
	return "killed all five", f.keepDistance(ctx)
}

// freezeLeader stops all threads of a leader. When it wakes it believes that it still leads,
// and must not answer by that. Seen from here, reads that ask no voters hardly ever do: they
// wait for the node's own outbox first, which only the new leader can take. So that is held
// in consensus (TestALateAnswerToAnEarlierHeartbeatIsNoWordForALeader).
func freezeLeader(ctx context.Context, f *federation) (string, error) {
	leader, others, err := f.lead(ctx)
	if err != nil {
		return "", err
	}
	if err := leader.Node.Pause(ctx); err != nil {
		return "", err
	}
	return "froze " + leader.Name, errors.Join(f.withoutLeader(ctx, leader, others), leader.Node.Unpause(ctx))
}

// isolateLeader loses all packets between the leader and the other sites. Open connections
// hang, as they do when a cable is cut.
func isolateLeader(ctx context.Context, f *federation) (string, error) {
	leader, others, err := f.lead(ctx)
	if err != nil {
		return "", err
	}
	if err := deafen(ctx, true, leader, others); err != nil {
		return "", err
	}
	from := f.load.Now()
	err = f.withoutLeader(ctx, leader, others)
	f.cuts = append(f.cuts, check.Cut{Site: leader.Name, From: from, To: f.load.Now()})
	return "cut " + leader.Name + " off", errors.Join(err, deafen(ctx, false, leader, others))
}

// deafen has a site and others hear nothing of each other, or all again. Packets are lost
// where they are received, so that no sender is told.
func deafen(ctx context.Context, deaf bool, one *launch.Site, others []*launch.Site) error {
	address, err := one.Node.Address(ctx, launch.WAN)
	if err != nil {
		return err
	}
	var theirs []string
	for _, s := range others {
		at, err := s.Node.Address(ctx, launch.WAN)
		if err != nil {
			return err
		}
		theirs = append(theirs, at.String())
		if err := drop(ctx, deaf, s, address.String()); err != nil {
			return err
		}
	}
	return drop(ctx, deaf, one, strings.Join(theirs, ","))
}

func drop(ctx context.Context, on bool, at *launch.Site, from string) error {
	pid, err := at.Node.PID(ctx)
	if err != nil {
		return err
	}
	change := map[bool]string{true: "--append", false: "--delete"}[on]
	said, err := exec.CommandContext(ctx, "nsenter", "--net", "--target", fmt.Sprint(pid), "--",
		"iptables", "--wait", change, "INPUT", "--source", from, "--jump", "DROP").CombinedOutput()
	if err != nil {
		return fmt.Errorf("change what %s hears: %w: %s", at.Name, err, said)
	}
	return nil
}

// fillDisk leaves no byte of room on a node's disk. The node must say so, promise nothing that
// it can't write, and go on by itself when there is room.
func fillDisk(ctx context.Context, f *federation) (string, error) {
	ballast := filepath.Join(f.small.Data, "ballast")
	file, err := os.Create(ballast)
	if err != nil {
		return "", err
	}
	for _, size := range []int{1 << 20, 4096} {
		for block := make([]byte, size); err == nil; {
			_, err = file.Write(block)
		}
		if !errors.Is(err, syscall.ENOSPC) {
			return "", errors.Join(err, file.Close())
		}
		err = nil
	}
	if err := file.Close(); err != nil {
		return "", err
	}
	err = until(ctx, func() error {
		said, err := f.small.API("", 5*time.Second).Do(ctx, http.MethodGet, "/readyz", nil, nil)
		if err == nil && !strings.Contains(string(said.Body), "no space left") {
			err = fmt.Errorf("%s has no room left, and says %s", f.small.Name, said.Body)
		}
		return err
	})
	if err == nil {
		err = f.load.GoesOn(ctx)
	}
	return "filled the disk of " + f.small.Name, errors.Join(err, os.Remove(ballast))
}
