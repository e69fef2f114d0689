package consensus

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/hashicorp/raft"

	"starling/consensus/entries"
	"starling/federation/text"
)

// What one node asks another: a kind, and what it is about.
const (
	askSubmit  = 1 // a group -> how far the store is applied
	askIndex   = 2 // -> the index that a strong read waits for
	askJoin    = 3 // a Candidate -> it is a member
	askLeave   = 4 // a node -> it is none
	askRelayed = 5 // for whom, and an askJoin
	askTerm    = 6 // a server's id -> its term
	askSilent  = 7 // a server's id -> it doesn't answer this node either
	askApplied = 8 // an index -> this node's state has it
)

// What the other answers: one of these and a number.
const (
	answerDone      = 1
	answerNotLeader = 2
	answerGap       = 3 // with the sequence that is expected
	answerUnknown   = 4
	answerTooEarly  = 5
	answerBad       = 6 // what was asked makes no sense
	answerRefused   = 7 // and why, in words
)

const (
	// RequestBytes bounds a request: what a node submits at once, and its names.
	RequestBytes = submitBytes + accountingMost + 64<<10
	// AnswerBytes bounds an answer.
	AnswerBytes = 1024
	// wordsBytes bounds why something was refused.
	wordsBytes = 512
)

// ForNewcomers reports whether a request is one that a node may make that belongs
// to no federation yet: to be let in.
func ForNewcomers(request []byte) bool { return len(request) > 0 && request[0] == askJoin }

// KindOf names the kind of a request, for logs.
func KindOf(request []byte) string {
	kinds := [...]string{
		0: "unknown", askSubmit: "submit", askIndex: "index", askJoin: "join", askLeave: "leave", askRelayed: "relayed", askTerm: "term",
		askSilent: "silent", askApplied: "applied",
	}
	if len(request) == 0 || int(request[0]) >= len(kinds) {
		return kinds[0]
	}
	return kinds[request[0]]
}

// Answer answers a request of another node. from is that node's name, of which the
// caller has made sure. What this node can't answer as the leader it does not pass
// on, but for those who ask to join: they may know no leader.
func (r *Raft) Answer(ctx context.Context, from string, request []byte) []byte {
	ctx, cancel := context.WithTimeout(ctx, r.timing.Request)
	defer cancel()
	if len(request) == 0 || len(request) > RequestBytes {
		return answer(answerBad, 0)
	}
	switch request[0] {
	case askJoin, askLeave:
		return r.answerMembership(ctx, from, request)
	case askRelayed:
		return r.answerRelayed(ctx, from, request[1:])
	case askSubmit, askIndex:
		if r.raft.State() != raft.Leader { // it may not know yet who the members are
			return answer(answerNotLeader, 0)
		}
	case askTerm, askSilent, askApplied: // of any member, whoever leads
	default:
		return answer(answerBad, 0)
	}
	if err := r.member(from); err != nil {
		return answerOf(0, err)
	}
	switch request[0] {
	case askTerm:
		return r.ownTerm(string(request[1:]))
	case askSilent:
		_ = r.Strong(ctx) // the server's certificate may just have been revoked
		return answerOf(0, r.testify(ctx, string(request[1:])))
	case askApplied:
		return r.answerApplied(ctx, request[1:])
	case askSubmit:
		g, rest, err := entries.ReadGroup(request[1:])
		if err != nil || len(rest) > 0 {
			return answer(answerBad, 0)
		}
		g.Sender = from
		return answerOf(r.proposer.proposeInTurn(ctx, g))
	case askIndex:
		index, err := r.leaderIndex(ctx)
		return answerOf(entries.Sequence(index), err)
	}
	return answer(answerBad, 0)
}

// member refuses a node that has no server in the log.
func (r *core) member(node string) error {
	for _, s := range r.Servers() {
		if s.Node == node {
			return nil
		}
	}
	return entries.Refuse("%s is not a member of the log yet", node)
}

func answer(code byte, n uint64) []byte { return binary.AppendUvarint([]byte{code}, n) }

func answerOf(n entries.Sequence, err error) []byte {
	var gap *entries.GapError
	var refused *entries.Refusal
	switch {
	case err == nil:
		return answer(answerDone, uint64(n))
	case errors.As(err, &gap):
		return answer(answerGap, uint64(gap.Expected))
	case errors.As(err, &refused):
		return append(answer(answerRefused, 0), refused.Words[:min(len(refused.Words), wordsBytes)]...)
	case errors.Is(err, entries.ErrNotLeader):
		return answer(answerNotLeader, 0)
	case errors.Is(err, entries.ErrTooEarly):
		return answer(answerTooEarly, 0)
	}
	return answer(answerUnknown, 0)
}

// readAnswer is answerOf backwards; g is the group that was submitted.
func readAnswer(data []byte, g entries.Group) (uint64, error) {
	if len(data) < 2 || len(data) > AnswerBytes {
		return 0, fmt.Errorf("%w: an answer of %d bytes", entries.ErrUnknownOutcome, len(data))
	}
	n, size := binary.Uvarint(data[1:])
	if size <= 0 || size != len(data)-1 && data[0] != answerRefused {
		return 0, fmt.Errorf("%w: an answer that makes no sense", entries.ErrUnknownOutcome)
	}
	switch data[0] {
	case answerDone:
		return n, nil
	case answerNotLeader:
		return 0, entries.ErrNotLeader
	case answerGap:
		return 0, &entries.GapError{Store: g.Store, Expected: entries.Sequence(n), Got: g.First}
	case answerTooEarly:
		return 0, entries.ErrTooEarly
	case answerRefused:
		return 0, entries.Refuse("%s", plain(data[1+size:]))
	case answerBad:
		return 0, fmt.Errorf("%w: the leader can't read this node's requests", entries.ErrUnknownOutcome)
	}
	return 0, entries.ErrUnknownOutcome
}

// plain is what another node said as it may stand in a log or on a terminal.
func plain(words []byte) string { return text.Line(string(words), wordsBytes) }

// atLeader asks the leader: this node itself, or the other at most once.
func (r *core) atLeader(ctx context.Context, request []byte, g entries.Group, here func(context.Context) (uint64, error)) (uint64, error) {
	ctx, cancel := context.WithTimeout(ctx, r.timing.Request)
	defer cancel()
	_, id := r.raft.LeaderWithID()
	switch leader := string(id); leader {
	case "":
		return 0, entries.ErrNotLeader
	case r.id:
		return here(ctx)
	default:
		data, err := r.forwarder.Forward(ctx, nodeOf(leader), request)
		if err != nil {
			return 0, fmt.Errorf("%w: ask the leader %s: %w", entries.ErrUnknownOutcome, nodeOf(leader), err)
		}
		return readAnswer(data, g)
	}
}
