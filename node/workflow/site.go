package workflow

import (
	"fmt"
	"slices"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/federation/identity"
)

// Site is what the runs of workflows need of their node.
type Site struct {
	Node identity.NodeName
	// TES is the URL to which engines send the steps of workflows.
	TES string
	Key Key
}

// Start chooses, among an executor's engines, that for an attempt at a run.
func (s Site) Start(engines []despatch.Engine, w *ivoa.Workflow, session, attempt identity.UUID, cores, memory int64) (*Start, error) {
	e, err := Choose(Usable(engines), w)
	if err != nil {
		return nil, err
	}
	return &Start{Engine: e, Node: s.Node, TES: s.TES, Token: s.Key.token(session, attempt), Cores: cores, Memory: memory}, nil
}

// Of completes an engine that an executor has registered.
func Of(r despatch.Engine) Engine {
	return Complete([]Engine{{Name: r.Name, Type: r.Type, Versions: r.Versions, Command: r.Command, Environment: r.Environment, Outputs: r.Outputs, Exits: r.Exits}})[0]
}

// Usable returns those of the registered engines that work.
func Usable(registered []despatch.Engine) (all []Engine) {
	for _, r := range registered {
		if r.Unusable == "" {
			all = append(all, Of(r))
		}
	}
	return all
}

// Unusable says why an engine for a language doesn't work at any executor; "": there is no such engine.
func Unusable(registered []despatch.Engine, language string) string {
	for _, r := range registered {
		works := func(other despatch.Engine) bool { return other.Name == r.Name && other.Unusable == "" }
		if Of(r).Takes(language) && !slices.ContainsFunc(registered, works) {
			return fmt.Sprintf("its %s can't be used: %.300s", r.Name, r.Unusable)
		}
	}
	return ""
}
