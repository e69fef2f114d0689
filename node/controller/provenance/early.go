package provenance

import (
	"context"
	"slices"

	"starling/api/crate"
	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/store"
)

// startsOnResults reports whether a job that reads others' results has just started. Runs are left out: there may be a million.
func startsOnResults(was, is *store.Session) bool {
	return was != nil && is != nil && was.Phase != is.Phase && is.Phase == ivoa.SessionRunning &&
		is.StoreAccess.ReadsResults && is.Array == nil && is.Part.Name == ""
}

// copySources stores the lineage of a running job's inputs, whose sites may be gone when it ends. It leaves to keep
// whatever it can't read.
func (svc *Service) copySources(ctx context.Context, id identity.UUID) error {
	s, err := svc.SessionOf(id)
	if err != nil {
		return nil
	}
	req, err := svc.RequestOf(s)
	if err != nil {
		return nil
	}
	j := crate.Job{Synced: req.Synced}
	addInputs(&j, req, nil, despatch.Provenance{})
	within, cancel := context.WithTimeout(ctx, keepTimeout)
	defer cancel()
	for _, text := range slices.Compact(j.Sources()) {
		q := &search{Service: svc, caller: svc.ownerOf(s), limit: maxJobs, skipFinal: true}
		if source, err := identity.ParseUUID(text); err == nil {
			_, _ = q.run(within, source)
		}
		if err := q.save(ctx, id, false); err != nil {
			return err
		}
	}
	return nil
}
