package stageout

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"

	"starling/api/ivoa"
	"starling/federation/backoff"
	"starling/federation/identity"
	"starling/federation/text"
	"starling/node/broker/request"
	"starling/node/broker/sessions"
	"starling/node/engine"
	"starling/node/problem"
	"starling/node/site"
	"starling/node/store"
	"starling/scheduling"
)

const (
	// atOnce is how many files are sent to URLs at a time, so that small ones aren't one round trip
	// after the other.
	atOnce = 4
	// The pauses after a failure.
	shortest = scheduling.Second
	longest  = 5 * scheduling.Minute
)

// try sends what is left of a session's results, and decides what follows. It returns no error, since
// the back-off is stored with the session.
func (svc *Service) try(ctx context.Context, k key) error {
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	id, r := k.session, &round{stop}
	var s *store.Session
	svc.Engine.Decide(func(tx *engine.Tx) {
		rounds := *svc.memory.In(tx)
		switch found := tx.Session(id); {
		case found == nil || found.Delivery == nil || rounds[id] != nil:
		case found.Delivery.Next > tx.Now():
			svc.schedule(found)
		default:
			s, rounds[id] = found, r
		}
	})
	if s == nil {
		return nil
	}
	defer svc.Engine.Decide(func(tx *engine.Tx) { svc.endRound(tx, id, r) }) // or no round would follow a panic
	err := svc.send(ctx, s, r)
	svc.Engine.Decide(func(tx *engine.Tx) {
		if svc.endRound(tx, id, r) && ctx.Err() == nil {
			svc.settle(tx, tx.Session(id), err)
		}
	})
	return nil
}

// endRound reports false if the round has ended before, as when its session was cancelled or is read anew.
func (svc *Service) endRound(tx *engine.Tx, id identity.UUID, r *round) bool {
	rounds := *svc.memory.In(tx)
	if rounds[id] != r {
		return false
	}
	delete(rounds, id)
	return true
}

// openPlan returns the plan of a session's delivery. The caller closes its results.
func (svc *Service) openPlan(s *store.Session) (*plan, io.Closer, error) {
	asked, err := svc.RequestOf(s)
	if err != nil {
		return nil, nil, err
	}
	written, err := sessions.ResultsOf(svc.sessions, s)
	if err != nil {
		return nil, nil, err
	}
	results, err := openResults(written)
	if err != nil {
		_ = written.Close()
		return nil, nil, err
	}
	d := s.Delivery
	return &plan{results: results, sendings: request.Sendings(asked), volumes: writable(asked), legacy: d.Files > 0 && !d.Trees, failed: d.Failed}, written, nil
}

// send sends the results that haven't been tried yet.
func (svc *Service) send(ctx context.Context, s *store.Session, r *round) error {
	p, written, err := svc.openPlan(s)
	if err != nil {
		return err
	}
	defer written.Close()
	d := *s.Delivery
	if s.Crate && s.Part.During.IsZero() { // an engine would take a crate for an output of its step
		if err := svc.addCrates(ctx, s, r, p); err != nil {
			return err
		}
	}
	count, places, err := survey(ctx, p)
	switch {
	case err != nil:
		return err
	case d.Files == 0:
		d.Files, d.Trees = count, true
		svc.announce(s.ID, r, count, places)
	case d.Files != count:
		return problem.New(problem.CodeGone, "of the %d files to be sent, only %d remain at the site", d.Files, count)
	}
	b := &batcher{sender: svc.senderFor(s, p.results), delivery: d, save: func(d store.Delivery) { svc.progress(s.ID, r, d) }}
	absent := p.absent
	switch err := b.sendAll(ctx, p); {
	case err == errGivenUp:
	case err != nil:
		return err
	case len(absent) > 0 && b.delivery.Why == "":
		return p.missing(listed(absent[:min(len(absent), mostNamed)], len(absent)))
	}
	return nil
}

// survey reads a plan to its end, so that nothing is sent of one that is wrong. It returns how many
// parcels there are, and for which places.
func survey(ctx context.Context, p *plan) (count int, places []string, err error) {
	var root ivoa.Location
	for parcel, err := range p.parcels() {
		if err := cmp.Or(err, ctx.Err()); err != nil {
			return 0, nil, err
		}
		if count++; !parcel.root.IsZero() && parcel.root == root {
			continue
		}
		root = parcel.root
		if at := placeOf(cmp.Or(root, parcel.Location)); !slices.Contains(places, at) {
			places = append(places, at)
		}
	}
	return count, places, nil
}

