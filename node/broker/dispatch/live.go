package dispatch

import (
	"cmp"
	"context"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/node/problem"
	"starling/node/store"
)

// mount says in a session's sequence where the directories lie that it mounts live. It returns
// errWithheld where there is one that it may not have any more, and the attempt has ended then.
func (svc *Service) mount(ctx context.Context, s *store.Session, sequence []despatch.Action) error {
	for _, action := range sequence {
		if action.Run == nil {
			continue
		}
		for _, v := range action.Run.Volumes {
			if v.Live == nil {
				continue
			}
			location := ivoa.ParseLocation(v.Live.Location)
			err := location.Err()
			if at, _ := location.Stored(); err == nil {
				*v.Live, err = svc.stores.Mount(ctx, s, at)
			}
			if err != nil {
				svc.withhold(s.Attempt.Ref, "couldn't start: "+cmp.Or(problem.Reason(err), "its directories can't be mounted"), problem.Is(err, problem.CodeUnavailable))
				return errWithheld
			}
		}
	}
	return nil
}
