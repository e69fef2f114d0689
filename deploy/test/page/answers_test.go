package page

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"starling/deploy/test/browser"
)

// screen is what a command shows at a terminal of 80 columns, in one line.
func (s loneSite) screen(command string) string {
	text, _ := s.run("script", "-qc", "stty cols 80; NO_COLOR=1 "+program+" "+command, "/dev/null")
	return strings.Join(strings.Fields(text), " ")
}

// inPython calls a method of a job. People see the job's short id.
func (s loneSite) inPython(job, method string) string {
	text, _ := s.run("python3", "-Bc", "import starling; print(starling.Client().job('"+job+"')."+method+"())")
	return strings.ReplaceAll(text, job, job[:13])
}

// explains wants the same first sentences from Python, the command line and the page.
func (s loneSite) explains(job, want string) {
	s.t.Helper()
	answer := s.inPython(job, "explain")
	assert.Regexp(s.t, want, answer)
	for _, command := range []string{"explain -v ", "jobs "} {
		first, _, _ := strings.Cut(s.screen(command+job), " job "+job)
		assert.Equal(s.t, answer, first)
	}
	finding, _, _ := strings.Cut(answer, " `starling ")
	s.tab.See(s.t, browser.Go("about:blank"), browser.Go(s.URL+"/#session/"+job), until(says(".lead", finding)))
	assert.NotContains(s.t, browser.Find[string](s.t, s.tab, `document.querySelector(".head").innerText`), "starling ", "the page has buttons")
}

func TestAllClientsAgreeOnWhyAJobFailedAndWhatItCost(t *testing.T) {
	s := loneSite{sites.Nodes[0].Node, t, open(t, "about:blank")}
	const crash = `sleep 0.3; test "$STARLING_ARRAY_INDEX" = 1 || { echo no WCS in obs-2026-03-01T10:00:00Z.fits >&2; exit 3; }`
	job, array := submit(t, "--site", "b", "--", "sh", "-c", crash), submit(t, "--site", "b", "--array", "1-2", "--", "sh", "-c", crash)
	s.exits(1, "wait", job, array)
	rerun := s.exits(0, "rerun", "--detach", "--failed", array)
	s.exits(1, "wait", rerun)
	for id, want := range map[string]struct{ why, cost string }{
		job:   {"^The job failed with exit status 3: no WCS.*fits. `starling logs --stderr", `EUR\.$`},
		array: {"^1 of 2 runs completed, 1 failed. Run 2 failed: no WCS.*--failed", `EUR\.$`},
		rerun: {"^1 of 2 runs completed, 1 failed. Run 2 failed: no WCS", "EUR. That includes"},
	} {
		s.tab.See(t, browser.Go("about:blank"), browser.Go(s.URL+"/#session/"+id), until(says(".facts dd", "The job cost ")))
		cost := s.inPython(id, "charged")
		assert.Regexp(t, want.cost, cost)
		s.tab.See(t, until(says(".facts dd", cost)))
		details := s.screen("jobs " + id)
		assert.Contains(t, details, cost)
		assert.NotContains(t, strings.Replace(details, cost, "", 1), "EUR", "there is no second figure")
		s.explains(id, want.why)
		assert.Contains(t, s.screen("logs "+id), "| no WCS")
		assert.Empty(t, s.exits(0, "logs", id), "scripts get only the standard output")
		assert.Regexp(t, "^job "+id, s.exits(0, "explain", id), "scripts read this")
	}
}

func TestAllClientsAgreeOnWhyAJobWaits(t *testing.T) {
	s := startLoneSite(t, "--capacity", "cores=2,memory=4,storage=10")
	failed := s.exits(0, "run", "--detach", "--array", "1-2", "--", "false")
	s.exits(1, "wait", failed)
	big := s.exits(0, "run", "--detach", "--name", "big", "--cores", "2", "--for", "8h", "--", "sleep", "600")
	defer s.exits(0, "cancel", big)
	job := s.exits(0, "run", "--detach", "--name", "wide-field", "--", "true")
	assert.Regexp(t, `The job waits at lone: .*JOB AHEAD .* big dev `, s.screen("explain -v --user dev wide-field"))
	assert.Contains(t, s.screen("explain"), "the newest job is "+job[:13])
	s.exits(2, "explain")
	assert.Regexp(t, `wide-field .* in [78]h`, s.screen("jobs"))
	assert.Regexp(t, `wide-field dev WAITING .* lone `, s.screen("jobs --all-users"))
	for _, id := range []string{job, s.exits(0, "run", "--detach", "--array", "1-2", "--", "true"), s.exits(0, "rerun", "--detach", "--failed", failed)} {
		s.exits(0, "hold", id)
		s.explains(id, "^The job is held(. Note: runs: 0 running, 2 waiting)?. `starling release")
	}
}
