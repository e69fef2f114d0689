package tes

import (
	"encoding/json/v2"
	"fmt"

	"starling/api/ivoa"
)

// A session keeps the document by which its task was asked for, so that clients see it as
// they have sent it. What the inputs' contents were is kept once, among the user's files.

// keep writes a task as its session keeps it: sent are the locations of its inputs, of which
// those that came with their content have no URL.
func (t *Task) keep(sent []ivoa.Location) (ivoa.Raw, error) {
	kept := *t
	kept.Inputs = make([]Input, len(t.Inputs))
	for i, in := range t.Inputs {
		if in.Content != nil {
			in.Content, in.URL = nil, sent[i]
		}
		kept.Inputs[i] = in
	}
	text, err := json.Marshal(kept, json.Deterministic(true))
	return ivoa.Raw(text), err
}

// documentOf is the task as it was asked for; one that wasn't asked for by way of this
// service is described as if it were.
func documentOf(program *ivoa.Task) (t Task, err error) {
	if len(program.Origin) == 0 {
		return describe(program), nil
	}
	if err := json.Unmarshal(program.Origin, &t); err != nil {
		return t, fmt.Errorf("read the document of a task: %w", err)
	}
	return t, nil
}

// describe writes a session's program in the words of the standard.
func describe(program *ivoa.Task) Task {
	t := Task{Name: program.Name(), Tags: program.Labels}
	if program.Meta != nil {
		t.Description = program.Meta.Description
	}
	for _, step := range program.Steps {
		e := Executor{}
		var set ivoa.Setting
		switch step := step.(type) {
		case *ivoa.DockerContainer:
			e.Command, e.Env, set = step.Command, step.Environment, step.Setting
			if step.Entrypoint != "" {
				e.Command = append([]string{step.Entrypoint}, step.Command...)
			}
			if step.Image != nil && len(step.Image.Locations) > 0 {
				e.Image = step.Image.Locations[0]
			}
		case *ivoa.Process:
			e.Command, e.Env, set = step.Command, step.Environment, step.Setting
		}
		e.Workdir, e.Stdin, e.Stdout, e.Stderr, e.IgnoreError = set.Workdir, set.Stdin, set.Stdout, set.Stderr, set.IgnoreFailure
		t.Executors = append(t.Executors, e)
	}
	for _, result := range program.Results {
		t.Outputs = append(t.Outputs, Output{Path: result.Path, PathPrefix: result.Prefix, URL: result.Location})
	}
	return t
}
