package page

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/deploy/test/browser"
)

// submitForm accepts the form's offer by a button, and returns the job once it has completed.
func submitForm(t *testing.T, tab browser.Tab, button string) string {
	t.Helper()
	tab.See(t, press("Show me where and when"), press(button), until(says(".head .phase", "completed")))
	return browser.Find[string](t, tab, `document.querySelector(".id code").innerText`)
}

// typeTheSame types what the form shows as the same in a terminal, and returns the job once it has completed.
func typeTheSame(t *testing.T, tab browser.Tab) string {
	t.Helper()
	shown, dir := browser.Find[[]string](t, tab, `[...document.querySelectorAll(".same pre")].map(e => e.textContent)`), t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(dir, "request.yaml"), []byte(shown[1]), 0o600))
	typed := exec.Command("sh", "-c", `starling() { shift; "$0" run --detach "$@"; }; job=$(`+shown[0]+`) && "$0" wait $job >&2 && printf %s $job`, program)
	typed.Dir, typed.Env, typed.Stderr = dir, append(os.Environ(), "STARLING_NODE="+sites.Nodes[0].URL, "HOME="+t.TempDir()), t.Output()
	job, err := typed.Output()
	require.NoError(t, err, shown[0])
	return string(job)
}

func TestTheFormAndItsCommandMakeTheSameRuns(t *testing.T) {
	open(t, "about:blank")
	starling(t, "cp", "-r", directory(t, map[string]string{"x [1].fits": "x", "y.fits": "y", "z.ms/table": "z", "model": "m"})+"/.", "home@a:picked/")
	earlier := submit(t, "--name", "earlier", "--site", "b", "--", "sh", "-c", "echo r > result.txt")
	starling(t, "wait", earlier)
	for name, c := range map[string]struct {
		command, button string
		prints          []string
		steps           []browser.Action
	}{
		"a range": {"echo $STARLING_ARRAY_INDEX", "Accept 2 runs", []string{"4", "5"}, []browser.Action{choose("A range"), fill("[name=range]", "4 - 5")}},
		"values":  {"echo {value}", "Accept 2 runs", []string{"NGC 1275", "M31"}, []browser.Action{choose("For each value"), fill("[name=values]", "NGC 1275\n\n M31 \n")}},
		"files": {`test -e "$STARLING_FILE" -a -e /input/model && basename "$STARLING_FILE"`, "Accept 3 runs", []string{"x [1].fits", "z.ms", "result.txt"}, []browser.Action{
			choose("For each file"), press("Pick the runs' files…"), press("picked"), labelled("Pick x [1].fits"), labelled("Pick z.ms"),
			press("Results of my jobs"), press("earlier"), labelled("Pick result.txt"), inDialog("Use these"), until(`!document.querySelector("dialog")`),
			press("Pick inputs…"), press("picked"), labelled("Pick model"), inDialog("Use these"), until(says(".files", "/input/model"))}},
		"inputs": {"cat /input/z.ms/table /input/result.txt /input/" + earlier + "/result.txt", "Accept", []string{"zr", "r"}, []browser.Action{
			press("Pick inputs…"), press("picked"), labelled("Pick z.ms"), press("Results of my jobs"), press("earlier"), labelled("Pick result.txt"),
			labelled("Pick earlier"), inDialog("Use these"), until(says(".files", "/input/"+earlier))}},
	} {
		t.Run(name, func(t *testing.T) {
			tab := open(t, sites.Nodes[0].URL+"/#run")
			tab.See(t, until(`document.querySelector("[name=command]")`), fill("[name=command]", c.command))
			tab.See(t, c.steps...)
			for _, job := range []string{typeTheSame(t, tab), submitForm(t, tab, c.button)} {
				printed := regexp.MustCompile(`(?m)^\d+: `).ReplaceAllString(starling(t, "logs", job), "") // without the run's number
				assert.ElementsMatch(t, c.prints, strings.Split(printed, "\n"))
			}
		})
	}
}

func TestRunAgainKeepsWhatTheFormHasNoFieldFor(t *testing.T) {
	tab, site := open(t, "about:blank"), sites.Nodes[1].Name
	laptop := directory(t, map[string]string{"old/fit.sh": "echo old", "new/fit.sh": "echo new", "old/a": "a", "old/b": "b"})
	starling(t, "cp", laptop+"/old/a", laptop+"/old/b", "home@a:again/")
	first := submit(t, "--site", site, "--placement", "greenest", "--proposal", "again", "--env", "BAND=infrared", "--retries", "2",
		"--data", "home@a:again/a", "--data", "home@a:again/b", "--workdir", laptop+"/old", "--", "true")
	tab.See(t, browser.Go(sites.Nodes[0].URL+"/#session/"+first), press("Run again"), until(says("form dd", "BAND")), labelled("Remove a"),
		chooseFiles(".drop input", laptop+"/new/fit.sh"), until(says(".drop li", "8 B")), fill("[name=command]", "echo $BAND /input/* $(cat b); sh fit.sh"))
	for _, job := range []string{typeTheSame(t, tab), submitForm(t, tab, "Accept")} {
		assert.Equal(t, "infrared /input/b b\nnew", starling(t, "logs", job))
		assert.Equal(t, first+",greenest,again,2,"+site, evaluate(t, tab, fmt.Sprintf(`const kept = await (await fetch("/sessions/%s/submission")).json();
			return [kept.request.rerunOf, kept.placement, kept.proposal, kept.retries, ...kept.sites]`, job)))
	}
}

func TestOneRunIsEditedAndRunAgainAsAJob(t *testing.T) {
	tab := open(t, "about:blank")
	array := submit(t, "--values", "M31,M33", "--", "echo", "{value}")
	starling(t, "wait", array)
	tab.See(t, browser.Go(sites.Nodes[0].URL+"/#session/"+array+"_2"), press("Run again"), until(`document.querySelector("[name=command]")?.value == "echo M33"`),
		fill("[name=command]", "echo alone"))
	assert.Equal(t, "alone", starling(t, "logs", submitForm(t, tab, "Accept")))
	tab.See(t, browser.Go(sites.Nodes[0].URL+"/#session/"+array), until(says("h2", "Runs")), press("Run again"),
		until(`document.querySelector("[name=values]")?.value == "M31\nM33\n"`), fill("[name=values]", "M31, M33, M51"))
	assert.Contains(t, starling(t, "logs", submitForm(t, tab, "Accept 3 runs")), "M51")
}

func TestAJobThatFollowsAnotherIsRepeatedAsItIs(t *testing.T) {
	tab := open(t, "about:blank")
	second := submit(t, "--after", submit(t, "--", "sleep", "1"), "--", "echo", "second")
	starling(t, "wait", second)
	tab.See(t, browser.Go(sites.Nodes[0].URL+"/#session/"+second), press("Run again"), until(says("dialog pre", "echo second")), inDialog("Run"),
		until(says("#say", "Submitted as a new job")))
}
