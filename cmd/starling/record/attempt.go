package record

import (
	"context"
	"fmt"

	"starling/api/client"
	"starling/cmd/starling/internal/cli"
	"starling/federation/identity"
)

// ofAttempt reads what is on record of the attempt that a user means: by its id, or by that
// of a session that has one only.
func ofAttempt[T any](a *cli.App, ctx context.Context, c *client.Client, typed string, read func(ref string) (T, error)) (got T, ref string, err error) {
	if id, err := identity.ParseUUID(typed); err == nil {
		if got, err := read(id.String()); !client.NotFound(err) {
			return got, id.String(), err
		}
	} else if ref, err := c.FindAttempt(ctx, typed); err != nil {
		return got, "", err
	} else if ref != "" {
		got, err := read(ref)
		return got, ref, err
	}
	session, err := a.Find(ctx, c, typed)
	if err != nil {
		return got, "", err
	}
	list, err := c.History(ctx, client.HistoryFilter{Session: session, Limit: 2}, false)
	switch {
	case err != nil:
		return got, "", err
	case len(list.History) == 0:
		explainArray(a, ctx, c, session)
		return got, "", fmt.Errorf("no attempt at job %s is on record", session)
	case len(list.History) > 1:
		return got, "", &several{session}
	}
	ref = string(list.History[0].HistoryRef)
	got, err = read(ref)
	return got, ref, err
}

// explainArray says why the history has nothing of a job, if the job is an array.
func explainArray(a *cli.App, ctx context.Context, c *client.Client, id string) {
	session, err := c.Session(ctx, id)
	if err == nil && session.Array != nil && !client.Single(session) {
		cli.Say(a.Err, "this job is an array, and only its runs have attempts; name a run, as in %s_INDEX", id)
	}
}

// several says that a session has several attempts, where one is wanted.
type several struct{ session string }

// Error says where they are listed.
func (s *several) Error() string {
	return fmt.Sprintf("job %s has several attempts; `starling history --job %s` lists them: give the id of one", s.session, s.session)
}
