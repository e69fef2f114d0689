package node

import (
	"fmt"
	"slices"
	"strconv"
	"time"

	"starling/api/ivoa"
	"starling/consensus"
	"starling/federation/text"
	"starling/node/broker/booking"
	"starling/node/engine"
	"starling/node/problem"
	"starling/node/site"
)

// When what waits for the log is more than what a busy node always has.
const (
	tooOld  = time.Minute
	tooMany = 10_000
)

// NoExecutor is the warning of a node that has no executor.
const NoExecutor = "no executor is connected, so nothing can run (starling executors lists the lost ones)"

// maxTrouble bounds what is shown of an executor's words, in bytes.
const maxTrouble = 200

// maxFault leaves room for a command with a path.
const maxFault = 500

// Warnings says, in words for people, what somebody should look at though the
// node takes work; nothing: all is well. Warnings that stop jobs at the whole site come first.
func (b *Broker) Warnings() []string {
	var list []string
	if err := b.site.DiskNearlyFull(); err != nil {
		list = append(list, fmt.Sprintf("the node makes no offers, and files of users and executors are refused: %v", err))
	}
	if err := b.site.SharedUnreachable(); err != nil {
		list = append(list, problem.Reason(err))
	}
	list = append(list, warningsOf(b.site.Record.Status())...)
	members := b.site.Record.Members()
	for _, name := range b.site.Record.Sites() {
		if !slices.Contains(members, name) {
			list = append(list, fmt.Sprintf("%s has not rejoined since the federation was recovered, and its money and signature wait for it; "+
				"if it is lost for good, run: starling nodes remove %[1]s", name))
		}
	}
	for _, rule := range b.booking.Failed.List() {
		list = append(list, fmt.Sprintf("rule %s of the site's policy failed for some requests, which were therefore denied", rule))
	}
	list = append(list, b.site.LocalUsers.Warnings()...)
	list = append(list, b.panicWarnings()...)
	list = append(list, b.Stores.Warnings()...)
	b.site.Engine.Decide(func(tx *engine.Tx) {
		list = append(list, b.loginWarnings(tx)...)
		list = append(list, idleness(tx, b.booking)...)
		if reasons := b.Dispatch.Unsent(tx); len(reasons) > 0 {
			list = append(list, number(len(reasons), "job can't send its results", "jobs can't send their results")+": "+reasons[0])
		}
	})
	return list
}

// idleness says why work waits, or would, though the node is well.
func idleness(tx *engine.Tx, pools *booking.Service) (list []string) {
	for _, c := range pools.Closures(tx) {
		if c.Covers(tx.Now()) {
			list = append(list, pools.ClosureMessage(c, pools.PoolName(tx, c.Executor), tx.Now(), ivoa.LevelWarn).Text)
		}
	}
	there := 0
	for _, e := range pools.Executors(tx) {
		if !e.Alive(tx.Now()) {
			continue
		}
		there++
		if e.Sick(tx.Now()) {
			list = append(list, fmt.Sprintf("executor %s is sick: %s (starling executors has the error)", text.Line(e.Registration.Name, maxTrouble), e.Fault.Cause))
		}
		if directory := e.Registration.Shared; directory != nil && directory.Lacks != "" {
			list = append(list, fmt.Sprintf("the shared directory at executor %s: %s", text.Line(e.Registration.Name, maxTrouble), directory.Lacks))
		}
		if e.Registration.InstallerFault {
			list = append(list, fmt.Sprintf("executor %s can't install Python packages: %s", text.Line(e.Registration.Name, maxTrouble), text.Line(e.Registration.NoRequirements, maxTrouble)))
		}
		for _, fault := range e.Registration.Faults {
			list = append(list, fmt.Sprintf("executor %s: %s", text.Line(e.Registration.Name, maxTrouble), text.Line(fault, maxFault)))
		}
		if trouble := text.Line(e.Registration.Trouble, maxTrouble); trouble != "" {
			list = append(list, fmt.Sprintf("executor %s: %s", text.Line(e.Registration.Name, maxTrouble), trouble))
		}
	}
	slices.Sort(list)
	if there == 0 {
		list = append(list, NoExecutor)
	}
	if n := pools.AwaitingRoom(tx); n > 0 {
		list = append(list, number(n, "job waits for room for its results", "jobs wait for room for their results")+": free disk space, or raise uploads.space (starling queue)")
	}
	if n := pools.Space.Stalled(tx); n > 0 {
		list = append(list, number(n, "job has more results to send", "jobs have more results to send")+" than there is room for: free disk space, or raise uploads.space")
	}
	if n := pools.WithoutExecutor(tx) + strandedInQueue(tx, pools); n > 0 {
		list = append(list, number(n, "job waits for an executor that can run it", "jobs wait for an executor that can run them")+"; none takes work (starling jobs --all-users)")
	}
	return list
}

// number says how many do something, in words that agree.
func number(n int, one, many string) string {
	if n == 1 {
		return "1 " + one
	}
	return strconv.Itoa(n) + " " + many
}

func warningsOf(s consensus.Status) (list []string) {
	age := site.Seconds(s.AgeSeconds).Round(time.Second)
	if s.Leader == "" {
		list = append(list, fmt.Sprintf(
			"the log of history and accounts has no leader that this node can reach: the node's copy may be %s old, and its records wait in the outbox", age))
	}
	oldest := site.Seconds(s.Outbox.OldestSeconds).Round(time.Second)
	if oldest > tooOld || s.Outbox.Depth > tooMany {
		list = append(list, fmt.Sprintf("%s for the log, the oldest for %s", number(int(s.Outbox.Depth), "record waits", "records wait"), oldest))
	}
	return list
}
