package files

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"starling/api/client"
	"starling/api/ivoa"
	"starling/api/wire"
	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/display"
	"starling/cmd/starling/internal/place"
	"starling/federation/identity"
)

// removeResults deletes all results of the job that session:JOB names, with those of its runs or steps.
func removeResults(
	ctx context.Context, a *cli.App, c *client.Client, p place.Place, recursive, evenIfNeeded bool,
) error {
	name := p.Bare()
	switch {
	case name == "":
		return fmt.Errorf("%s names no job; `starling jobs` lists yours", p)
	case strings.Contains(name, "/"):
		job, _, _ := strings.Cut(name, "/")
		return fmt.Errorf("%s: results are read-only; `starling rm -r session:%s` deletes all of them", p, job)
	case !recursive:
		return cli.Advise(p.String()+" is a directory", ivoa.RemedyRecursive, "; -r deletes all results of the job")
	}
	job, err := c.Find(ctx, name)
	if err != nil || job.ID == "" {
		return failedAt(p, cmp.Or(err, errors.New("there is no such job; `starling jobs` lists yours")))
	}
	if err := checkNewest(ctx, c, job); err != nil {
		return failedAt(p, err)
	}
	a.SayWhich(job)
	session, err := c.Session(ctx, job.ID)
	if err != nil {
		return failedAt(p, err)
	}
	r := resultRemover{app: a, client: c, at: p, evenIfNeeded: evenIfNeeded}
	if session.Array == nil {
		r.remove(ctx, session, false)
	}
	if _, isWorkflow := session.Executable.(*ivoa.Workflow); session.Array != nil || isWorkflow && len(r.failed) == 0 {
		r.removeParts(ctx, session)
	}
	if r.freed > 0 {
		cli.Say(a.Err, "deleted %s", display.Size(r.freed))
	}
	return errors.Join(r.failed...)
}

// checkNewest fails if a name has led to an older job because the site of the newest doesn't answer. Lists lack
// that site's jobs, but the history has them.
func checkNewest(ctx context.Context, c *client.Client, job client.Found) error {
	for _, m := range job.Missing {
		if m.Level != ivoa.LevelWarn { // that site doesn't serve this user
			continue
		}
		who, err := c.Whoami(ctx)
		if err != nil {
			return err
		}
		filter := client.HistoryFilter{User: who.User, At: m.Values["site"]}
		id, err := identity.ParseUUID(job.ID)
		if err == nil { // else it is a run that has never started
			filter.Since = time.UnixMilli(id.Milliseconds())
		}
		list, err := c.History(ctx, filter, true)
		if err != nil {
			return err
		}
		for _, attempt := range list.History {
			if attempt.Name == job.Name && string(attempt.Session) > job.ID {
				return fmt.Errorf("nothing was deleted: a newer job of this name is at %s, which doesn't answer; "+
					"try again later, or write session:%s if you mean the older job", attempt.Node, job.ID)
			}
		}
	}
	return nil
}

type resultRemover struct {
	app          *cli.App
	client       *client.Client
	at           place.Place
	evenIfNeeded bool
	freed        int64 // bytes
	failed       []error
}

// fail records an error once: several sites may refuse for the same reason.
func (r *resultRemover) fail(err error) {
	err = failedAt(r.at, err)
	if !slices.ContainsFunc(r.failed, func(known error) bool { return known.Error() == err.Error() }) {
		r.failed = append(r.failed, err)
	}
}

func (r *resultRemover) remove(ctx context.Context, s *ivoa.Session, siblings bool) {
	how := wire.DeleteResults{Siblings: siblings, EvenIfNeeded: r.evenIfNeeded}
	done, err := r.client.DeleteResults(ctx, s.UUID(), how)
	if err != nil {
		r.fail(err)
	}
	for _, stays := range done.Messages {
		r.fail(errors.New(stays))
	}
	r.freed += done.Bytes
}

// removeParts makes one request for each site, and for each of the arrays whose runs a rerun has kept. The newest
// array comes first, since a rerun needs the runs that it kept until its own results are deleted. A rerun that
// hasn't completed leaves them for the next try.
func (r *resultRemover) removeParts(ctx context.Context, whole *ivoa.Session) {
	list, err := r.client.Parts(ctx, whole.UUID(), time.Time{})
	if err != nil {
		r.fail(err)
		return
	}
	slices.SortStableFunc(list.Sessions, func(a, b *ivoa.Session) int { return cmp.Compare(b.PartOf, a.PartOf) })
	asked := map[[2]string]bool{}
	var left []string
	for _, part := range list.Sessions {
		switch group := [2]string{part.PartOf, part.Row().Site}; {
		case part.PartOf != whole.UUID() && whole.Phase != ivoa.SessionCompleted:
			left = append(left, part.PartOf)
		case client.Terminal(part.Phase) && !asked[group]:
			asked[group] = true
			r.remove(ctx, part, true)
		}
	}
	for _, array := range slices.Compact(left) {
		cli.Say(r.app.Err, "the rerun has not completed, so the results that it reuses from the original array are not deleted; `starling rm -r session:%s` deletes them", array)
	}
	for _, m := range list.Messages {
		if m.Level == ivoa.LevelWarn {
			r.fail(fmt.Errorf("some results may not have been deleted: %s", m.Text))
		}
	}
	if !client.Terminal(whole.Phase) {
		r.fail(errors.New("the array has not ended, so only the results of its finished runs can be deleted"))
	}
}
