package page

import (
	"fmt"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/stretchr/testify/assert"

	"starling/deploy/test/browser"
)

// labelled clicks what has a label, once it is there.
func labelled(label string) browser.Action {
	return until(fmt.Sprintf(`[...document.querySelectorAll("[aria-label]")].some(e => e.ariaLabel == %q && !e.disabled && !e.click())`, label))
}

// choose clicks a radio button or a box by its text.
func choose(text string) browser.Action {
	return until(fmt.Sprintf(`[...document.querySelectorAll("label")].some(l => l.innerText.trim() == %q && !l.control.click())`, text))
}

// chooseFiles answers the browser's dialog for files.
func chooseFiles(selector string, paths ...string) browser.Action {
	return browser.Both(until(fmt.Sprintf(`document.querySelector(%q)`, selector)), chromedp.SetUploadFiles(chromedp.CSS(selector), paths))
}

// answer types into the open dialog, and presses one of its buttons.
func answer(text, button string) browser.Action {
	return browser.Both(until(`document.querySelector("dialog input")`), browser.Both(fill("dialog input", text), inDialog(button)))
}

func inDialog(button string) browser.Action { return clickLink("dialog button", button) }

func goTo(part string) browser.Action { return clickLink("header nav a", part) }

// assertUsable checks what must hold on every page.
func assertUsable(t *testing.T, tab browser.Tab) {
	t.Helper()
	where := browser.Find[string](t, tab, `location.hash`)
	assert.Empty(t, unnamedControls(t, tab), where)
	text := browser.Find[string](t, tab, `[...document.querySelector("main").children].filter(e => !e.matches(".same")).map(e => e.innerText).join()`)
	assert.NotRegexp(t, `starling [a-z]+|undefined|NaN|\[object|\d\d\.\d{4}`, text, where)
	assert.False(t, browser.Find[bool](t, tab, `"broken" in window`), "markup has become code at %s", where)
}

const markup = `<img src=x onerror=window.broken=1>`

func TestAStudentWorksAllDayWithoutATerminal(t *testing.T) {
	o := startObservatory(t)
	laptop := directory(t, map[string]string{
		"night 1/a.dat": "3", "night 1/b.dat": "0", "night 1/" + markup + ".dat": "4", "requirements.txt": "\xff\xfew\x00c\x00s\x00\r\x00\n\x00",
		"fit.py": "import sys, wcs\nopen('flux', 'w').write(f'{12 // (int(open(sys.argv[1]).read()) + len(sys.argv) - 2)} {wcs.version}')",
	})
	o.shell("ana", "starling offers -- true") // which are no jobs
	tab := o.logIn("ana", "")
	tab.See(t, until(says("h1", "Sites")), goTo("Files"), until(says("h1", "Files")),
		do(`{ const site = document.querySelector("select"); site.value = "b"; site.dispatchEvent(new Event("change")) }`),
		until(`location.hash == "#files/b/home" && document.querySelector("select").options[1].defaultSelected`),
		chooseFiles("[webkitdirectory]", laptop+"/night 1"), until(says("#uploads", "Uploaded 3 files, 3 B, to home/ at b")),
		clickLink(".listing a", "night 1"), until(says(".listing", markup)))
	assertUsable(t, tab)

	tab.See(t, goTo("Run"), chooseFiles(".drop input", laptop+"/fit.py", laptop+"/requirements.txt"),
		until(`document.querySelector("[name=command]").value == "python3 fit.py" && document.querySelector("[name=requirements]").value == "wcs\n"`),
		fill("[name=command]", "python3 fit.py {file}"), fill("[name=name]", markup), choose("For each file"), press("Pick the runs' files…"),
		press("Files at b"), labelled("Pick night 1"), inDialog("Use these"), until(says(".files", "home@b:night 1/*")),
		press("Show me where and when"), until(says(".total", "EUR in all")))
	assertUsable(t, tab)
	tab.See(t, press("Accept 3 runs"), until(says(".lead", "2 of 3 runs completed, 1 failed.")), until(says(".head .phase", "1 failed")),
		until(says(".failures", "ZeroDivisionError")))
	assertUsable(t, tab)

	tab.See(t, browser.Go(o.Nodes[0].URL+"/"), until(says("h1", "Home")), until(says(".jobs li", "ZeroDivisionError")))
	assertUsable(t, tab)
	tab.See(t, clickLink(".jobs a", markup), press("Run again"), until(says("h1", "Run again")),
		until(`document.querySelector("[name=command]").value == "python3 fit.py {file}"`), until(says(".tick", "Repeat only the 1 run")),
		until(says(".warns", "without your changes")),
		fill("[name=command]", "python3 fit.py {file} --offset"), press("Show me where and when"), until(says(".total", "in all")))
	assertUsable(t, tab)
	tab.See(t, press("Accept 1 run"), until(says(".head .phase", "completed")), until(says(".lead", "3 of 3 runs completed")),
		until(says(".head", "were not repeated")))
	var fluxes []string
	for name, content := range download(t, tab, toFile, press("Download all")) {
		if strings.HasSuffix(name, "/flux") {
			fluxes = append(fluxes, content)
		}
	}
	assert.ElementsMatch(t, []string{"4 2.5", "3 2.5", "12 2.5"}, fluxes, "only the failed run had the offset")
}

