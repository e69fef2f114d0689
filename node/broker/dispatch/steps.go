package dispatch

import (
	"fmt"
	"slices"
	"strconv"

	"starling/api/despatch"
	"starling/node/broker/request"
	"starling/node/problem"
	"starling/node/store"
	"starling/scheduling"
)

// checkSteps refuses what makes no sense of how a task's steps went.
func checkSteps(steps []despatch.Step) error {
	if len(steps) > despatch.MaxSteps {
		return &problem.Problem{Code: problem.CodeInvalid, Field: "/steps", Detail: fmt.Sprintf("%d steps; a task can have at most %d", len(steps), despatch.MaxSteps)}
	}
	for i, step := range steps {
		if err := step.Check(); err != nil {
			return &problem.Problem{Code: problem.CodeInvalid, Field: "/steps/" + strconv.Itoa(i), Detail: err.Error()}
		}
	}
	return nil
}

// noteStep notes at a session how far a step of its task has come. The steps that the session
// had are shared with its earlier self.
func noteStep(s *store.Session, step despatch.Step) {
	if main, _ := request.IsMain(s, step.Action); !main || s.Steps == 0 {
		return
	}
	steps := slices.Clone(s.Attempt.Steps)
	at := slices.IndexFunc(steps, func(known despatch.Step) bool { return known.Action == step.Action })
	switch {
	case at < 0 && len(steps) < s.Steps:
		steps = append(steps, step)
	case at >= 0 && !step.End.IsZero():
		steps[at] = step
	}
	s.Attempt.Steps = steps
}

// noteUpdate notes what an update says of a step: that it has begun, or how it went.
func noteUpdate(s *store.Session, u despatch.Update, now scheduling.Instant) {
	switch {
	case u.Type == despatch.ActionStarted:
		noteStep(s, despatch.Step{Action: u.Action, Start: now.Time()})
	case u.Step != nil:
		noteStep(s, *u.Step)
	}
}

// stepsOf are the steps of a completion, or what was reported of them before.
func stepsOf(s *store.Session, c despatch.Completion) []despatch.Step {
	next := *s
	for _, step := range c.Steps {
		noteStep(&next, step)
	}
	return next.Attempt.Steps
}
