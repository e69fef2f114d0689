package daemon

import (
	"cmp"
	"context"

	"starling/api/despatch"
	"starling/federation/identity"
	"starling/node/config"
	"starling/node/credentials"
	"starling/node/workflow"
)

// openWorkflows says what engines need of this node.
func openWorkflows(c config.Config) (workflow.Site, error) {
	key, err := credentials.Derive(c.Data, "workflow engines")
	return workflow.Site{Node: identity.NodeName(c.Name), TES: c.URL, Key: key}, err
}

// findEngines finds this machine's workflow engines, for an executor that runs processes.
func findEngines(c config.Config, sandbox workflow.Sandbox, sandboxed bool) []despatch.Engine {
	var configured []workflow.Engine
	for _, e := range c.Engines {
		configured = append(configured, workflow.Engine(e))
	}
	found := workflow.Find(context.Background(), configured, sandbox)
	for i, e := range found {
		switch {
		case !sandboxed:
			found[i].Unusable = cmp.Or(e.Unusable, "its executor doesn't use bubblewrap")
		case workflow.Of(e).SendsSteps() && !c.Executor.Process.Network:
			found[i].Unusable = cmp.Or(e.Unusable, "it sends steps, and programs have no network (executor.process.network)")
		}
	}
	return found
}
