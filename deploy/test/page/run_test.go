package page

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/deploy/test/browser"
)

var (
	says  = browser.Says
	until = browser.Until
	do    = browser.Do
	click = browser.Click
)

// fill types into a field.
func fill(selector, value string) browser.Action {
	return do(fmt.Sprintf(`{ const field = document.querySelector(%q); field.value = %q; field.dispatchEvent(new Event("input", {bubbles: true})) }`, selector, value))
}

// press clicks the button that says something, once it is there.
func press(text string) browser.Action {
	const button = `[...document.querySelectorAll("button, a.button")].find(b => !b.disabled && b.innerText.trim() == %q)`
	return browser.Both(until(fmt.Sprintf(button, text)), do(fmt.Sprintf(button+".click()", text)))
}

// ask has the sites asked, and waits for what they offer.
func ask(t *testing.T, tab browser.Tab, name, command string) {
	t.Helper()
	tab.See(t, until(`document.querySelector("form textarea")`), fill("textarea", command), fill("[name=name]", name),
		press("Show me where and when"), until(says(".hold", "nothing is held")))
}

// accept takes the best offer, and waits for the session.
func accept(t *testing.T, tab browser.Tab) {
	t.Helper()
	tab.See(t, press("Accept"), until(`location.hash.startsWith("#session/")`))
}

// What a user sees who asks, accepts, and looks at what came of it, here and at the other site. What
// people call their sessions is text.
func TestAProgramIsRunFromThePage(t *testing.T) {
	tab := open(t, sites.Nodes[0].URL+"/#run")
	const name = `<img src=x onerror=window.broken=1>`
	ask(t, tab, name, `echo out of "the page"; printf 'name,flux\nM 31,7.5\n' > stars.csv`)
	assert.Equal(t, []any{"a", "b"}, browser.Find[[]any](t, tab, `[...document.querySelectorAll(".offers h3")].map(e => e.innerText).sort()`), "an offer of each site")
	assert.Equal(t, 2.0, browser.Find[float64](t, tab, `document.querySelectorAll(".offers .lane i.run").length`), "on one time line")
	remarks := browser.Find[string](t, tab, `document.querySelector(".offers").innerText`)
	assert.Regexp(t, `(?s)the next offer.*the best offer`, remarks)
	assert.NotContains(t, remarks, "ranked")
	accept(t, tab)
	tab.See(t, until(says("h1", name)), until(says(".head .phase", "completed")), until(says(".out", "out of the page")),
		press("stars.csv"), until(says(".look td", "M 31")))

	hash := browser.Find[string](t, tab, `location.hash`)
	other := open(t, sites.Nodes[1].URL+"/"+hash)
	other.See(t, until(says("h1", name)), until(says(".out", "out of the page")), until(says(".tree", "stars.csv")),
		do(`location.hash = "#work"`), until(says(".work a", name)), do(`location.hash = "#costs"`), until(says("td a", name)),
		press("Download all jobs as CSV"), until(says("#say", "Downloaded starling-costs.csv")))
	for _, tab := range []browser.Tab{tab, other} {
		assert.False(t, browser.Find[bool](t, tab, `"broken" in window`))
	}
}

// What runs is watched, gets more time, and is cancelled.
func TestASessionIsWatchedExtendedAndCancelled(t *testing.T) {
	tab := open(t, sites.Nodes[1].URL+"/#run")
	tab.See(t, until(`document.querySelector("[name=minutes]")`), fill("[name=minutes]", "soon"), until(`!document.querySelector("form").checkValidity()`),
		fill("[name=minutes]", "1h 7m"), fill("[name=memory]", "1"))
	ask(t, tab, "slow", `echo begun; sleep 600`)
	accept(t, tab)
	tab.See(t, until(says(".head .phase", "running")), until(says(".out", "begun")), until(`location.hash.endsWith(document.querySelector(".id code").innerText)`),
		until(says(".facts dd", "1\u00a0core, 1\u00a0GiB")), until(says(".usage", "of 1 GiB")), until(`document.querySelector(".usage svg path")`), press("Add one hour"), until(says("#say", "The time limit is now 2 h 7 min.")),
		press("Cancel"), until(says(".head .phase", "cancelled")))
}

