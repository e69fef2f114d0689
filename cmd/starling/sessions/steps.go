package sessions

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"starling/api/client"
	"starling/api/ivoa"
	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/display"
)

// quiet is how long no step begins or ends before those that the workflow waits for are named:
// one may hang. They are named again each time that this has doubled.
const quiet = 10 * time.Minute

// mostNamed is how many of them are.
const mostNamed = 5

// steps tells of the steps of a workflow.
type steps struct {
	app    *cli.App
	client *client.Client
	of     string
	line   *display.Progress
	told   map[string]ivoa.SessionPhase // of each, the phase that was told
	failed string                       // which step failed last, and why
	since  time.Time                    // all steps from before have ended, and that was told
	last   time.Time                    // when a step last began or ended
	quiet  time.Duration                // how long nothing happens before the live steps are named
}

func newSteps(a *cli.App, c *client.Client, of string, line *display.Progress) *steps {
	return &steps{app: a, client: c, of: of, line: line, told: map[string]ivoa.SessionPhase{}, quiet: quiet}
}

// follow looks at the steps until ctx ends: the more there are, the less often.
func (s *steps) follow(ctx context.Context) {
	for pause := time.Second; ; {
		select {
		case <-ctx.Done():
			return
		case <-time.After(pause):
		}
		began := time.Now()
		s.remind(s.look(ctx))
		pause = max(time.Second, 10*time.Since(began))
	}
}

// look says which steps have begun, and which have ended, and returns all. What can't be had now
// comes later.
func (s *steps) look(ctx context.Context) []*ivoa.Session {
	list, err := s.client.Parts(ctx, s.of, s.since)
	if err != nil {
		return nil
	}
	for _, step := range list.Sessions {
		s.tell(step)
	}
	if len(list.Messages) == 0 { // no site's are missing
		s.settle(list.Sessions)
	}
	return list.Sessions
}

// skew is how much the clocks of two sites may differ.
const skew = time.Minute

// settle notes which steps needn't be read again: a workflow can have many thousands.
func (s *steps) settle(all []*ivoa.Session) {
	var newest, oldest time.Time // of all, and of those that are live
	for _, step := range all {
		if step.Meta == nil {
			continue
		}
		made := step.Meta.Created.Time
		if made.After(newest) {
			newest = made
		}
		if !client.Terminal(step.Phase) && (oldest.IsZero() || made.Before(oldest)) {
			oldest = made
		}
	}
	if !oldest.IsZero() {
		newest = oldest
	}
	if settled := newest.Add(-skew); settled.After(s.since) {
		s.since = settled
	}
}

// tell says that a step has begun or ended, once.
func (s *steps) tell(step *ivoa.Session) {
	id := step.UUID()
	if begun := !step.Started.IsZero() || client.Terminal(step.Phase); begun && s.told[id] == "" {
		s.told[id] = ivoa.SessionRunning
		s.line.Say(titleOf(step) + ": begins")
	}
	if !client.Terminal(step.Phase) || s.told[id] == step.Phase {
		return
	}
	s.told[id] = step.Phase
	text := titleOf(step) + ": " + string(step.Phase)
	if !step.Started.IsZero() {
		text += " after " + display.Duration(step.Ended.Sub(step.Started.Time))
	}
	s.line.Say(text)
	why := ""
	if said := warnings(messagesOf(&step.Component)); len(said) > 0 {
		why = said[len(said)-1].Text
		s.line.Say("  " + why)
	}
	if step.Phase == ivoa.SessionFailed {
		s.failed = strings.TrimSuffix("step "+titleOf(step)+" failed: "+why, ": ")
	}
}

// remind says for which steps the workflow waits if nothing has happened for long, the oldest
// first.
func (s *steps) remind(all []*ivoa.Session) {
	var live []*ivoa.Session
	for _, step := range all {
		if !client.Terminal(step.Phase) {
			live = append(live, step)
		}
		for _, at := range []time.Time{sinceOf(step), step.Ended.Time} {
			if at.After(s.last) {
				s.last = at
			}
		}
	}
	now := s.app.Now()
	still := now.Sub(s.last)
	if still < quiet {
		s.quiet = quiet
	}
	if len(live) == 0 || still < s.quiet {
		return
	}
	s.quiet = 2 * still
	slices.SortStableFunc(live, func(a, b *ivoa.Session) int { return sinceOf(a).Compare(sinceOf(b)) })
	s.line.Say("the workflow is waiting for:")
	for _, step := range live[:min(len(live), mostNamed)] {
		s.line.Say(fmt.Sprintf("  %s: %s for %s, job %s", titleOf(step), step.Phase, display.Duration(now.Sub(sinceOf(step)).Truncate(time.Second)), step.UUID()))
	}
	if more := len(live) - mostNamed; more > 0 {
		s.line.Say(fmt.Sprintf("  and %d more: `starling jobs --part-of %s --phase accepted,waiting,running` lists them", more, s.of))
	}
}

// titleOf is what a step is called, and where it is.
func titleOf(step *ivoa.Session) string {
	name := step.Name()
	if name == "" {
		name = display.Ids([]string{step.UUID()})[0]
	}
	return name + at(factsOf(step).site)
}

// sinceOf is when a step began to run or, before that, to wait.
func sinceOf(step *ivoa.Session) time.Time {
	if step.Started.IsZero() && step.Meta != nil {
		return step.Meta.Created.Time
	}
	return step.Started.Time
}