// writable are the paths of the volumes to which a session could write.
func writable(request *ivoa.ExecutionRequest) (paths []string) {
	if request.Compute == nil {
		return nil
	}
	for _, v := range request.Compute.Mounted().Volumes {
		if v, ok := v.(*ivoa.SimpleVolumeMount); ok && v.Mode.Writable() {
			paths = append(paths, v.Path)
		}
	}
	return paths
}

// during changes a session while a round is under way.
func (svc *Service) during(id identity.UUID, r *round, edit func(s *store.Session, d *store.Delivery)) {
	svc.Engine.Decide(func(tx *engine.Tx) {
		if (*svc.memory.In(tx))[id] == r {
			change(tx, tx.Session(id), edit)
		}
	})
}

func change(tx *engine.Tx, s *store.Session, edit func(*store.Session, *store.Delivery)) *store.Session {
	return tx.Change(s, func(s *store.Session) {
		d := *s.Delivery
		s.Delivery = &d
		edit(s, &d)
	})
}

// announce says once where the results are sent.
func (svc *Service) announce(id identity.UUID, r *round, count int, places []string) {
	svc.during(id, r, func(s *store.Session, d *store.Delivery) {
		if d.Files, d.Trees = count, true; count > 0 {
			template := "sending results to {places}: {files} files"
			if count == 1 {
				template = strings.TrimSuffix(template, "s")
			}
			store.Tell(s, svc.Now(), ivoa.LevelInfo, template, "places", named(places), "files", strconv.Itoa(count))
		}
	})
}

// named lists a few places.
func named(places []string) string {
	if len(places) > mostNamed {
		return strings.Join(places[:mostNamed], ", ") + fmt.Sprintf(" and %d more places", len(places)-mostNamed)
	}
	return strings.Join(places, ", ")
}

// progress writes down how far the delivery is, and tells those who watch.
func (svc *Service) progress(id identity.UUID, r *round, now store.Delivery) {
	svc.during(id, r, func(_ *store.Session, d *store.Delivery) { *d = now })
	if left := now.Missing(); left > len(now.Refused) {
		sent := now.Files - left
		done := float64(sent) / float64(now.Files)
		svc.Hub.Pass(id, []engine.Event{{
			Time: svc.Now().Time(), Type: engine.EventProgress, Progress: &done, Message: fmt.Sprintf("%d of %d files sent", sent, now.Files),
		}})
	}
}

// settle decides what follows from a round: the session's end, or another round later.
func (svc *Service) settle(tx *engine.Tx, s *store.Session, err error) {
	if err == nil {
		s = tx.Change(s, func(s *store.Session) { s.Messages = store.WithoutMessage(s.Messages, tryingAgain) })
		svc.end(tx, s, s.Delivery.Why)
		return
	}
	now, why := tx.Now(), text.Line(reasonOf(err), maxReason)
	patience := scheduling.SpanOf(svc.Results.Patience)
	if !passing(err) {
		svc.end(tx, s, why)
		return
	}
	pause := backoff.Delay(shortest, longest, s.Delivery.Failures)
	var told *problem.Problem
	if errors.As(err, &told) {
		pause = max(pause, min(scheduling.SpanOf(told.RetryAfter), longest))
	}
	if now.Add(pause) >= s.Delivery.Since.Add(patience) {
		svc.end(tx, s, fmt.Sprintf("%s; given up after %s", why, text.Duration(svc.Results.Patience)))
		return
	}
	svc.Log.InfoContext(site.ThreadOf(s), "results can't be sent at present", "session", s.ID.String(), "why", why, "again", pause.Duration())
	s = change(tx, s, func(s *store.Session, d *store.Delivery) {
		if d.Failures++; d.Failures == tellAfter {
			store.Tell(s, now, ivoa.LevelWarn, tryingAgain,
				"end", ivoa.FormatInstant(d.Since.Add(patience).Time()), "reason", why)
		}
		d.Next = now.Add(pause)
	})
	svc.schedule(s)
}

const (
	// tellAfter is after how many failures in a row the user is told.
	tellAfter = 3
	// tryingAgain is what is told then, until it is over.
	tryingAgain = "results can't be sent at present, and are tried again until {end}: {reason}"
	maxReason   = 500 // bytes
)

// passing reports whether a file may arrive when it is sent again.
func passing(err error) bool {
	var told *problem.Problem
	if errors.As(err, &told) {
		return told.Code == problem.CodeUnavailable
	}
	return !errors.As(err, new(unheld))
}

// reasonOf is an error in words for the session's user.
func reasonOf(err error) string {
	var told *problem.Problem
	if errors.As(err, &told) {
		return told.Detail
	}
	return err.Error()
}
