package page

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	submitted "starling/api/submit"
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
		"values with signs": {"echo {value}", "Accept 4 runs", []string{`"M 31"`, "10,41", "@home", "1..3"}, []browser.Action{
			choose("For each value"), fill("[name=values]", "\"M 31\"\n10,41\n@home\n1..3")}},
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

// runAgain opens the form with a job that has ended.
func runAgain(t *testing.T, job string) browser.Tab {
	tab := open(t, "about:blank")
	loneSite{sites.Nodes[0].Node, t, tab}.run(program, "wait", job)
	tab.See(t, browser.Go(sites.Nodes[0].URL+"/#run/"+job), until(says("h1", "Run again")))
	return tab
}

func TestThePriceOfARepeatCountsTheRunsWhoseResultsAreGone(t *testing.T) {
	open(t, "about:blank")
	array := submit(t, "--array", "1-3", "--", "sh", "-c", "echo > result; test $STARLING_ARRAY_INDEX != 3")
	tab := runAgain(t, array)
	tab.See(t, press("Show me where and when"), until(says(".total", "Accept 1 run")))
	starling(t, "rm", "-r", "session:"+array+"_1")
	tab.See(t, press("Show me where and when"), until(says(".total", "Accept 2 runs")))
}

func TestAnEditedRangeKeepsItsLimitOfFailuresAndItsNumberedFiles(t *testing.T) {
	open(t, "about:blank")
	starling(t, "cp", "-r", directory(t, map[string]string{"f1": "one\n", "f2": "two\n", "f3": "three\n"})+"/.", "home@a:numbered/")
	tab := runAgain(t, submit(t, "--array", "1-2", "--max-failures", "2", "--data", "home@a:numbered/f{index}", "--", "cat", "/input/f{index}"))
	tab.See(t, choose("A range"), fill("[name=range]", "2-3"))
	job := submitForm(t, tab, "Accept 2 runs")
	assert.Contains(t, starling(t, "logs", job), "three")
	assert.Equal(t, "2", evaluate(t, tab, `return (await (await fetch("/sessions/`+job+`/submission")).json()).request.schedule.timing.maxFailures`))
}

func TestAJobWhoseStartHasPassedRunsAgainWithAllItsInputs(t *testing.T) {
	open(t, "about:blank")
	laptop := directory(t, map[string]string{"old/stars": "old ", "new/stars": "new"})
	start := time.Now().Add(3 * time.Second).UTC().Truncate(time.Second)
	tab := runAgain(t, submit(t, "--start", start.Format(time.RFC3339)+"/PT2S", "--data", laptop+"/old/stars", "--", "cat", "/input/stars"))
	tab.See(t, until(fmt.Sprint("Date.now() > ", start.UnixMilli()+2000)), chooseFiles(".drop input", laptop+"/new/stars"),
		until(says("#say", "The earlier input of that name stays")), fill("[name=command]", "cat /input/stars stars"))
	assert.NotContains(t, browser.Find[string](t, tab, `document.querySelector(".same").textContent`), "start:")
	assert.Equal(t, "old new", starling(t, "logs", submitForm(t, tab, "Accept")))
}

func TestAnInputIsAddedToAJobThatHadOne(t *testing.T) {
	open(t, "about:blank")
	starling(t, "cp", "-r", directory(t, map[string]string{"one": "1", "two": "2"})+"/.", "home@a:added/")
	tab := runAgain(t, submit(t, "--data", "home@a:added/one", "--", "sh", "-c", "cat /input/*"))
	tab.See(t, press("Pick inputs…"), press("added"), labelled("Pick two"), inDialog("Use these"), until(says(".files", "/input/two")))
	assert.Equal(t, "12", starling(t, "logs", submitForm(t, tab, "Accept")))
}

func TestAJobAndItsFormShowItsCostLimit(t *testing.T) {
	open(t, "about:blank")
	job := submit(t, "--max-cost", "12.3456", "--", "true")
	runAgain(t, job).See(t, until(says("form dd", "--max-cost 12.3456")), browser.Go(sites.Nodes[0].URL+"/#session/"+job), until(says("dd", "12.3456 ")))
}

