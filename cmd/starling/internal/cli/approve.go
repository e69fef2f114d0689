package cli

import (
	"context"

	"starling/accounting"
	"starling/cmd/starling/internal/display"
)

// Approve gives an order that takes two sites, and prints done if it is in effect.
func (a *App) Approve(ctx context.Context, motion accounting.Motion, reason, done string) error {
	c, err := a.Connect()
	if err != nil {
		return err
	}
	decision, err := c.Approve(ctx, motion, reason)
	switch {
	case err != nil:
		return err
	case !decision.InEffect:
		return a.Unapproved(decision, "this is not in effect yet", decision.Messages)
	case a.ForPrograms():
		return a.WriteDocument(decision)
	}
	Say(a.Out, "%s", display.Clean(done))
	return nil
}

// Unapproved reports an order that waits for a second site. The command fails, so that no script takes it for done.
func (a *App) Unapproved(document any, state string, messages []string) error {
	if a.ForPrograms() {
		if err := a.WriteDocument(document); err != nil {
			return err
		}
	}
	Say(a.Err, "%s: two sites must approve the change", display.Clean(state))
	for _, m := range messages {
		Say(a.Err, "%s", display.Clean(m))
	}
	return ErrSaid
}
