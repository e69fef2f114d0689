package dispatch

import (
	"cmp"
	"maps"
	"slices"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/federation/text"
	"starling/node/broker/booking"
	"starling/node/broker/request"
	"starling/node/engine"
	"starling/node/store"
	"starling/node/workflow"
)

// admitEngines marks the engines of a registration that this node won't start, and gives it the kind of workflows if any
// is left. An engine's token opens its user's home, so it goes only to an executor that can read the homes anyway.
func admitEngines(builtIn bool, r *despatch.Registration) {
	r.Engines = slices.Clone(r.Engines)
	for i := range r.Engines {
		registered := &r.Engines[i]
		e := workflow.Of(*registered)
		if member, err := e.Check(); err != nil {
			registered.Unusable = member + ": " + err.Error()
		} else if e.NeedsHome() && !builtIn && r.Shared == nil {
			registered.Unusable = cmp.Or(registered.Unusable, "it submits steps as jobs, but its executor doesn't use shared.directory")
		}
		registered.Name, registered.Release, registered.Unusable = text.Line(registered.Name, maxName), text.Line(registered.Release, maxName), text.Line(registered.Unusable, maxTrouble)
	}
	if len(workflow.Usable(r.Engines)) > 0 {
		r.Kinds = request.AddOnce(slices.Clone(r.Kinds), ivoa.KindWorkflow)
	}
}

// Engines lists the workflow engines of the site's executors: first of those that are alive, and of these the oldest.
func (svc *Service) Engines() (all []despatch.Engine) {
	svc.Engine.Decide(func(tx *engine.Tx) {
		executors := slices.SortedFunc(maps.Values(svc.booking.Executors(tx)), func(x, y *booking.Executor) int { return store.CompareUUIDs(x.ID, y.ID) })
		for _, alive := range []bool{true, false} {
			for _, e := range executors {
				if e.Alive(tx.Now()) == alive {
					all = append(all, e.Registration.Engines...)
				}
			}
		}
	})
	return all
}

// startEngine prepares the engine that a workflow was offered, as its executor has it. A session that an earlier release
// has accepted names none.
func (svc *Service) startEngine(s *store.Session, w *ivoa.Workflow) (*workflow.Start, error) {
	engines := svc.registrationOf(s).Engines
	if i := slices.IndexFunc(engines, func(e despatch.Engine) bool { return slices.Contains(s.Data, request.EngineNeed(e.Name)) }); i >= 0 {
		engines = engines[i : i+1]
	}
	return svc.Workflows.Start(engines, w, s.ID, s.Attempt.Ref, s.Plan.Cores, s.Plan.Memory)
}

// registrationOf is that of the executor of a session's present attempt; zero if it is gone.
func (svc *Service) registrationOf(s *store.Session) (r despatch.Registration) {
	svc.Engine.Decide(func(tx *engine.Tx) {
		if e := svc.booking.Executors(tx)[s.Attempt.Executor]; e != nil {
			r = e.Registration
		}
	})
	return r
}
