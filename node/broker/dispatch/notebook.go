package dispatch

import (
	"cmp"
	"slices"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/notebook"
	"starling/node/store"
)

// startNotebook puts the program that starts Jupyter into the place of a notebook, unless the
// session's executor opens notebooks itself. It returns the program's secrets.
func (svc *Service) startNotebook(s *store.Session, asked *ivoa.ExecutionRequest) (secrets map[string]despatch.Token, started bool) {
	n, is := asked.Executable.(*ivoa.JupyterNotebook)
	if !is {
		return nil, false
	}
	r, site := svc.registrationOf(s), svc.Notebooks
	if slices.Contains(r.Kinds, despatch.KindNotebook) || n.Image == nil && !slices.Contains(r.Kinds, despatch.KindPorts) {
		return nil, false
	}
	if r.Jupyter != nil {
		site.Path = cmp.Or(r.Jupyter.Path, site.Path)
	}
	asked.Executable = site.Program(n, s.ID, s.Attempt.Ref)
	if p, is := asked.Executable.(*ivoa.Process); is && r.Jupyter != nil { // other executors don't know secrets
		secrets = map[string]despatch.Token{notebook.TokenVariable: despatch.NewToken(identity.NewSecret(p.Environment[notebook.TokenVariable]))}
		delete(p.Environment, notebook.TokenVariable)
	}
	return secrets, true
}
