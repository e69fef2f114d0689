package bench

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"time"

	"starling/deploy/test/launch"
)

// site is what a node is started for.
type site int

const (
	polled  site = iota // by an executor of ours, which does nothing
	running             // programs, as many as there are
	full                // programs on 64 cores
	paired              // with another node of its federation
	grown               // has run manySessions
)

// manySessions are as many as one user has after some busy months.
const manySessions = 10_000

// sites are the nodes that run, one of each program.
type sites map[site][]*node

// nodes are those of a site, which are started if they don't run yet.
func (s sites) nodes(ctx context.Context, at site, o Options) ([]*node, error) {
	for _, program := range o.Programs[len(s[at]):] {
		n, err := at.start(ctx, program, o)
		if err != nil {
			return nil, fmt.Errorf("start %s: %w", program, err)
		}
		s[at] = append(s[at], n)
	}
	return s[at], nil
}

// keepFor stops the nodes that none of these kinds needs.
func (s sites) keepFor(kinds []kind) (err error) {
	for at, nodes := range s {
		if slices.ContainsFunc(kinds, func(k kind) bool { return k.at == at }) {
			continue
		}
		delete(s, at)
		for _, n := range nodes {
			err = errors.Join(err, n.stop())
		}
	}
	return err
}

// start starts a node, and warms it up.
func (s site) start(ctx context.Context, program string, o Options) (*node, error) {
	switch s {
	case running, full:
		cores := map[site]int{running: 1000, full: 64}[s]
		return startNode(ctx, program, o, "--executors", "process", "--set", "executor.process.images=alpine",
			"--capacity", fmt.Sprintf("cores=%d,memory=1000,storage=1000,gpus=0", cores))
	case paired:
		return startPair(ctx, program, o)
	}
	n, err := startNode(ctx, program, o, "--executors", "")
	if err != nil {
		return nil, err
	}
	if err := n.takeWork(ctx, o); err != nil {
		return nil, errors.Join(err, n.stop())
	}
	for ran := batch; s == grown && ran < manySessions; ran += batch {
		if _, err := o.put(ctx, n.does((*node).session)); err != nil {
			return nil, errors.Join(err, n.stop())
		}
	}
	return n, nil
}

// takeWork registers executors, and has them do some of it.
func (n *node) takeWork(ctx context.Context, o Options) error {
	registered, err := n.despatch.Register(ctx, worker)
	if err != nil {
		return err
	}
	n.executor = registered.UUID
	if err := n.crowd(ctx, o.Executors, o.Clients); err != nil {
		return fmt.Errorf("register executors: %w", err)
	}
	_, err = o.put(ctx, n.does((*node).session))
	return err
}

// startPair starts two nodes of one federation, and has the first offer what both are asked about.
func startPair(ctx context.Context, program string, o Options) (*node, error) {
	dir, err := os.MkdirTemp(o.Dir, "starling-bench-")
	if err != nil {
		return nil, err
	}
	federation, err := launch.NewFederation(program, dir, 2, usual...)
	if err != nil {
		return nil, errors.Join(err, os.RemoveAll(dir))
	}
	n, other := newNode(federation.Nodes[0].Node, dir, o), newNode(federation.Nodes[1].Node, "", o)
	if err := n.start(ctx); err != nil {
		return nil, err
	}
	if n.known, err = n.ask(ctx, process); err != nil { // of this node, since there is no other yet
		return nil, errors.Join(err, n.stop())
	}
	if err := other.start(ctx); err != nil {
		return nil, errors.Join(err, n.stop())
	}
	n.other = other
	if err := n.meet(ctx); err != nil {
		return nil, errors.Join(err, n.stop())
	}
	return n, nil
}

// meet waits until the other node can say what this one knows of a session.
func (n *node) meet(ctx context.Context) error {
	for deadline := time.Now().Add(patience); ; time.Sleep(lookAgain) {
		if err := n.readElsewhere(ctx); err == nil || time.Now().After(deadline) {
			return err
		}
	}
}