func TestAManagerAndAnAccountantWorkWithoutATerminal(t *testing.T) {
	o := startObservatory(t)
	o.shell("sam", `starling allocate proposal:P-7 1000 core-hours --reason TAC; starling allocate proposal:P-8 10 core-hours --reason TAC
		starling allocate proposal:P-10 200 core-hours --reason TAC`)
	o.shell("ben", "starling run --proposal P-7 --site b --cores 4 -- sleep 1")
	o.shell("ben", "starling run --detach --proposal P-7 --share --site b --for 1m --start 'tomorrow 1:00' --name '"+markup+"' -- true")
	runaway := o.shell("ben", "starling run --detach --proposal P-7 --site c --name private -- sleep 600")

	tab := o.logIn("pia", "#costs")
	tab.See(t, until(says(".allocation h2", "Core-hours in 20")), until(says(".allocation .facts", "1,000")), until(`document.querySelector(".course path.edge")`),
		until(says(".bars dt", "ben")), until(says(".bars dd", "core-hours")), until(says("td", markup)), until(says("td", "1\u00a0core, 1\u00a0GiB")))
	assertUsable(t, tab)
	assert.NotContains(t, browser.Find[string](t, tab, `document.body.innerText`), "private")
	tab.See(t, labelled("Cancel "+runaway[:13]), answer("it uses all our time", "Cancel job"), until(says("#say", "Cancelled")))
	assert.Contains(t, o.shell("ben", "starling wait "+runaway+" || starling explain -v "+runaway), "it uses all our time")
	tab.See(t, labelled("Set the limit of ben"), answer("2.5", "Set limit"), until(says("td .gauge", "of 2.5 core-hours")))
	_, err := o.try("ben", "starling run --proposal P-7 --site a --cores 4 --for 1h -- true")
	assert.ErrorContains(t, err, "NO")
	tab.See(t, labelled("Remove the limit of ben"), until(says("#say", "The limit is removed")), goTo("Home"), until(says(".budget", "of 1,000 core-hours")))
	assertUsable(t, tab)
	o.await("ben", "starling run --proposal P-7 --site a --cores 4 --for 1h -- echo again", "again")

	tab = open(t, o.Nodes[1].URL+"/#costs")
	tab.See(t, until(`document.querySelector("[name=token]")`), fill("[name=token]", o.token("sam")), do(`document.querySelector("form").requestSubmit()`),
		texts(".allocations td a", "P-7,P-10,P-8"), press("Proposal"), texts(".allocations td a", "P-7,P-8,P-10"),
		press("Granted"), texts(".allocations td a", "P-7,P-10,P-8"), press("Granted"), texts(".allocations td a", "P-8,P-10,P-7"))
	assertUsable(t, tab)
	tab.See(t, do(toBlob), press("Download CSV"), until(says("#say", "Downloaded allocations-")),
		do(`void saved().then(blob => blob.text()).then(text => { window.csv = text })`), until(`window.csv`))
	rows := strings.Fields(browser.Find[string](t, tab, `csv`))
	assert.Len(t, rows, 4)
	assert.Subset(t, rows, strings.Fields(o.shell("sam", "starling budgets -o csv | grep -e ^owner -e P-8 -e P-10")))
	tab.See(t, click(`.allocations a[href$="P-7"]`), until(says(".allocation .facts", "1,000")))
}

