package dispatch

import (
	"slices"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/node/engine"
	"starling/node/store"
)

// startNotebook puts the program that starts Jupyter into the place of a notebook, unless the
// session's executor opens notebooks itself.
func (svc *Service) startNotebook(s *store.Session, asked *ivoa.ExecutionRequest) bool {
	n, is := asked.Executable.(*ivoa.JupyterNotebook)
	if !is {
		return false
	}
	leads, own := false, false
	svc.Engine.Decide(func(tx *engine.Tx) {
		e := svc.booking.Executors(tx)[s.Attempt.Executor]
		leads = e != nil && slices.Contains(e.Registration.Kinds, despatch.KindPorts)
		own = e != nil && slices.Contains(e.Registration.Kinds, despatch.KindNotebook)
	})
	if own || n.Image == nil && !leads {
		return false
	}
	asked.Executable = svc.Notebooks.Program(n, s.ID, s.Attempt.Ref)
	return true
}