func TestThePageGivesItsOwnAdviceWhereItHasAWay(t *testing.T) {
	tab := open(t, sites.Nodes[0].URL+"/#help")
	for remedy, want := range map[string]string{
		`{kind: "rerun", advice: "Any $& words."}`:                            "It failed.",
		`{kind: "rerun", advice: "Any $& words.", values: {more: "memory"}}`:  "It failed. Run it again with more memory.",
		`{kind: "rerun", advice: "Any $& words.", values: {more: "storage"}}`: "It failed. Any $& words.",
		`{kind: "constructor", advice: "Any $& words."}`:                      "It failed. Any $& words.",
		`{kind: "rerun"}`: "It failed. Any $& words.",
		`undefined`:       "It failed. Any $& words.",
	} {
		assert.Equal(t, want, evaluate(t, tab, `return (await import("/page/advice.js")).withOwnAdvice("It failed. Any $& words.", [`+remedy+`])`), remedy)
	}
	failed := submit(t, "--", "false")
	tab.See(t, browser.Go(sites.Nodes[0].URL+"/#session/"+failed), until(says(".lead", "exit status 1")))
	assert.NotContains(t, browser.Find[string](t, tab, `document.querySelector(".lead").innerText`), "starling")
	job := submit(t, "--", "python3", "-c", "import absent")
	tab.See(t, browser.Go(sites.Nodes[0].URL+"/#session/"+job), until(says(".lead", "'absent'. Run it again with your own modules uploaded")))
}

func TestTheFormSaysHowItReadsWhatIsTyped(t *testing.T) {
	s := startLoneSite(t)
	s.exits(0, "allocate", "user:dev", "2", "core-hours", "--reason", "TAC")
	script, ask := filepath.Join(directory(t, map[string]string{"fit.py": "print(1)"}), "fit.py"), press("Show me where and when")
	s.tab.See(t, browser.Go(s.URL+"/#run"), chooseFiles(".drop input", script), until(says(".drop li", "8 B")),
		fill("[name=command]", "echo {value}"), until(says(".warns", "{value} is replaced only with “For each value”")),
		choose("For each value"), fill("[name=values]", "a, b\nc"), until(says("form p", "2 values: “a, b”, “c”")),
		choose("A range"), fill("[name=range]", "1-1,000"), ask, until(says(".answer", "without separators")),
		fill("[name=range]", "1 2 3"), ask, until(says(".total", "Accept 3 runs")), until(says(".total", "Only 2 core-hours are left")),
		fill("[name=minutes]", "6,5 h"), until(`!document.querySelector(".total")`), fill("[name=minutes]", "5 min"))
	require.NoError(t, os.WriteFile(script, []byte("print(1250)"), 0o600))
	require.NoError(t, os.Chtimes(script, time.Time{}, time.Now().Add(time.Minute)))
	s.tab.See(t, ask, until(says(".answer", "fit.py has changed or moved since it was uploaded")))
}

func TestEveryOptionSurvivesRunAgain(t *testing.T) {
	open(t, "about:blank")
	optionsOf := func(tab browser.Tab, job string) (o submitted.Options) {
		text := evaluate(t, tab, `return (await fetch("/sessions/`+job+`/submission")).text()`)
		require.NoError(t, json.Unmarshal([]byte(text), &o))
		return o
	}
	missing := map[string]bool{}
	for field := range reflect.TypeFor[submitted.Options]().Fields() {
		missing[field.Name] = true
	}
	for _, flags := range []string{ // they contradict each other
		"--no-restart --placement cheapest", // only a job at another site than was asked has the default policy by name
		"--placement greenest --site a,b --priority low --requeue --retry-with-more 1 --retries 2 --retry-on 75,76 --share --crate",
	} {
		first := submit(t, append(strings.Fields(flags), "--proposal", "again", "--", "true")...)
		tab := runAgain(t, first)
		want := optionsOf(tab, first)
		tab.See(t, fill("[name=command]", "echo again"))
		for _, job := range []string{typeTheSame(t, tab), submitForm(t, tab, "Accept")} {
			assert.Equal(t, want, optionsOf(tab, job))
		}
		for field, value := range reflect.ValueOf(want).Fields() {
			if !value.IsZero() {
				delete(missing, field.Name)
			}
		}
	}
	assert.Empty(t, missing, "give these options to a job above")
}

func TestAnEditedCommandKeepsItsShell(t *testing.T) {
	open(t, "about:blank")
	tab := runAgain(t, submit(t, "--", "sh", "-c", "exit 0"))
	tab.See(t, fill("[name=command]", "type cd"))
	assert.Contains(t, starling(t, "logs", submitForm(t, tab, "Accept")), "builtin")
}

func TestTheFormKeepsTheCommasOfAURL(t *testing.T) {
	tab := open(t, sites.Nodes[0].URL+"/#run")
	tab.See(t, until(`document.querySelector("[name=data]")`), fill("[name=data]", "https://a.test/cut?pos=10.5,41.2, s:one,s:two https://a.test/x,https://a.test/y"))
	assert.Contains(t, browser.Find[string](t, tab, `document.querySelector(".same pre").textContent`),
		"--data 'https://a.test/cut?pos=10.5,41.2' --data s:one --data s:two --data https://a.test/x --data https://a.test/y ")
}
