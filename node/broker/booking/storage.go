package booking

import (
	"slices"

	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/broker/documents"
	"starling/node/engine"
	"starling/node/problem"
	"starling/node/store"
	"starling/scheduling"
)

// LeaveStorage notes what storage a session leaves behind as it ends. It
// is as the executor was told: from now on it has its time. Where nobody heard that
// the work began, new storage was never made; but what was there before may have
// been written to.
func (svc *Service) LeaveStorage(tx *engine.Tx, s *store.Session) {
	now := tx.Now()
	if s.Plan.Simulated || !store.Terminal(s.Phase) || s.Attempt.Ref.IsZero() {
		return
	}
	s.Storage = slices.Clone(s.Storage)
	for i := range s.Storage {
		st := &s.Storage[i]
		if s.Attempt.Running == 0 && !st.Existing {
			continue
		}
		if st.Until = st.Lasts(now); st.Until == 0 {
			continue
		}
		k := &store.Kept{Storage: *st, User: string(s.Owners.User.ID), Session: s.ID, Executor: s.Attempt.Executor}
		svc.KeepStorage(tx, k)
		tx.Store(func(disk *store.Tx) error { return disk.PutKept(k) })
	}
}

// KeepStorage counts kept storage in, until its time is up.
func (svc *Service) KeepStorage(tx *engine.Tx, k *store.Kept) {
	svc.state(tx).kept[k.ID] = k
	id := k.ID
	tx.At(k.Until, func(tx *engine.Tx) {
		now := tx.Now()
		if k := svc.state(tx).kept[id]; k != nil && now >= k.Until {
			delete(svc.state(tx).kept, id)
			tx.Store(func(disk *store.Tx) error { return disk.DeleteKept(id) })
		}
	})
}

// KeptGiB is how much storage is kept beyond its sessions' ends, or has been
// promised to be.
func (svc *Service) KeptGiB(tx *engine.Tx) (sum int64) {
	for _, k := range svc.state(tx).kept {
		sum += k.Size
	}
	largest := map[identity.UUID]int64{} // only one offer of a set can be accepted
	for _, s := range tx.Resident() {
		var size int64
		for _, st := range s.Storage {
			if st.Lasts(0) > 0 && st.Until == 0 && !st.Existing {
				size += st.Size
			}
		}
		if !s.In(store.StageOffered) {
			sum += size
		} else if size > largest[s.OfferSet] {
			sum += size - largest[s.OfferSet]
			largest[s.OfferSet] = size
		}
	}
	return sum
}

// Released marks in a copy of a session what storage has been released by now.
func Released(s *store.Session, now scheduling.Instant) *store.Session {
	over := func(st store.Storage) bool { return st.Until > 0 && now >= st.Until }
	if !slices.ContainsFunc(s.Storage, over) {
		return s
	}
	c := *s
	c.Storage = slices.Clone(s.Storage)
	for i := range c.Storage {
		c.Storage[i].Released = over(c.Storage[i])
	}
	return &c
}

// GoneStorage lists, by id, the storage of a session whose files are not its any
// more: it has been released, or a later session has had it.
func (svc *Service) GoneStorage(s *store.Session) map[string]bool {
	gone := map[string]bool{}
	svc.Engine.Decide(func(tx *engine.Tx) {
		for _, st := range s.Storage {
			if k := svc.state(tx).kept[st.ID]; st.Until > 0 && (tx.Now() >= st.Until || k != nil && k.Session != s.ID) {
				gone[st.ID.String()] = true
			}
		}
	})
	return gone
}

// Storage that a session has left can be used again by its owner's later ones: a
// request refers to it by its UUID, as that of a storage resource of its own or
// straight from a volume. It is mounted with what it holds, where it lies.

// RecallStorage finds the kept storage of the caller's that a request refers to, adds a
// storage resource for each that only a volume names, and lists it.
func (svc *Service) RecallStorage(tx *engine.Tx, caller identity.Caller, req *ivoa.ExecutionRequest) []*store.Kept {
	taken := map[string]bool{}
	for _, c := range documents.Walk(&req.Components) {
		taken[c.Base().Name()], taken[c.Base().UUID()] = true, true
	}
	var found []*store.Kept
	find := func(ref string) bool {
		id, err := identity.ParseUUID(ref)
		if err != nil {
			return false
		}
		k := svc.keptFor(tx, caller, id)
		if k == nil {
			return false
		}
		if !slices.Contains(found, k) {
			found = append(found, k)
		}
		return true
	}
	for _, s := range req.Storage {
		find(s.Base().UUID())
	}
	if req.Compute == nil {
		return found
	}
	for _, v := range req.Compute.Mounted().Volumes {
		v, ok := v.(*ivoa.SimpleVolumeMount)
		if !ok || taken[v.Resource] || !find(v.Resource) {
			continue
		}
		taken[v.Resource] = true
		s := &ivoa.SimpleStorageResource{}
		s.Kind, s.NeedMeta().UUID = ivoa.KindSimpleStorage, v.Resource
		req.Storage = append(req.Storage, s)
	}
	return found
}

// StorageUser is the accepted session that uses kept storage, or is to use it, but for
// the one given.
func (svc *Service) StorageUser(tx *engine.Tx, storage, but identity.UUID) *store.Session {
	for _, s := range tx.Resident() {
		if !s.In(store.StageOffered) && s.ID != but &&
			slices.ContainsFunc(s.Storage, func(st store.Storage) bool { return st.Existing && st.ID == storage }) {
			return s
		}
	}
	return nil
}

// MaySettleIn says why an offer can't be accepted: the storage that it was to
// use again is another's by now, or gone.
func (svc *Service) MaySettleIn(tx *engine.Tx, s *store.Session) error {
	for _, st := range s.Storage {
		if !st.Existing {
			continue
		}
		if other := svc.StorageUser(tx, st.ID, s.ID); other != nil {
			return problem.New(problem.CodeConflict, "storage %s is in use by job %s now; ask again when that job has ended", st.ID, other.ID)
		}
		if svc.state(tx).kept[st.ID] == nil {
			return problem.New(problem.CodeConflict, "storage %s has been released; ask again without it", st.ID)
		}
	}
	return nil
}

// keptFor finds storage that outlived a session of the caller's; nil: there is none.
func (svc *Service) keptFor(tx *engine.Tx, caller identity.Caller, id identity.UUID) *store.Kept {
	if k := svc.state(tx).kept[id]; k != nil && caller.User != "" && k.User == caller.User {
		return k
	}
	return nil
}

// RenameKept gives another user the storage that some sessions have left.
func (svc *Service) RenameKept(tx *engine.Tx, from, to string, sessions map[identity.UUID]bool) {
	for id, k := range svc.state(tx).kept {
		if k.User == from && sessions[k.Session] {
			renamed := *k
			renamed.User = to
			svc.state(tx).kept[id] = &renamed
			tx.Store(func(disk *store.Tx) error { return disk.PutKept(&renamed) })
		}
	}
}