// What the page shows of a request is what it asks with: as a document for starling, and as a command.
func TestTheRequestIsThereToLearnFrom(t *testing.T) {
	tab := open(t, sites.Nodes[0].URL+"/#run")
	tab.See(t, until(`document.querySelector("form textarea")`), fill("textarea", `echo "it's" $((40+2)) > out.txt; cat out.txt`), fill("[name=name]", "yes: #1"), until(says(".same pre", "yes: #1")))
	dir := t.TempDir()
	shown := browser.Find[[]string](t, tab, `[...document.querySelectorAll(".same pre")].map(e => e.textContent)`)
	require.NoError(t, os.WriteFile(filepath.Join(dir, "request.yaml"), []byte(shown[1]), 0o600))
	for _, line := range []string{shown[0], "starling run -f request.yaml"} {
		typed := exec.Command("sh", "-c", line)
		typed.Dir, typed.Env = dir, append(os.Environ(), "PATH="+filepath.Dir(program)+":"+os.Getenv("PATH"), "STARLING_NODE="+sites.Nodes[0].URL, "HOME="+dir)
		said, err := typed.CombinedOutput()
		require.NoError(t, err, "%s\n%s", line, said)
		assert.Contains(t, string(said), "it's 42\n", line)
		assert.Contains(t, string(said), "COMPLETED", line)
	}
}

func TestThePageSaysWhyNoSiteCan(t *testing.T) {
	tab := open(t, sites.Nodes[0].URL+"/#run")
	tab.See(t, until(`document.querySelector("form textarea")`), fill("textarea", "true"), fill("[name=data]", "nowhere:cube.fits"), press("Show me where and when"),
		until(says("h2", "No site can run this now")), until(says(".reasons li", "none of its catalogues says where they are")),
		fill("[name=data]", "cube.fits"), press("Show me where and when"), until(says(".answer", "drop it onto the page")))
}

// A file that is dropped onto the page lies where the program starts.
func TestAFileIsDroppedOntoThePage(t *testing.T) {
	tab := open(t, sites.Nodes[0].URL+"/#run")
	tab.See(t, until(`document.querySelector(".drop")`), do(`{
		const dropped = new DataTransfer();
		dropped.items.add(new File(["echo from my file\n"], "my script.sh"));
		document.querySelector(".drop").dispatchEvent(new DragEvent("drop", {dataTransfer: dropped, bubbles: true, cancelable: true}));
	}`), until(says(".drop li", "18 B")), until(`document.querySelector("textarea").value == "sh 'my script.sh'"`),
		press("Show me where and when"), until(says(".hold", "nothing is held")), press("Accept"), until(says("pre", "from my file")))
}

// Whoever has no mouse goes the whole way by Tab, Enter and letters.
func TestThePageIsUsedByKeyboard(t *testing.T) {
	tab := open(t, sites.Nodes[0].URL+"/#run")
	tab.See(t, until(`document.activeElement.name == "command"`), browser.Type("echo by keys"),
		browser.TabTo("Show me where and when"), browser.Type("\r"), until(says(".hold", "nothing is held")),
		browser.TabTo("Accept"), browser.Type("\r"), until(says(".out", "by keys")))
}

// Everything that can be operated has a name, for those who hear the page.
func TestAllControlsHaveNames(t *testing.T) {
	tab := open(t, sites.Nodes[0].URL+"/")
	for part, ready := range map[string]string{"home": ".jobs", "sites": ".ring", "run": "form textarea", "work": ".filters", "files": ".path", "costs": ".cards", "node": ".executors li"} {
		tab.See(t, do(fmt.Sprintf(`location.hash = %q`, part)), until(fmt.Sprintf(`document.querySelector(%q)`, ready)))
		assert.Empty(t, unnamedControls(t, tab), part)
	}
}

