package evidence

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
	"time"
)

// Story returns what all nodes, executors and users did with a job, between the faults and the operator's commands. The job
// is an id or a name, with _INDEX for one run of an array. A story of more than maxEntries is cut; 0 is no limit.
func (e *Evidence) Story(job string, maxEntries int) (string, error) {
	sessions, err := e.find(job)
	if err != nil {
		return "", err
	}
	name, title := job, job
	if len(sessions) == 1 {
		name = cmp.Or(e.names[sessions[0]], job)
	}
	if e.ids[name] != "" {
		title = name + " (" + e.ids[name] + ")"
	}
	ids := e.idsOf(sessions)
	if len(sessions) == 0 {
		ids = e.tracesOfSubmission(name)
	}
	background := regexp.MustCompile(`^(FAULT |\w+@\w+# |all links work$|\w+ (starts|resumes|is restored)$)`)
	var story []entry
	for _, line := range e.entries {
		switch {
		case e.concerns(line, ids), line.source == History && slices.Contains(namesIn(line.firstLine()), name):
			story = append(story, line)
		case line.source == History && background.MatchString(line.text):
			line.text = line.firstLine()
			story = append(story, line)
		}
	}
	return "The story of " + title + "\n" + e.formatWithin(fold(story), maxEntries), nil
}

// All returns every entry of all sources, in order.
func (e *Evidence) All() string { return e.format(e.entries) }

// concerns reports whether an entry has one of a story's ids. The lines of other sessions, such as those that wait for the
// job, belong to it only by their trace or offer set, or if they are its array's.
func (e *Evidence) concerns(line entry, ids map[string]bool) bool {
	if !mentions(line.text, ids) {
		return false
	}
	other := line.attribute("session")
	if e.jobs[other] == nil {
		return true
	}
	for id := range e.jobs[other].ids {
		if ids[id] {
			return true
		}
	}
	for id := range ids {
		if j := e.jobs[id]; j != nil && j.parent == other {
			return true
		}
	}
	return false
}

func mentions(text string, ids map[string]bool) bool {
	for id := range idsIn(text) {
		if ids[id] {
			return true
		}
	}
	return false
}

// namesIn returns the words of a text that may be names of jobs. The start alice7[3] gives alice7_3 and alice7.
func namesIn(text string) (names []string) {
	for word := range strings.FieldsFuncSeq(text, func(r rune) bool { return strings.ContainsRune(" \t\n\"#(),.:;<=>", r) }) {
		name, index, isRun := strings.Cut(strings.TrimSuffix(word, "]"), "[")
		if isRun {
			names = append(names, name+"_"+index)
		}
		names = append(names, name)
	}
	return names
}

// tracesOfSubmission returns the traces of the requests that a job's user made while her failed command ran.
func (e *Evidence) tracesOfSubmission(name string) map[string]bool {
	failed := regexp.MustCompile(`^(\w+)@(\w+)[$#] .*\(exit [1-9]\d* after (\S+)\)$`)
	traces := map[string]bool{}
	for i, command := range e.entries {
		if command.source != History || !slices.Contains(namesIn(command.firstLine()), name) {
			continue
		}
		found := failed.FindStringSubmatch(command.firstLine())
		if found == nil {
			continue
		}
		user, node := found[1], found[2]
		took, _ := time.ParseDuration(found[3])
		typed := command.at.Add(-took - time.Millisecond) // both are rounded
		for _, line := range e.entries[:i] {
			if line.source == node && !line.at.Before(typed) && line.attribute("user") == user {
				traces[line.attribute("trace")] = true
			}
		}
	}
	return traces
}
