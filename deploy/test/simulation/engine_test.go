package simulation

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"time"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/node/config"
)

// A simulated workflow is a simulated program that first sends two steps over TES. The longer one outlasts it.

// stepInput is the content of a file that every step gets.
const stepInput = "go"

// sendTime is what an engine takes beyond its DURATION, to send its steps.
const sendTime = 2 * time.Second

func (s start) isEngine() bool { return s.env["WORKFLOW_PARAMETERS"] != "" }

// withEngine gives a site the simulated engine.
func withEngine(c *config.Config) {
	c.Engines = []config.Engine{{Name: "sim", Type: "SIM", Command: []string{"true", "{tes}", "{workflow}"}, Environment: map[string]string{"TOKEN": "{token}"}}}
}

// engines are those that a site's executors register. The node starts them at the worker only if that shares its directory.
func (s *site) engines() (all []despatch.Engine) {
	for _, e := range s.config.Engines {
		all = append(all, despatch.Engine{Name: e.Name, Type: e.Type, Command: e.Command, Environment: e.Environment})
	}
	return all
}

// workflowRequest names a workflow that nobody fetches: the engine reads only its parameters.
func workflowRequest(name string, command []string) string {
	return fmt.Sprintf(`{"schedule": {"requested": {"duration": "PT10M"}}, "executable": {"meta": {"name": %q}, "kind": %q, "type": "SIM",
		"url": "https://workflow.invalid/sim", "parameters": {"command": ["%s"], "environment": {"TAG": %q}}}}`,
		name, ivoa.KindWorkflow, strings.Join(command, `", "`), command[1])
}

// parse reads an executable. That of a workflow has the program in its parameters.
func (p *program) parse(executable []byte) error {
	err := json.Unmarshal(executable, p)
	if p.Entrypoint != "" {
		p.Command = append([]string{p.Entrypoint}, p.Command...)
	}
	if err != nil || p.Environment["WORKFLOW_PARAMETERS"] == "" {
		return err
	}
	return json.Unmarshal([]byte(p.Environment["WORKFLOW_PARAMETERS"]), p)
}

func (p *program) sendSteps(ctx context.Context, engine start) {
	token, isEngine := p.secrets["TOKEN"]
	if !isEngine {
		return
	}
	stored := "" // an argument that names a file in a store is an input of each step
	if last := p.Command[len(p.Command)-1]; ivoa.ParseLocation(last).Site() != "" {
		stored = fmt.Sprintf(`, {"path": "/input/table", "url": %q}`, last)
	}
	for _, duration := range []string{"3s", "70s"} {
		var step struct{ ID string }
		task := fmt.Sprintf(`{"inputs": [{"path": "/input/script", "content": %q}%s], "resources": {"cpu_cores": %d},
			"executors": [{"image": "sim", "command": ["sim", "%s/step", %q], "env": {"ENGINE": %q}}]}`, stepInput, stored, engine.cores, engine.tag, duration, engine.result())
		err := p.site.call(ctx, token.Reveal(), http.MethodPost, "/ga4gh/tes/v1/tasks", task, &step)
		p.site.f.note("%s sends step %s (error: %.300v)", engine, step.ID, err)
		if err != nil && ctx.Err() == nil {
			p.site.f.stepRefused(engine, err)
		}
	}
}
