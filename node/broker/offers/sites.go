package offers

import (
	"slices"
	"strings"

	"starling/api/ivoa"
	"starling/federation/digest"
	"starling/federation/identity"
	"starling/node/problem"
	"starling/node/store"
	"starling/scheduling"
)

// Who asks may say which sites are to make offers.

// CheckSites checks that sites of these names exist. A peer that asks has checked them itself.
func (svc *Service) CheckSites(caller identity.Caller, names []identity.NodeName) error {
	if len(names) == 0 || len(caller.Via) > 0 {
		return nil
	}
	there := []identity.NodeName{svc.Name}
	if svc.AsksOthers(caller) {
		for _, s := range svc.Sites() {
			if !s.Self {
				there = append(there, s.Node)
			}
		}
	}
	for _, b := range svc.Brokers {
		there = append(there, b.Name)
	}
	slices.Sort(there)
	for _, name := range names {
		if !slices.Contains(there, name) {
			return &problem.Problem{Code: problem.CodeInvalid, Field: "site", Detail: "no site is called " + string(name) + "; there are " + listed(there)}
		}
	}
	return nil
}

// RemainingSites leaves the sites that have left the federation out of those that an earlier request named. If none
// remains it returns them all, so that the request is refused and doesn't run just anywhere.
func (svc *Service) RemainingSites(caller identity.Caller, named []identity.NodeName) []identity.NodeName {
	remaining := slices.DeleteFunc(slices.Clone(named), func(name identity.NodeName) bool { return svc.CheckSites(caller, []identity.NodeName{name}) != nil })
	if len(remaining) == 0 {
		return named
	}
	return remaining
}

// mayOffer reports whether a site is one of those that are to make offers.
func (q *Inquiry) mayOffer(site identity.NodeName) bool {
	return len(q.Sites) == 0 || slices.Contains(q.Sites, site)
}

func (q *Inquiry) wantedSites() string { return listed(q.Sites) }

func listed(names []identity.NodeName) string {
	texts := make([]string, len(names))
	for i, name := range names {
		texts[i] = string(name)
	}
	return strings.Join(texts, ", ")
}

// onlySites parts the nodes that may make offers from the others.
func (q *Inquiry) onlySites(known []digest.Known) (wanted []digest.Known, others []left) {
	if len(q.Sites) == 0 {
		return known, nil
	}
	for _, k := range known {
		if k.Self || q.mayOffer(k.Node) {
			wanted = append(wanted, k)
			continue
		}
		others = append(others, left{node: k.Node, reason: scheduling.Reason{Template: "not asked: the request is for {sites}", Values: map[string]string{"sites": q.wantedSites()}}})
	}
	return wanted, others
}

// putWantedFirst has a NO begin with the reasons of the sites that the request is for. That the others weren't asked is no reason.
func (q *Inquiry) putWantedFirst(set *store.OfferSet) {
	if len(q.Sites) == 0 || set.Yes() {
		return
	}
	var wanted, others []ivoa.Message
	for _, m := range set.Messages {
		switch {
		case m.Values["sites"] != "" && !q.mayOffer(identity.NodeName(m.Values["site"])):
			m.Level = ivoa.LevelInfo
			others = append(others, m)
		case m.Kind == messageNotAsked:
			wanted = append(wanted, ivoa.NewMessage(set.Created.Time(), ivoa.LevelError, m.Kind, strings.Replace(m.Template, "not asked: ", "", 1), pairsOf(m.Values)...))
		case m.Kind == messageAsked && m.Level == ivoa.LevelWarn && m.Values["site"] != "": // it has given no answer
			m.Level = ivoa.LevelError
			wanted = append(wanted, m)
		default:
			wanted = append(wanted, m)
		}
	}
	if len(wanted) > 0 {
		set.Messages = append(wanted, others...)
	}
}
