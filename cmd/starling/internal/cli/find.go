package cli

import (
	"context"
	"fmt"
	"strings"

	"starling/api/client"
	"starling/api/ivoa"
	"starling/cmd/starling/internal/display"
)

// Find returns the UUID of the session that a user means: see client.Find. It says which one
// is meant by a name that several have.
func (a *App) Find(ctx context.Context, c *client.Client, typed string, phases ...ivoa.SessionPhase) (string, error) {
	found, err := a.FindWithAttempt(ctx, c, typed, phases...)
	return found.ID, err
}

// FindWithAttempt is Find for commands that tell the attempts of a session apart.
func (a *App) FindWithAttempt(ctx context.Context, c *client.Client, typed string, phases ...ivoa.SessionPhase) (client.Found, error) {
	found, err := a.FindQuietly(ctx, c, typed, phases...)
	if err == nil {
		a.SayWhich(found)
	}
	return found, err
}

// FindQuietly leaves SayWhich to its caller.
func (a *App) FindQuietly(ctx context.Context, c *client.Client, typed string, phases ...ivoa.SessionPhase) (client.Found, error) {
	if strings.TrimSpace(typed) == "" {
		return client.Found{}, Usage("a job's name or id is empty; is a variable unset?")
	}
	found, err := c.Find(ctx, typed, phases...)
	if err != nil {
		return found, err
	}
	if found.ID == "" {
		for _, m := range found.Missing {
			Say(a.Err, "! %s", display.Local(m.Text, a.Now()))
		}
		if offer := found.Declined; offer != nil {
			return found, fmt.Errorf("no accepted job named %q was found, only offer %s, which is %s", typed, offer.UUID(), offer.Phase)
		}
		return found, Usage("no job has the id or the name %q; `starling jobs` lists yours", typed)
	}
	return found, nil
}

// SayWhich says which job a name was taken to mean, if it could mean another.
func (a *App) SayWhich(found client.Found) {
	if found.Newest {
		Say(a.Err, "%s is job %s, the newest of that name", found.Name, found.ID)
	}
	for _, m := range found.Missing {
		if m.Level == ivoa.LevelWarn { // the other sites don't serve this user
			Say(a.Err, "! %s doesn't answer, and may have a newer job called %s; using %s", m.Values["site"], found.Name, found.ID)
		}
	}
}
