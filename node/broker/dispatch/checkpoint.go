package dispatch

import (
	"context"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/federation/text"
	"starling/node/broker/request"
	"starling/node/engine"
	"starling/node/store"
	"starling/scheduling"
)

// CheckpointAction stands for the checkpoint where an executor fetches the data of an action.
const CheckpointAction = "checkpoint"

// checkpointOf describes the checkpoint directory of a session's attempt; nil if its executor has none.
func (svc *Service) checkpointOf(s *store.Session) *despatch.Checkpoint {
	if !s.Attempt.Checkpoints {
		return nil
	}
	c := &despatch.Checkpoint{AtLimit: mayRequeue(s)}
	if svc.UserFiles != nil {
		c.MaxBytes = int64(svc.UserFileLimits.Largest)
	}
	if saved, has := s.Checkpoint.Upload(); has {
		c.Restore = &despatch.Stage{
			Kind: ivoa.KindSimpleData, SHA256: saved.SHA256, Here: true, Unpack: true,
			Location: request.StagedPath(s.Attempt.Ref, CheckpointAction) + "/checkpoint.tar",
		}
	}
	return c
}

// Uploading keeps an attempt's lease alive while its executor sends a checkpoint, until done is called.
func Uploading(ctx context.Context, svc *Service, caller identity.Caller, ref identity.UUID, fence uint64) (s *store.Session, done func(), err error) {
	var a *Attempt
	svc.Engine.Decide(func(tx *engine.Tx) {
		if a, err = svc.attemptFor(tx, caller, ref, fence); err == nil {
			s, a.heardOf = tx.Session(a.Session), tx.Now()
			a.Renew(tx.Now())
			a.Waiting++
		}
	})
	if err != nil {
		return nil, nil, svc.overdue(ctx, caller, ref, err)
	}
	return s, a.heard, nil
}

// SetCheckpoint durably makes an upload at this node the checkpoint of an attempt's session, unless that was cancelled.
func SetCheckpoint(ctx context.Context, svc *Service, caller identity.Caller, ref identity.UUID, fence uint64, archive despatch.Piece) error {
	location := ivoa.SentFile{Node: string(svc.Name), SHA256: archive.SHA256, Name: "checkpoint/"}.Location()
	err := svc.Engine.Do(ctx, func(tx *engine.Tx) error {
		a, err := svc.attemptFor(tx, caller, ref, fence)
		if err != nil {
			return err
		}
		a.heardOf = tx.Now()
		if s := tx.Session(a.Session); s.Checkpoint != location && !store.Terminal(s.Phase) {
			tx.Change(s, func(s *store.Session) {
				s.Checkpoint = location
				if wasPreempted(s) { // an executor may send many more while the program runs
					store.Tell(s, tx.Now(), ivoa.LevelInfo, "saved a checkpoint of {size}", "size", text.Bytes(float64(archive.Bytes)))
				}
			})
		}
		return nil
	})
	return svc.overdue(ctx, caller, ref, err)
}

// warnOfCheckpoint tells the user why an attempt's checkpoint was not saved, and what the next attempt gets instead.
func warnOfCheckpoint(s *store.Session, why string, now scheduling.Instant) {
	if why == "" {
		return
	}
	instead := "the next attempt starts without a checkpoint"
	if !s.Checkpoint.IsZero() {
		instead = "the next attempt gets the previous checkpoint"
	}
	store.Tell(s, now, ivoa.LevelWarn, "the checkpoint was not saved: {reason}; "+instead, "reason", text.Line(why, 1000))
}