func TestEachProposalKeepsItsOwnHomeAndItsSharedJobs(t *testing.T) {
	o := startObservatory(t)
	o.shell("eva", "echo seven >model; starling cp --proposal P-7 model proposal@b:")
	tab := o.logIn("eva", "#files/b/proposal:P-9")
	tab.See(t, chooseFiles("[multiple]", directory(t, map[string]string{"draft": "nine"})+"/draft"), listed("draft"),
		labelled("Rename draft"), answer("model", "Rename"), listed("model"))
	assert.Equal(t, "seven\nnine", o.shell("eva", "for p in P-7 P-9; do starling cp --proposal $p proposal@b:model -; done"))

	tab.See(t, goTo("Run"), press("Pick inputs…"), press("Files at b"),
		until(`[...document.querySelectorAll("dialog button")].filter(b => b.innerText == "proposal P-9").slice(1).some(atB => !atB.click())`),
		labelled("Pick model"), inDialog("Use these"), until(says("#say", "P-9 now pays")), fill("[name=command]", "cat /input/model"))
	assert.Equal(t, "nine", o.shell("eva", "starling logs "+submitForm(t, tab, "Accept")))

	writer := o.shell("eva", "job=$(starling run --detach --proposal P-7 --share --output out=proposal@b:model -- touch out); starling wait $job >&2; echo $job")
	tab.See(t, do(`location.hash = "#run/`+writer+`"`), until(says(".same pre", "--share")), fill("[name=proposal]", "P-9"),
		press("Show me where and when"), until(says(".answer", "writes in the home of P-7, so that proposal must pay")))
	assert.NotContains(t, browser.Find[string](t, tab, `document.querySelector("main").innerText`), "--share")

	tab.See(t, do(`location.hash = "#files/b/proposal:P-9"`), labelled("Delete model"), until(says("dialog", "All members of P-9 lose it")),
		inDialog("Delete"), until(says("main", "This folder is empty")))
	assert.Equal(t, "model", o.shell("eva", "starling ls --proposal P-7 proposal@b:"))
}

func TestAnOperatorSeesAPeerThatIsDownAndWhoFillsTheDisk(t *testing.T) {
	o := startObservatory(t)
	o.shell("ben", "head -c 3145728 /dev/zero >big; starling cp big home:")
	o.Nodes[2].Kill()
	tab := o.logIn("olga", "#node")
	tab.See(t, texts("[data-name=State]", "down,up"), until(says(".lead", "Site c is down")), until(says("tr", "user:ben")), texts("[data-name=Home]", "3 MiB"))
	assertUsable(t, tab)
}

func TestThePageSaysThatPackagesAreBeingInstalled(t *testing.T) {
	o := startObservatory(t)
	job := o.shell("ana", `mkdir slow && echo 'import time; time.sleep(600)' >slow/setup.py && echo ./slow >slow.txt && starling run --detach --requirements slow.txt -- true`)
	tab := o.logIn("ana", "#session/"+job)
	tab.See(t, until(says(".lead", "Its packages are being installed")))
	assertUsable(t, tab)
	o.shell("ana", "starling cancel "+job)
}
