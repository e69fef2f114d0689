package delivery

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/federation/text"
	"starling/node/engine"
	"starling/node/events"
	"starling/node/problem"
	"starling/node/request"
	"starling/node/sessions"
	"starling/node/site"
	"starling/node/store"
	"starling/scheduling"
)

const (
	// batch is how many files are sent before it is written down that they have arrived, and
	// atOnce how many of them at a time, so that small ones aren't one round trip after the other.
	batch  = 64
	atOnce = 4
	// The pauses after a failure.
	shortest = scheduling.Second
	longest  = 5 * scheduling.Minute
)

// try sends what is left of a session's results, and decides what follows.
func (svc *Service) try(ctx context.Context, id identity.UUID) {
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	r := &round{stop}
	var s *store.Session
	svc.Engine.Decide(func(tx *engine.Tx) {
		rounds := *svc.memory.In(tx)
		if found := tx.Session(id); found != nil && found.Delivery != nil && rounds[id] == nil {
			s, rounds[id] = found, r
		}
	})
	if s == nil {
		return
	}
	err := svc.send(ctx, s, r)
	svc.Engine.Decide(func(tx *engine.Tx) {
		if (*svc.memory.In(tx))[id] != r { // it was cancelled, or is read anew
			return
		}
		delete(*svc.memory.In(tx), id)
		if s := tx.Session(id); ctx.Err() == nil {
			svc.settle(tx, s, err)
		}
	})
}

// send sends the files that haven't been tried yet.
func (svc *Service) send(ctx context.Context, s *store.Session, r *round) error {
	asked, err := svc.RequestOf(s)
	if err != nil {
		return err
	}
	kept, err := sessions.KeptOf(svc.sessions, s)
	if err != nil {
		return err
	}
	all, err := parcels(request.Sendings(asked), kept.Files, writable(asked))
	if err != nil {
		return problem.New(problem.CodeConflict, "%v", err)
	}
	d := *s.Delivery
	switch {
	case d.Files == 0:
		d.Files = len(all)
		svc.announce(s.ID, r, all)
	case d.Files != len(all):
		return problem.New(problem.CodeGone, "of the %d files that are to be sent, the site has %d left", d.Files, len(all))
	}
	sender := svc.senderFor(s, kept.Open)
	for {
		places := d.Left(batch)
		if len(places) == 0 {
			return nil
		}
		refused, why, err := sender.sendAll(ctx, all, places)
		if err != nil {
			return err
		}
		d.Tried(places, refused, why)
		svc.progress(s.ID, r, d)
		if len(refused) == len(places) && len(places) > 1 || len(d.Refused) > mostRefused { // the next ones would fare no better
			return nil
		}
	}
}

// mostRefused is how many files may be refused before a delivery is given up.
const mostRefused = 500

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
func (svc *Service) announce(id identity.UUID, r *round, all []Parcel) {
	var places []string
	for _, p := range all {
		if at := placeOf(p.Location); !slices.Contains(places, at) {
			places = append(places, at)
		}
	}
	svc.during(id, r, func(s *store.Session, d *store.Delivery) {
		if d.Files = len(all); d.Files > 0 {
			store.Tell(s, svc.Now(), ivoa.LevelInfo, "sending results to {places}: {files} files", "places", named(places), "files", strconv.Itoa(len(all)))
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
		svc.Hub.Pass(id, []events.Event{{
			Time: svc.Now().Time(), Type: events.EventProgress, Progress: &done, Message: fmt.Sprintf("%d of %d files sent", sent, now.Files),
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
	pause := min(shortest<<min(s.Delivery.Failures, 20), longest)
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
	svc.due(tx, s.ID, s.Delivery.Next)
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
	return !errors.As(err, &told) || told.Code == problem.CodeUnavailable
}

// reasonOf is an error in words for the session's user.
func reasonOf(err error) string {
	var told *problem.Problem
	if errors.As(err, &told) {
		return told.Detail
	}
	return err.Error()
}
