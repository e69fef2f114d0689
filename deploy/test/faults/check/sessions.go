package check

import (
	"bytes"
	"cmp"
	"encoding/json"
	"slices"
	"strings"
	"time"

	"starling/deploy/test/faults/load"
	"starling/federation/identity"
)

// sameEverywhere: every site tells the same (5), and has recorded all that it did (6).
func sameEverywhere(e *evidence, r *Report) {
	first := e.sites[0]
	r.Looked["objects that all sites tell"] = len(first.said)
	for _, t := range e.sites[1:] {
		for object, said := range first.said {
			if t.said[object] != said {
				r.broken(5, "%s: %s tells %.200s, and %s %.200s", object, first.site, said, t.site, t.said[object])
			}
		}
		if more := len(t.said) - len(first.said); more > 0 {
			r.broken(5, "%s tells %d objects more than %s", t.site, more, first.site)
		}
		if t.record.Entry == first.record.Entry && t.record.Sum != first.record.Sum {
			r.broken(5, "after entry %d %s has another record than %s", t.record.Entry, t.site, first.site)
		}
	}
	for _, a := range first.history {
		if a.Pending {
			r.broken(6, "attempt %s isn't in the log yet", a.HistoryRef)
		}
	}
}

// accepted: what somebody was told is accepted has ended (2).
func accepted(e *evidence, r *Report) {
	for id := range e.record.Accepted() {
		r.Looked["accepted sessions"]++
		s, known := e.sites[0].sessions[id]
		switch {
		case !known && e.endedAtLostSite(id):
		case !known:
			r.broken(2, "session %s was accepted, and is gone", id)
		case !terminal(s.Phase):
			r.broken(2, "session %s was accepted, and is still %s", id, s.Phase)
		}
	}
}

// follows reports whether a session can be in a phase after it was in another.
func follows(phase, before string) bool {
	switch before {
	case "OFFERED", phase:
		return true
	case "REJECTED", "EXPIRED", "COMPLETED", "FAILED", "CANCELLED":
		return false
	}
	return !slices.Contains([]string{"OFFERED", "REJECTED", "EXPIRED"}, phase)
}

// phases: no session was told to be in a phase that can't follow an earlier one (2). Answers
// are compared only if one came before the other was asked for.
func phases(e *evidence, r *Report) {
	told, taken := map[string][]*load.Op{}, e.taken()
	for _, o := range e.record.Ops {
		if o.Phase != "" && !taken[o.Object] && !e.cutOff(o) && slices.Contains([]load.Kind{load.Accept, load.Direct, load.Reject, load.Cancel, load.Read}, o.Kind) {
			told[o.Object] = append(told[o.Object], o)
		}
	}
	for id, ops := range told {
		r.Looked["sessions whose phases were told"]++
		for _, o := range ops {
			for _, later := range ops {
				if later.Call > o.Return && !follows(later.Phase, o.Phase) {
					r.broken(2, "session %s was %s at %s, and then %s at %s", id, o.Phase, o.Site, later.Phase, later.Site)
				}
			}
		}
	}
}

// lapses: no offer was accepted that had lapsed, and none had before its time (2), but to give
// way to another of its user's. What an earlier try without an answer may have done counts as
// done then.
func lapses(e *evidence, r *Report) {
	const slack = 2 * time.Second // for requests on their way, and for what clocks differ
	tried := map[string]time.Duration{}
	for _, o := range e.record.Ops {
		offer := e.record.Offers[o.Object]
		if o.Kind != load.Accept || offer == nil {
			continue
		}
		if first, before := tried[o.Object]; o.Outcome != load.Refused && (!before || o.Call < first) {
			tried[o.Object] = o.Call
		}
		gaveWay := bytes.Contains(o.Answer, []byte("you have accepted another offer, and there is no room for both"))
		if o.Phase == "EXPIRED" && !gaveWay && o.Return < offer.Asked+offer.GoodFor {
			r.broken(2, "offer %s was good for %s, and had lapsed after %s", o.Object, offer.GoodFor, o.Return-offer.Asked)
		}
	}
	for id := range e.record.Accepted() {
		offer := e.record.Offers[id]
		if offer == nil { // it was taken as it was asked for
			continue
		}
		r.Looked["accepted offers"]++
		if after := tried[id] - offer.Made; after > offer.GoodFor+slack {
			r.broken(2, "offer %s was good for %s, and accepted after %s", id, offer.GoodFor, after)
		}
	}
}

// alternatives: of one answer's offers of one site, one was accepted at most (1).
func alternatives(e *evidence, r *Report) {
	type set struct {
		id   string
		site identity.Tag
	}
	taken := map[set]string{}
	for id := range e.record.Accepted() {
		offer := e.record.Offers[id]
		uuid, err := identity.ParseUUID(id)
		if offer == nil || err != nil {
			continue
		}
		of := set{offer.Set, uuid.Owner()}
		if other := taken[of]; other != "" {
			r.broken(1, "sessions %s and %s are alternatives, and both were accepted", min(id, other), max(id, other))
		}
		taken[of] = id
	}
}

// keys: the same Idempotency-Key had the same done, once (2).
func keys(e *evidence, r *Report) {
	made := map[string]string{}
	for _, o := range e.record.Ops {
		if o.Kind != load.Direct || o.Outcome != load.Acknowledged {
			continue
		}
		r.Looked["keys of direct requests"]++
		if made[o.Key] = cmp.Or(made[o.Key], o.Object); made[o.Key] != o.Object {
			r.broken(2, "%s was asked twice with key %s, and made sessions %s and %s", o.Site, o.Key, made[o.Key], o.Object)
		}
	}
}

// strangers: nobody was let, or told whose it is (8).
func strangers(e *evidence, r *Report) {
	for _, o := range e.record.Ops {
		if o.Kind != load.Pry || o.Outcome == load.Unknown {
			continue
		}
		r.Looked["requests of strangers"]++
		if o.Outcome == load.Acknowledged {
			r.broken(8, "%s let a stranger use session %s", o.Site, o.Object)
		}
		if strings.Contains(string(o.Answer), load.UserPrefix) {
			r.broken(8, "%s told a stranger whose session %s is: %.200s", o.Site, o.Object, o.Answer)
		}
	}
}

// refusals: every NO says why (9).
func refusals(e *evidence, r *Report) {
	for _, o := range e.record.Ops {
		if o.Outcome != load.Refused {
			continue
		}
		r.Looked["refusals"]++
		var said struct {
			Detail string
			Meta   struct{ Messages []struct{ Message string } }
		}
		if o.Who == load.Executor.Name { // the despatch client has taken the detail out
			said.Detail = string(o.Answer)
		} else if err := json.Unmarshal(o.Answer, &said); err != nil {
			r.broken(9, "%s refused to %s %s with %d and no document: %.200s", o.Site, o.Kind, o.Object, o.Status, o.Answer)
			continue
		}
		if said.Detail == "" && (len(said.Meta.Messages) == 0 || said.Meta.Messages[0].Message == "") {
			r.broken(9, "%s refused to %s %s with %d and no reason: %.200s", o.Site, o.Kind, o.Object, o.Status, o.Answer)
		}
	}
}
