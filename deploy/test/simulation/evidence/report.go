package evidence

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// The bounds of a report, which must leave room in CI's output for other failures.
const (
	maxViolations     = 20
	maxWarnings       = 15
	maxStories        = 3
	maxStoryEntries   = 150
	maxHistoryEntries = 40
)

// Report returns the violations, the kinds of warnings, and the stories of the jobs that the violations or the test's output
// name. If they name none, it returns the end of the history and the story of the last job there.
func (e *Evidence) Report(output string) string {
	var history, violations []entry
	var failure strings.Builder
	for _, line := range e.entries {
		if line.source != History {
			continue
		}
		history = append(history, line)
		if strings.HasPrefix(line.text, "VIOLATION") {
			violations = append(violations, line)
			failure.WriteString(line.text + "\n")
		}
	}
	_, report, _ := strings.Cut(e.formatWithin(violations, maxViolations), "\n") // without the date
	if warnings := e.firstWarnings(); len(warnings) > 0 {
		report += "The first warning of each kind:\n" + e.formatWithin(warnings, maxWarnings)
	}
	jobs := e.jobsIn(failure.String() + output)
	if len(jobs) == 0 {
		end := history[max(len(history)-maxHistoryEntries, 0):]
		report += fmt.Sprintf("The failure names no job. These are the last %d of %d entries of the history:\n", len(end), len(history))
		report += e.formatWithin(end, maxHistoryEntries)
		jobs = e.lastJobIn(history)
	}
	for _, job := range jobs[:min(len(jobs), maxStories)] {
		story, err := e.Story(job, maxStoryEntries)
		if err != nil {
			story = err.Error() + "\n"
		}
		report += "\n" + story
	}
	if len(jobs) > maxStories {
		report += fmt.Sprintf("\nNo room for the stories of %.300s.\n", strings.Join(jobs[maxStories:], " "))
	}
	return report
}

// firstWarnings returns the first warning or error with each message, with the number of the others.
func (e *Evidence) firstWarnings() (first []entry) {
	counts := map[string]int{}
	for _, line := range e.entries {
		if !line.isLog() || !isWarning(line.text) {
			continue
		}
		message := line.attribute("msg")
		if counts[message] == 0 {
			first = append(first, line)
		}
		counts[message]++
	}
	for i, line := range first {
		if more := counts[line.attribute("msg")] - 1; more > 0 {
			first[i].text += fmt.Sprintf(" [%d more of this kind]", more)
		}
	}
	return first
}

// jobsIn returns the jobs that a text names, each once, line by line.
func (e *Evidence) jobsIn(text string) (jobs []string) {
	add := func(job string) {
		if !slices.Contains(jobs, job) {
			jobs = append(jobs, job)
		}
	}
	for line := range strings.Lines(text) {
		var wholes []string
		for _, name := range namesIn(line) {
			_, known := e.ids[name]
			switch {
			case known && strings.Contains(name, "_"): // a run's story is shorter than its array's
				add(name)
			case known:
				wholes = append(wholes, name)
			}
		}
		for id := range idsIn(line) {
			if e.jobs[id] != nil {
				add(cmp.Or(e.names[id], id))
			}
		}
		for _, name := range wholes {
			add(name)
		}
	}
	return jobs
}

func (e *Evidence) lastJobIn(history []entry) []string {
	for _, line := range slices.Backward(history) {
		if jobs := e.jobsIn(line.text); len(jobs) > 0 {
			return jobs[:1]
		}
	}
	return nil
}
