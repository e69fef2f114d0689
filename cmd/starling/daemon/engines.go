package daemon

import (
	"slices"

	"starling/federation/identity"
	"starling/node/config"
	"starling/node/credentials"
	"starling/node/workflow"
)

// openEngines finds the engines that run workflows on this machine; nil where no programs run.
func openEngines(c config.Config) (*workflow.Site, error) {
	if !slices.Contains(c.Executors, "process") {
		return nil, nil
	}
	key, err := credentials.Derive(c.Data, "workflow engines")
	if err != nil {
		return nil, err
	}
	var engines []workflow.Engine
	for _, e := range c.Engines {
		engines = append(engines, workflow.Engine(e))
	}
	engines = slices.DeleteFunc(workflow.Complete(engines), func(e workflow.Engine) bool {
		return e.SendsSteps() && !c.Executor.Process.Network // it couldn't reach the node
	})
	return workflow.NewSite(identity.NodeName(c.Name), engines, c.URL, key), nil
}
