package consensus

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode"

	"github.com/hashicorp/raft"

	"starling/accounting"
	"starling/consensus/entries"
	"starling/consensus/statedb"
)

// A Candidate is a node that asks to be let in, as it says of itself. Its name is
// certain.
type Candidate struct {
	Server         Server
	Federation     string    // that its record is of; "" if of none
	Clock          time.Time // as the request was sent
	CommandVersion int       // the newest that it understands
}

// The longest name, id and address of a server, in bytes.
const (
	nameBytes    = 63
	addressBytes = 255
)

// admission lets nodes into the log, and takes them out.
type admission struct {
	*core
	admits   func(Candidate) error
	changing chan struct{} // holds one token while the members are changed
}

// Joined reports whether this node is a member of the log and hears its leader.
func (r *admission) Joined() bool {
	_, leader := r.raft.LeaderWithID()
	if leader == "" {
		return false
	}
	return slices.ContainsFunc(r.Servers(), func(s Server) bool { return s.ID == r.id })
}

// Join asks nodes, one after the other, to have this one let into the log, as a
// replica at first; one that has Joined asks for nothing. ErrRefused tells why the leader won't have it; anything else is worth
// another call, after a while. A member that hears no leader may have been taken
// out while it was down: it should call Join, too.
func (r *admission) Join(ctx context.Context, nodes []string) error {
	if r.Joined() {
		return nil
	}
	request := Candidate{
		Server: Server{ID: r.id, Node: r.node, Address: r.address()}, Federation: r.state.Origin().Lineage(),
		Clock: r.now(), CommandVersion: accounting.Version,
	}.encode()
	errs := []error{errors.New("no node that was asked could let this one into the log")}
	for _, node := range nodes {
		if node == r.node {
			continue
		}
		err := r.askToJoin(ctx, node, request)
		if err == nil || errors.Is(err, entries.ErrRefused) {
			return err
		}
		errs = append(errs, fmt.Errorf("ask %s: %w", node, err))
		if ctx.Err() != nil {
			break
		}
	}
	return errors.Join(errs...)
}

func (r *admission) askToJoin(ctx context.Context, node string, request []byte) error {
	ctx, cancel := context.WithTimeout(ctx, r.timing.Request)
	defer cancel()
	data, err := r.forwarder.Forward(ctx, node, request)
	if err == nil {
		_, err = readAnswer(data, entries.Group{})
	}
	return err
}

func (c Candidate) encode() []byte {
	data := entries.AppendBytes([]byte{askJoin}, []byte(c.Server.ID))
	data = entries.AppendBytes(data, []byte(c.Server.Address))
	data = entries.AppendBytes(data, []byte(c.Federation))
	data = binary.AppendUvarint(data, uint64(max(0, c.Clock.UnixMilli())))
	return binary.AppendUvarint(data, uint64(c.CommandVersion))
}

func readCandidate(data []byte) (c Candidate, err error) {
	r := entries.Reader{Data: data}
	c.Server.ID, c.Server.Address, c.Federation = string(r.Bytes()), string(r.Bytes()), string(r.Bytes())
	clock, version := r.Number(), r.Number()
	c.Server.Node, c.Clock, c.CommandVersion = nodeOf(c.Server.ID), time.UnixMilli(int64(clock)), int(version)
	if r.Short || len(r.Data) > 0 || clock > 1<<60 || version > 1<<30 {
		return Candidate{}, errors.New("no candidate")
	}
	return c, nil
}

// admit lets a node into the log, as the leader or not at all. One that is there
// keeps its vote; another server takes the place of the one that the node was before.
func (r *admission) admit(ctx context.Context, from string, c Candidate) error {
	if err := r.presentable(from, c); err != nil {
		return err
	}
	if r.raft.State() != raft.Leader {
		return entries.ErrNotLeader
	}
	if r.admits != nil {
		if err := r.admits(c); err != nil {
			return entries.Refuse("%s", err)
		}
	}
	return r.exclusively(ctx, func() error {
		if slices.ContainsFunc(r.Servers(), func(s Server) bool { return s.ID == c.Server.ID }) {
			return nil
		}
		alive := r.living()
		for _, s := range r.Servers() { // the member that passed the request on may have made it up
			if s.Node == from && alive(s) && r.responds(ctx, s.ID) {
				return entries.Refuse("a node called %s is in the federation already, and alive: names must be unique", from)
			}
		}
		r.log.Info("a node is let into the log", "server", c.Server.ID, "address", c.Server.Address)
		return r.AddReplica(ctx, c.Server)
	})
}

// presentable refuses what no member can be.
func (r *admission) presentable(from string, c Candidate) error {
	own := r.state.Origin().Lineage()
	switch {
	case c.Server.Node == "" || c.Server.Node == c.Server.ID || len(c.Server.Node) > nameBytes || !simple(c.Server.ID):
		return entries.Refuse("%.80q is no server", c.Server.ID)
	case c.Server.Node != from:
		return entries.Refuse("%s can't join for %s", from, c.Server.Node)
	case !simple(c.Server.Address) || len(c.Server.Address) > addressBytes:
		return entries.Refuse("%.80q is no address", c.Server.Address)
	case c.Federation != "" && own != "" && c.Federation != own && statedb.SameFederation(c.Federation, own):
		return entries.Refuse("the node's record is of %.80q, a majority of which was given up; starling debug recover --rejoin there lets it join anew as one of %s", c.Federation, own)
	case c.Federation != "" && own != "" && c.Federation != own:
		return entries.Refuse("this is federation %s, and the node's record is of %.80q; let it begin with an empty data directory", own, c.Federation)
	case c.CommandVersion < r.version():
		return entries.Refuse("the federation speaks version %d of the commands, the node only version %d; install a newer program there", r.version(), c.CommandVersion)
	}
	return nil
}

// simple is what names and addresses are made of.
func simple(text string) bool {
	return text != "" && len(text) <= nameBytes+addressBytes && !strings.ContainsFunc(text, func(c rune) bool {
		return c == '@' || c > unicode.MaxASCII || !unicode.IsGraphic(c) || c == ' '
	})
}

// exclusively has the members changed by one at a time.
func (r *admission) exclusively(ctx context.Context, change func() error) error {
	select {
	case r.changing <- struct{}{}:
	case <-ctx.Done():
		return ctx.Err()
	}
	defer func() { <-r.changing }()
	return change()
}
