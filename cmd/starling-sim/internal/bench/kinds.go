package bench

import "context"

// kind is a row of the report.
type kind struct {
	name  string
	do    func(*node, context.Context) error
	at    site                                // where it is done
	tes   bool                                // it needs GA4GH's Task Execution Service, which the first releases don't have
	alone bool                                // by one client
	busy  bool                                // while programs compute
	few   bool                                // a batch of them is enough
	first func(*node, context.Context) error  // as often, and not measured
	slurm func(*slurm, context.Context) error // does the same in a Slurm, if there is one
}

// kinds are what is measured, in this order: what was asked for is accepted, and what was accepted
// is polled for. A session is all of it. Direct requests and tasks are accepted at once, and wait
// for nobody; a page lists the latest tasks. Programs are tasks that the node itself runs, seen
// through to their end; one program at a time tells how long each takes. Busy asks are for offers
// while programs compute, and busy directs accept at once then; submissions are the programs that
// run meanwhile. Commands are `starling accept`, lists `starling jobs --all-pages`, and
// history `starling history --all-pages`, both of 10,000 sessions, from the start of the process to
// its end. Runs are `starling run`, and detached runs `starling run --detach`. Reads are of a session,
// at its node and at another. Slurm is driven by its commands, so it stands beside commands alone.
var kinds = []kind{
	{name: "asks", do: (*node).askForLater},
	{name: "accepts", do: (*node).acceptNext},
	{name: "polls", do: func(n *node, ctx context.Context) error { _, err := n.poll(ctx); return err }},
	{name: "sessions", do: (*node).session},
	{name: "direct", do: (*node).direct},
	{name: "one direct", do: (*node).direct, alone: true},
	{name: "commands", do: (*node).acceptByCommand, first: (*node).askForLater, alone: true, few: true, slurm: (*slurm).hold},
	{name: "lists", do: (*node).list, at: grown, alone: true, few: true},
	{name: "history", do: (*node).listAttempts, at: grown, alone: true, few: true},
	{name: "tasks", do: (*node).task, tes: true},
	{name: "pages", do: (*node).page, tes: true},
	{name: "programs", do: (*node).program, at: running, tes: true},
	{name: "one program", do: (*node).programAlone, at: running, tes: true, alone: true},
	{name: "runs", do: (*node).runByCommand, at: running, slurm: (*slurm).program},
	{name: "one run", do: (*node).runByCommand, at: running, alone: true, few: true, slurm: (*slurm).program},
	{name: "submissions", do: (*node).directToRun, at: full},
	{name: "detached runs", do: (*node).submitByCommand, at: full, slurm: (*slurm).submit},
	{name: "busy asks", do: (*node).askToRun, at: full, tes: true, busy: true},
	{name: "busy direct", do: (*node).directToRun, at: full, tes: true, busy: true},
	{name: "reads", do: (*node).read, at: paired, alone: true},
	{name: "reads elsewhere", do: (*node).readElsewhere, at: paired, alone: true},
}

// Kinds are the names of what can be measured.
func Kinds() (names []string) {
	for _, kind := range kinds {
		names = append(names, kind.name)
	}
	return append(names, shortKind, retriesKind, requirementsKind, filesKind, copiesKind, distanceKind, queueKind, scaleKind)
}
