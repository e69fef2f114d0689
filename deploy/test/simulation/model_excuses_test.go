package simulation

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"starling/federation/identity"
)

// An excuse names a fault and its site. "" is none.
type excuse string

func (e excuse) onlyIf(condition bool) excuse {
	if condition {
		return e
	}
	return ""
}

// anyExcuse returns the first excuse that some items have.
func anyExcuse[T any](items []T, of func(T) excuse) excuse {
	for _, item := range items {
		if why := of(item); why != "" {
			return why
		}
	}
	return ""
}

// A tally counts the cases of one check. One is excusable if it would have passed whatever the nodes did.
type tally struct{ cases, excusable, excused int }

// verdicts has the tallies of a run.
type verdicts struct {
	mu      sync.Mutex
	tallies map[string]tally
}

// judge counts one case of a check, and fails the test if the check is violated without an excuse.
func (sc *scenario) judge(j *job, check string, violated bool, why excuse, format string, args ...any) {
	sc.verdicts.mu.Lock()
	t := sc.tallies[check]
	if t.cases++; why != "" {
		if t.excusable++; violated {
			t.excused++
		}
	}
	sc.tallies[check] = t
	sc.verdicts.mu.Unlock()
	switch {
	case violated && why != "":
		sc.note("EXCUSED %s: %s, since %s", check, j, why)
	case violated:
		sc.violation(check, "%s: %s", j, fmt.Sprintf(format, args...))
		if j.id == "" {
			sc.alias("", j.String())
		} else {
			story := sc.a.quietly(j.owner, "explain "+j.id).text()
			if run := regexp.MustCompile(`has FAILED,\s+job\s+([\w-]+)`).FindStringSubmatch(story); run != nil {
				story += "\n" + sc.a.quietly(j.owner, "explain "+run[1]).text()
			}
			for _, arg := range args {
				if s, isStart := arg.(start); isStart && s.id != j.id { // a run, of which its array says too little
					story += "\n" + sc.a.quietly(j.owner, "explain "+s.id).text()
				}
			}
			sc.note("%s", story)
		}
	}
}

// report prints the tallies, in the form that explore.sh adds up.
func (sc *scenario) report() {
	for _, check := range slices.Sorted(maps.Keys(sc.tallies)) {
		t := sc.tallies[check]
		sc.t.Logf("judged: %d cases, %d excusable, %d excused: %s", t.cases, t.excusable, t.excused, check)
	}
}

// issuer returns the site that has made an id.
func (f *federation) issuer(id string) string {
	uuid, _ := identity.ParseUUID(strings.Split(id, "_")[0])
	for _, s := range f.sites {
		if identity.NodeName(s.name).Tag() == uuid.Owner() {
			return s.name
		}
	}
	return ""
}

// keepers returns the sites that have had a job or a run. Only the end of a run may ask, since it is remembered.
func (sc *scenario) keepers(owner user, id string) []string {
	if sc.kept[id] == nil {
		sites := []string{sc.issuer(id)}
		if sc.since(outage|sick|drained, time.Time{}) { // or nothing has an excuse
			text := strings.Join(strings.Fields(sc.a.quietly(owner, "explain "+id).out), " ")
			for _, found := range regexp.MustCompile(`(?:^\S+ \S+ at|it was accepted at|moved from (\w+) to) (\w+)`).FindAllStringSubmatch(text, -1) {
				sites = append(sites, found[1:]...)
			}
		}
		sc.kept[id] = sites
	}
	return sc.kept[id]
}

// route returns the sites that a start has depended on: those of its job, and of its run.
func (sc *scenario) route(j *job, s start) []string {
	return slices.Concat(sc.keepers(j.owner, j.id), sc.keepers(j.owner, s.id), []string{s.site})
}

// routes returns the sites that a job and any of its starts have depended on.
func (sc *scenario) routes(j *job) []string {
	sites := sc.keepers(j.owner, j.id)
	for _, s := range sc.startsWhere(j.owns) {
		sites = slices.Concat(sites, sc.route(j, s))
	}
	return sites
}

// commandExcuse returns the fault that may have failed a command. Unless its node was down, the message must name that
// fault (promise 9).
func (sc *scenario) commandExcuse(o outcome) excuse {
	return sc.messageExcuse(o.site, o.err, o.typed, o.typed.Add(o.took))
}

func (sc *scenario) messageExcuse(at, message string, from, to time.Time) excuse {
	var named []string
	for _, s := range sc.sites {
		if strings.Contains(message, s.name) {
			named = append(named, s.name)
		}
	}
	says := func(pattern string) bool { return regexp.MustCompile(pattern).MatchString(message) }
	return cmp.Or(
		sc.lasting(down, from, to, at),
		sc.fault(outage|drained|denying, from, to, named...),
		sc.hit(removed, time.Time{}, named...),
		sc.fault(down|unrecorded, from, to, at).onlyIf(len(named) > 0), // it is the others that seem to be gone
		cmp.Or(sc.fault(down, from, to, at), sc.noRecord(from, to, at)).onlyIf(says(`majority|leader|record`)),
		sc.fault(noSpace, from, to, at).onlyIf(says(`disk|space`)),
		sc.fault(unfinalised, from, to, sc.a.name).onlyIf(says(`finalise`)),
	)
}
