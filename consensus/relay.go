package consensus

import (
	"context"

	"starling/consensus/entries"
)

// Who asks to join knows some nodes of the federation, but not who leads it. So a
// node that doesn't lead passes such a request on, once.

// answerMembership answers a node that wants to join or leave, or has the leader
// do so.
func (r *admission) answerMembership(ctx context.Context, from string, request []byte) []byte {
	_, leader := r.raft.LeaderWithID()
	switch string(leader) {
	case "":
		return answer(answerNotLeader, 0)
	case r.id:
		return r.decide(ctx, from, request)
	}
	relayed := append(entries.AppendBytes([]byte{askRelayed}, []byte(from)), request...)
	data, err := r.forwarder.Forward(ctx, nodeOf(string(leader)), relayed)
	if err != nil || len(data) > AnswerBytes {
		return answer(answerUnknown, 0)
	}
	return data
}

// answerRelayed answers what a member passed on, as the leader or not at all. Who
// asked is believed of members alone.
func (r *admission) answerRelayed(ctx context.Context, through string, request []byte) []byte {
	if r.member(through) != nil {
		return answer(answerNotLeader, 0) // its own trouble, not that of who asked
	}
	data := entries.Reader{Data: request}
	from := data.Bytes()
	if data.Short || len(data.Data) == 0 {
		return answer(answerBad, 0)
	}
	if data.Data[0] == askLeave { // or any member could leave in another's name; the sender tries again at the leader
		return answer(answerNotLeader, 0)
	}
	return r.decide(ctx, string(from), data.Data)
}

func (r *admission) decide(ctx context.Context, from string, request []byte) []byte {
	switch request[0] {
	case askJoin:
		c, err := readCandidate(request[1:])
		if err != nil {
			return answer(answerBad, 0)
		}
		return answerOf(0, r.admit(ctx, from, c))
	case askLeave:
		data := entries.Reader{Data: request[1:]}
		node := data.Bytes()
		if data.Short || len(data.Data) > 0 {
			return answer(answerBad, 0)
		}
		return answerOf(0, r.release(ctx, from, string(node)))
	}
	return answer(answerBad, 0)
}
