package batch

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"starling/api/despatch"
	"starling/federation/backoff"
	"starling/federation/text"
)

// Register puts what the system has for this executor into its first registration. It returns
// an error where the system doesn't answer: then it has nothing yet.
func (b *Backend) Register(ctx context.Context, r *despatch.Registration) error {
	_, r.Estimates = b.System.(Estimator)
	r.EnforcesWalltime = b.keepsTime()
	room, err := b.ask(ctx)
	b.trouble = troubleOf(err)
	if err != nil {
		r.Trouble = b.trouble
		return err
	}
	b.room = room
	room.register(r)
	return nil
}

// ask asks the system what it has, within the limit.
func (b *Backend) ask(ctx context.Context) (Room, error) {
	ctx, cancel := context.WithTimeout(ctx, b.Timing.Answer)
	defer cancel()
	room, err := b.System.Room(ctx)
	room.Capacity = least(room.Capacity, b.Limit)
	room.groups = fabricOf(room.Machines, room.Capacity)
	room.Machines = sizes(room.Machines, room.Capacity)
	for i := range room.Away {
		room.Away[i] = least(room.Away[i], b.Limit)
	}
	room.Away = largest(room.Away)
	for i := range room.Expected {
		room.Expected[i].Free = least(room.Expected[i].Free, b.Limit)
	}
	return room, err
}

// least is a capacity within a limit; what is 0 of that limits nothing.
func least(c, limit despatch.Capacity) despatch.Capacity {
	bound := func(amount *int64, most int64) {
		if most > 0 {
			*amount = min(*amount, most)
		}
	}
	bound(&c.Cores, limit.Cores)
	bound(&c.Memory, limit.Memory)
	bound(&c.Storage, limit.Storage)
	bound(&c.GPUs, limit.GPUs)
	return c
}

func (r Room) register(in *despatch.Registration) {
	in.ListedImages, in.AwayMachines = r.ListedImages, r.Away
	in.Faults = r.Faults
	in.Trouble, in.Windows, in.MaxWalltimeSeconds = r.Trouble, r.Windows, int64(r.MaxWalltime/time.Second)
	if in.Fabric != nil {
		in.Fabric = &despatch.Fabric{Machines: r.groups}
	}
	in.Capacity, in.Machines, in.Expected, in.Attributes, in.Images = r.Capacity, r.Machines, r.Expected, r.Attributes, r.Images
}

// troubleOf is what the node's operators are told of an error of System.Room; "" for none.
func troubleOf(err error) string {
	if err == nil {
		return ""
	}
	if unusable, is := errors.AsType[Unusable](err); is {
		return text.Line(string(unusable), maxTrouble)
	}
	return troubled
}

// troubled is what they hear while the system doesn't answer.
const troubled = "the batch system isn't responding, so jobs have to wait; see the executor's log for details"

// maxTrouble is how many bytes of it a node shows.
const maxTrouble = 200

// Survey implements executor.Surveyor. While the system doesn't answer, what it had stays
// registered: what is submitted waits.
func (b *Backend) Survey(ctx context.Context, amend func(change func(*despatch.Registration))) {
	away := backoff.Backoff{Min: b.Timing.Soon, Max: b.Timing.Away}
	for pause := time.Duration(0); backoff.Sleep(ctx, pause); {
		room, err := b.ask(ctx)
		if ctx.Err() != nil {
			return
		}
		if err != nil {
			if away.Retries() == 0 {
				b.Logger.Warn("the batch system doesn't say what it has; it is asked again", "error", err)
			}
			if trouble := troubleOf(err); trouble != b.trouble {
				b.trouble = trouble
				amend(func(r *despatch.Registration) { r.Trouble = trouble })
			}
			pause = away.Next()
			continue
		}
		away.Reset()
		pause = b.Timing.Survey
		if len(room.Faults) > 0 { // an operator may be mending them, and waiting for the result
			pause /= 6
		}
		if b.trouble != "" || !room.like(b.room) {
			b.trouble, b.room = "", room
			amend(room.register)
		}
	}
}

// like reports whether two rooms are the same, but for when exactly something gets free.
func (r Room) like(other Room) bool {
	const moved = time.Minute
	return r.Capacity == other.Capacity && r.Trouble == other.Trouble && slices.Equal(r.Machines, other.Machines) && maps.EqualFunc(r.Attributes, other.Attributes, slices.Equal) && slices.Equal(r.Images, other.Images) &&
		r.MaxWalltime == other.MaxWalltime && slices.Equal(r.Windows, other.Windows) && slices.Equal(r.groups, other.groups) && slices.Equal(r.ListedImages, other.ListedImages) &&
		slices.Equal(r.Faults, other.Faults) && slices.Equal(r.Away, other.Away) && slices.EqualFunc(r.Expected, other.Expected, func(a, b despatch.Level) bool {
		now := time.Now()
		past := a.From.Before(now) && b.From.Before(now)
		return a.Free == b.Free && (past || a.From.Sub(b.From).Abs() < moved)
	})
}
