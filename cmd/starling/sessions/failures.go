package sessions

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"starling/api/ivoa"
	"starling/cmd/starling/internal/display"
)

// maxReasons is how many different failures an array's summary has.
const maxReasons = 5

// withFoldedFailures replaces an array's messages about failed runs by one for each reason. It takes the reasons from
// the runs themselves, since the array knows only those of its own site.
func (r *runs) withFoldedFailures(messages []ivoa.Message) []ivoa.Message {
	if r.app.Verbose || r.lone() {
		return messages
	}
	labels := map[string]string{} // an index with its file or value
	for _, m := range messagesOf(&r.job.Component) {
		index, _, _ := strings.Cut(m.Values["run"], " ")
		labels[index] = m.Values["run"]
	}
	var reasons []string
	indices, isListed := map[string][]int{}, map[string]bool{}
	for _, run := range r.list {
		index, err := strconv.Atoi(run.Part)
		if err != nil || run.Phase != ivoa.SessionFailed {
			continue
		}
		reason := whyFailed(run)
		if indices[reason] == nil {
			reasons = append(reasons, reason)
		}
		indices[reason], isListed[run.UUID()] = append(indices[reason], index), true
	}
	messages = slices.DeleteFunc(messages, func(m ivoa.Message) bool { return m.FailedRun() != "" && isListed[m.Values["session"]] })
	slices.SortStableFunc(reasons, func(x, y string) int { return cmp.Compare(len(indices[y]), len(indices[x])) })
	for _, reason := range reasons[:min(len(reasons), maxReasons)] {
		messages = append(messages, ivoa.Message{Level: ivoa.LevelError, Text: runsText(indices[reason], labels) + " FAILED: " + reason})
	}
	if more := len(reasons) - maxReasons; more > 0 {
		messages = append(messages, ivoa.Message{Level: ivoa.LevelError, Text: "others failed for " + display.Many(more, "more reason") +
			": `starling jobs --part-of " + r.of + " --phase failed` lists them"})
	}
	return messages
}

// whyFailed is a job's last error, without the number of its attempt.
func whyFailed(job *ivoa.Session) string {
	messages := warnings(messagesOf(&job.Component))
	for _, level := range []ivoa.Level{ivoa.LevelError, ivoa.LevelWarn} {
		for _, m := range slices.Backward(messages) {
			switch {
			case m.Level != level:
			case m.Values["attempt"] != "" && m.Values["reason"] != "":
				return strings.TrimPrefix(m.Values["reason"], string(ivoa.SessionFailed)+": ")
			default:
				return m.Text
			}
		}
	}
	return "no reason was given"
}

// runsText is a subject with its verb. It names a few runs with their labels, and many by ranges of indices.
func runsText(indices []int, labels map[string]string) string {
	const maxLabelled, maxRanges = 3, 8
	slices.Sort(indices)
	if len(indices) > maxLabelled {
		return display.Many(len(indices), "run") + " (" + display.Some(rangesOf(indices), maxRanges) + ") have"
	}
	var names []string
	for _, index := range indices {
		names = append(names, cmp.Or(labels[strconv.Itoa(index)], strconv.Itoa(index)))
	}
	if len(names) == 1 {
		return "run " + names[0] + " has"
	}
	return "runs " + strings.Join(names, ", ") + " have"
}

// rangesOf writes ascending numbers as 1-4, 7.
func rangesOf(numbers []int) (ranges []string) {
	for len(numbers) > 0 {
		n := 1
		for n < len(numbers) && numbers[n] == numbers[0]+n {
			n++
		}
		one := strconv.Itoa(numbers[0])
		if n > 1 {
			one += "-" + strconv.Itoa(numbers[n-1])
		}
		ranges, numbers = append(ranges, one), numbers[n:]
	}
	return ranges
}
