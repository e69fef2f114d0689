package page

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/deploy/test/browser"
	"starling/deploy/test/launch"
)

// loneSite is a node that no other test gives work to.
type loneSite struct {
	*launch.Node
	t   *testing.T
	tab browser.Tab
}

func startLoneSite(t *testing.T, flags ...string) loneSite {
	tab := open(t, "about:blank")
	node, err := launch.NewNode(program, "lone", filepath.Join(t.TempDir(), "data"), flags...)
	require.NoError(t, err)
	require.NoError(t, node.Start())
	t.Cleanup(func() { assert.NoError(t, node.Stop(time.Minute)) })
	require.NoError(t, node.Ready(t.Context()))
	return loneSite{node, t, tab}
}

// run runs a client of the node, and returns its standard output and exit status.
func (s loneSite) run(name string, arguments ...string) (string, int) {
	client := exec.Command(name, arguments...)
	client.Env = append(os.Environ(), "STARLING_NODE="+s.URL, "HOME="+filepath.Dir(s.Data), "PYTHONPATH=../../../api/python")
	out, err := client.Output()
	if failed := new(exec.ExitError); errors.As(err, &failed) {
		s.t.Logf("%s: %s", arguments, failed.Stderr)
	}
	return strings.TrimSpace(string(out)), client.ProcessState.ExitCode()
}

func (s loneSite) exits(want int, arguments ...string) string {
	s.t.Helper()
	out, status := s.run(program, arguments...)
	require.Equal(s.t, want, status, arguments)
	return out
}

// siteQuestion is how the command line, the page and Python ask the same thing.
type siteQuestion struct{ command, method string }

func isItWell() siteQuestion    { return siteQuestion{"health", "health"} }
func howFullIsIt() siteQuestion { return siteQuestion{"nodes", "load"} }

// answers waits for some facts on a part of the page. Then the first line at a terminal and Python must give an answer.
func (s loneSite) answers(q siteQuestion, want, part string, facts ...string) {
	s.t.Helper()
	s.tab.See(s.t, browser.Go("about:blank"), browser.Go(s.URL+"/#"+part))
	for _, fact := range facts {
		s.tab.See(s.t, until(says(".lead, .sites td", fact)))
	}
	screen, _ := s.run("script", "-qc", "stty cols 300; "+program+" "+q.command, "/dev/null")
	firstLine, _, _ := strings.Cut(screen, "\r\n")
	assert.Contains(s.t, strings.ReplaceAll(firstLine, "`", ""), want)
	inPython, _ := s.run("python3", "-Bc", "import starling; print(starling.Client()."+q.method+"())")
	assert.Equal(s.t, firstLine, inPython)
}

func TestANodeWithoutExecutorsIsNeitherHealthyNorFull(t *testing.T) {
	s := startLoneSite(t, "--executors", "")
	s.answers(isItWell(), "Node lone needs attention: no executor is connected, so nothing can run "+
		"(starling executors lists the lost ones). Start an executor.", "node", "Node lone needs attention: no executor is connected")
	s.answers(howFullIsIt(), "Site lone can't run jobs: no executor is connected.", "sites", "no executor is connected")
	assert.NotContains(t, browser.Find[string](t, s.tab, `document.querySelector(".sites").innerText`), "full")
	assert.Equal(t, "the node at "+s.URL+" takes work", s.exits(0, "health"), "scripts read this")
	s.exits(1, "health", "--strict")
	assert.Contains(t, s.exits(1, "health", "--strict", "-o", "json"), `"answer": "Node lone needs attention`)
}

func TestAllClientsAgreeOnHealthAndLoad(t *testing.T) {
	s := startLoneSite(t, "--capacity", "cores=2,memory=4,storage=10")
	s.exits(0, "run", "--", "true")
	s.answers(isItWell(), "Node lone is healthy and accepts jobs.", "node", "Node lone is healthy and accepts jobs.")
	s.exits(0, "health", "--strict")

	job := s.exits(0, "run", "--detach", "--cores", "2", "--", "sleep", "600")
	s.answers(howFullIsIt(), "Site lone is full: 2 of 2 cores are in use, with 1 job running.", "sites", "2 of 2", "full · 1 running")
	assert.Regexp(t, `^NODE +STATE +CORES +MEMORY .*\nlone +alive +0/2 `, s.exits(0, "nodes"), "scripts read what is free")
	s.exits(0, "cancel", job)

	s.exits(0, "offers", "--cores", "2", "--for", "8h", "--", "true")
	s.answers(howFullIsIt(), "Site lone is idle: 0 of 2 cores are in use.", "sites", "0 of 2", "0 running")
	assert.NotContains(t, browser.Find[string](t, s.tab, `document.querySelector(".sites").innerText.toLowerCase()`), "storage")

	s.exits(0, "drain")
	s.answers(isItWell(), "Node lone is drained", "node", "Node lone is drained")
	s.tab.See(t, clickLink("nav a", "Help"), until(says("main pre", "starling login --node "+s.URL)))
}

func TestTheLogHasEachEventOfAJobOnce(t *testing.T) {
	s := startLoneSite(t)
	s.exits(1, "run", "--name", "crash", "--", "sh", "-c", "exit 3")
	later := s.exits(0, "run", "--detach", "--start", "tomorrow 22:00", "--name", "later", "--", "true")
	s.exits(0, "run", "--name", "many", "--array", "1-2", "--", "true")
	require.NoError(t, errors.Join(s.Stop(time.Minute), s.Start(), s.Ready(t.Context())))
	s.exits(0, "cancel", later)
	require.NoError(t, s.Stop(time.Minute))

	events := map[string]string{}
	for _, line := range regexp.MustCompile(`msg="job (\w+)" session=(\S+) user=dev`).FindAllStringSubmatch(s.Said(), -1) {
		events[line[2]] += line[1] + " "
	}
	assert.Equal(t, "accepted ended ", events[later], "a restart accepts no job again")
	delete(events, later)
	assert.Len(t, events, 4, "a job, an array and its two runs")
	for _, ofJob := range events {
		assert.Equal(t, "accepted started ended ", ofJob, s.Said())
	}
	assert.Contains(t, s.Said(), "name=crash outcome=FAILED exit=3")
}
