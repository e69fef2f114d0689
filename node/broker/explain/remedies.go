package explain

import (
	"slices"
	"strings"

	"starling/accounting"
	"starling/api/despatch"
	"starling/api/ivoa"
)

// advise notes a remedy, and returns its advice for the answer.
func (t *teller) advise(kind, advice string, pairs ...string) string {
	r := ivoa.NewRemedy(kind, advice, pairs...)
	t.remedies = append(t.remedies, r)
	return r.Advice
}

// noteRemedyOf notes a message's remedy, in case the answer quotes the message.
func (t *teller) noteRemedyOf(m ivoa.Message) {
	if r, has := m.Remedy(); has {
		t.remedies = append(t.remedies, r)
	}
}

// remediesIn returns the noted remedies whose advice has become part of an answer.
func (t *teller) remediesIn(answer string) (all []ivoa.Remedy) {
	for _, r := range t.remedies {
		isRepeated := slices.ContainsFunc(all, func(other ivoa.Remedy) bool { return other.Advice == r.Advice })
		if strings.Contains(answer, r.Advice) && !isRepeated {
			all = append(all, r)
		}
	}
	return all
}

// exitNotFound is a shell's status for a program that doesn't exist.
const exitNotFound = 127

// adviseOn says what to do about a failure. logs names the job that has the errors, and again is the command that repeats it.
func (t *teller) adviseOn(f *Failure, logs, again string) string {
	rerun := []string{"job", t.ID.String()}
	if t.Session.Array != nil {
		rerun = append(rerun, "runs", "failed")
	}
	more := func(what, flag string) string {
		return t.advise(ivoa.RemedyRerun, "Use `starling "+again+"` with a larger "+flag+".", append(rerun, "more", what)...)
	}
	switch {
	case f.Cause == accounting.CauseTime:
		return more("time", "--for")
	case f.Cause == accounting.CauseMemory:
		return more("memory", "--memory")
	case f.Code == despatch.CodeSpace && !f.Retry:
		return more("storage", "--storage")
	case f.Code == exitNotFound:
		return t.advise(ivoa.RemedyResubmit, "Check the program's name, or give an --image that has the program.", "with", "image")
	case f.Code == despatch.CodeRequirements:
		return t.advise(ivoa.RemedyResubmit, "Correct the file of --requirements, and submit the job again with `starling run`.", "with", "requirements")
	case strings.Contains(f.Message, "No module named"): // a rerun would lack it again
		return t.advise(ivoa.RemedyResubmit, "Submit the job again with `starling run`: --workdir . uploads your own modules, and --requirements FILE installs packages. "+
			"If your script has a default for PYTHONPATH, add `--env PYTHONPATH=`.", "with", "modules")
	case f.Code > despatch.CodeWalltime: // the site's own codes
		return t.advise(ivoa.RemedyRerun, "`starling "+again+"` tries again.", rerun...)
	}
	return t.advise(ivoa.RemedyRerun, "`starling logs --stderr "+logs+"` prints the program's errors, and `starling "+again+"` tries again.", rerun...)
}