func unnamedControls(t *testing.T, tab browser.Tab) []any {
	return browser.Find[[]any](t, tab, `[...document.querySelectorAll("a, button, input, select, textarea, [role=img], [tabindex='0']")]
		.filter(e => !e.closest("[hidden], .hidden") && !(e.getAttribute("aria-label") || e.textContent.trim() || e.labels?.[0]?.textContent.trim() || e.alt))
		.map(e => e.outerHTML)`)
}

// A site that dies is shown as away, and from when, while one looks; and is there again after it.
func TestASiteDiesWhileOneLooks(t *testing.T) {
	a, job := loneSite{sites.Nodes[0].Node, t, open(t, "about:blank")}, submit(t, "--site", "b", "--", "echo", "hello")
	a.exits(0, "wait", job)
	a.tab.See(t, browser.Go(a.URL+"/#session/"+job), until(says(".facts dd", "The job cost ")), browser.Go("about:blank"))
	tab := open(t, sites.Nodes[0].URL+"/#sites")
	tab.See(t, until(says(".sites tr", "b")), until(`document.querySelectorAll(".sites tbody tr").length == 2 && !document.querySelector("tr.away")`))
	its := open(t, sites.Nodes[1].URL+"/#work")
	its.See(t, until(says("h1", "My jobs")))
	sites.Nodes[1].Kill()
	its.See(t, until(says("#lost", "The server is not responding")), until(says("h1", "My jobs")))
	tab.See(t, until(says("tr.away", "offline since")), until(says(".lead", "1 of them offline")))
	a.tab.See(t, browser.Go(a.URL+"/#session/"+job), until(says("main", "The output can't be read")))
	assert.NoError(t, sites.Nodes[1].Start())
	tab.See(t, until(`!document.querySelector("tr.away")`))
	assert.NoError(t, sites.Nodes[1].Ready(t.Context()))
	its.See(t, until(`document.querySelector("#lost").hidden`), until(says("h1", "My jobs")))
}

// Operators drain an executor, and have it work again.
func TestAnExecutorIsDrainedAndResumed(t *testing.T) {
	tab := open(t, sites.Nodes[1].URL+"/#node")
	tab.See(t, press("Drain"), until(says(".executors li", "drained")), until(says(".closures li", "since")),
		press("Resume"), until(says(".executors li", "active")), until(says(".closures li", "None is planned")))
}

func TestThePageAsksAgainIfASiteNoLongerKeepsToItsEstimate(t *testing.T) {
	tab := open(t, sites.Nodes[0].URL+"/#run")
	ask(t, tab, "twice", "true")
	// The next two requests are for twice the time, and so cost more than the estimate.
	tab.See(t, do(`{
		const send = window.fetch;
		window.fetch = (url, options) => {
			if (!String(url).endsWith("/requests")) return send(url, options);
			if (window.asked) window.fetch = send;
			const request = window.asked = JSON.parse(options.body);
			return send(url, {...options, body: JSON.stringify({...request, schedule: {requested: {duration: "PT2H"}}})});
		};
	}`), press("Accept"), until(says("body", "Choose again")), until(says(".hold", "nothing is held")))
	assert.False(t, browser.Find[bool](t, tab, `"size" in window.asked.storage[0]`), "storage that nobody asked for")
	accept(t, tab)
}

func TestAChangeOfTheFormWithdrawsItsOffers(t *testing.T) {
	tab := open(t, sites.Nodes[0].URL+"/#run")
	ask(t, tab, "changed", "echo first")
	tab.See(t, fill("textarea", "echo second"))
	assert.NotContains(t, browser.Find[string](t, tab, `document.querySelector(".answer").textContent`), "Accept")
}
