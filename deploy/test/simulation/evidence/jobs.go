package evidence

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// job is what the logs say of a session, which may be only an offer.
type job struct {
	parent   string
	index    string // in its array
	name     string // that its user gave
	accepted bool
	ids      map[string]bool // of its traces, offer sets, holds and attempts
}

// findJobs reads the lines that name a session.
func (e *Evidence) findJobs() {
	idFields := regexp.MustCompile(`\b(?:OfferSet|Asked|Accepted|Ref|Hold|Bid|Added\+)=(?:\[[^\]]*|\S+)`)
	indexField := regexp.MustCompile(`\bPart\.Name=(\d+)\b`)
	for _, line := range e.entries {
		id := line.attribute("session")
		if len(id) != uuidLength {
			continue
		}
		if e.jobs[id] == nil {
			e.jobs[id] = &job{ids: map[string]bool{id: true}}
		}
		j, own := e.jobs[id], []string{line.attribute("ref"), line.attribute("hold"), line.attribute("offerSet")}
		j.parent = cmp.Or(j.parent, line.attribute("parent"))
		switch line.attribute("msg") {
		case "job accepted":
			j.accepted = true
			j.name = line.attribute("name")
		case "job changed":
			fields := line.attribute("fields")
			j.accepted = j.accepted || !strings.HasPrefix(line.attribute("phase"), "OFFERED")
			own = append(append(own, line.attribute("trace")), idFields.FindAllString(fields, -1)...)
			if index := indexField.FindStringSubmatch(fields); index != nil {
				j.index = index[1]
			}
		}
		for found := range idsIn(strings.Join(own, " ")) {
			j.ids[found] = true
		}
	}
	for id, j := range e.jobs {
		if j.index != "" && j.accepted && e.names[j.parent] != "" {
			e.name(id, e.names[j.parent]+"_"+j.index)
		}
	}
}

// find returns the sessions that an id or a name stands for. A run has one for each offer, and a failed submission none.
func (e *Evidence) find(wanted string) ([]string, error) {
	if array, index, isRun := strings.Cut(wanted, "_"); isRun {
		parent := cmp.Or(e.ids[array], array)
		runs := e.jobsWhere(func(j *job) bool { return j.parent == parent && j.index == index && index != "" })
		if len(runs) > 0 {
			return runs, nil
		}
	}
	if id, named := e.ids[wanted]; named {
		return strings.Fields(id), nil
	}
	if e.jobs[wanted] != nil {
		return []string{wanted}, nil
	}
	named := e.jobsWhere(func(j *job) bool { return j.name == wanted && wanted != "" && j.index == "" })
	switch len(named) {
	case 0:
		return nil, fmt.Errorf("no job has the id or name %q: look for one in %s", wanted, History+logSuffix)
	case 1:
		return named, nil
	}
	return nil, fmt.Errorf("%d jobs are called %s: %s", len(named), wanted, strings.Join(named, " "))
}

func (e *Evidence) jobsWhere(match func(*job) bool) (ids []string) {
	for id, j := range e.jobs {
		if match(j) {
			ids = append(ids, id)
		}
	}
	slices.Sort(ids)
	return ids
}

// idsOf returns all ids that belong to some sessions, or to their runs and steps. It leaves out a trace that another job
// has too, as all runs of an array do.
func (e *Evidence) idsOf(sessions []string) map[string]bool {
	ids, foreignTraces := map[string]bool{}, map[string]bool{}
	for _, id := range sessions {
		ids[id] = true
	}
	for id, j := range e.jobs {
		within := slices.Contains(sessions, id) || slices.Contains(sessions, j.parent)
		for own := range j.ids {
			switch {
			case within:
				ids[own] = true
			case j.accepted && len(own) == traceLength:
				foreignTraces[own] = true
			}
		}
	}
	for trace := range foreignTraces {
		delete(ids, trace)
	}
	return ids
}
