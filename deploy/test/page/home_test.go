package page

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chromedp/cdproto/input"
	"github.com/chromedp/chromedp"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/deploy/test/browser"
)

// drop drags files and folders of this machine onto the page.
func drop(t *testing.T, tab browser.Tab, paths ...string) {
	t.Helper()
	for _, step := range []input.DispatchDragEventType{"dragEnter", "dragOver", "drop"} {
		_, err := chromedp.Call(tab, input.DispatchDragEvent, input.DispatchDragEventParams{
			Type: step, X: 400, Y: 400, Data: &input.DragData{Items: []*input.DragDataItem{}, Files: paths, DragOperationsMask: 1},
		})
		require.NoError(t, err)
	}
}

// openFolder shows a new folder of the home at the second site.
func openFolder(t *testing.T) (tab browser.Tab, place string) {
	tab, place = open(t, "about:blank"), "home@b:"+t.Name()
	starling(t, "cp", "-r", directory(t, map[string]string{"notes": "old", "raw/a": "1"})+"/.", place+"/")
	tab.See(t, browser.Go(sites.Nodes[0].URL+"/#files/b/home/"+t.Name()), listed("notes,raw"))
	return tab, place
}

func listed(names string) browser.Action { return texts(".listing [data-name=Name]", names) }

func TestPromise14ADroppedMeasurementSetArrivesWhole(t *testing.T) {
	tab, place := openFolder(t)
	files := map[string]string{"é #1?.ms/large": strings.Repeat("visibility", 300_000), "é #1?.ms/table.lock": "", "é #1?.ms/ANTENNA/50% a+b": "x"}
	for i := range 250 { // a browser lists a folder by hundreds
		files[fmt.Sprint("é #1?.ms/many/", i)] = strings.Repeat("x", 20_000+i)
	}
	laptop := directory(t, files)
	require.NoError(t, os.Mkdir(laptop+"/é #1?.ms/empty", 0o700))
	drop(t, tab, laptop+"/é #1?.ms")
	tab.See(t, until(says("#uploads", "Uploaded 253 files")), listed("notes,raw,é #1?.ms"))
	back := t.TempDir()
	starling(t, "cp", "-r", place+"/é #1?.ms", back)
	for name, content := range files {
		got, err := os.ReadFile(filepath.Join(back, name))
		require.NoError(t, err)
		assert.True(t, content == string(got), name)
	}
	assert.DirExists(t, back+"/é #1?.ms/empty")
}

func TestPromise25ThePageAsksBeforeItReplacesOrDeletes(t *testing.T) {
	tab, place := openFolder(t)
	laptop := directory(t, map[string]string{"notes": "new", "raw": "a file", "other/notes/x": "x"})
	tab.See(t, chooseFiles("[multiple]", laptop+"/notes"), inDialog("Don't upload"), until(`!document.querySelector("dialog")`),
		chooseFiles("[multiple]", laptop+"/raw"), until(says("#say", "a file can't replace the folder raw/")),
		chooseFiles("[webkitdirectory]", laptop+"/other/notes"), until(says("#say", "a folder can't replace the file notes")),
		labelled("Rename notes"), answer("raw", "Rename"), until(says("#say", "raw exists already")),
		press("New folder"), answer("notes", "Make folder"), until(says("#say", "notes exists already")),
		labelled("Delete notes"), inDialog("Keep it"), until(`!document.querySelector("dialog")`))
	assert.Equal(t, "old", starling(t, "cp", place+"/notes", "-"))
	tab.See(t, chooseFiles("[multiple]", laptop+"/notes"), inDialog("Replace"), until(says("#uploads", "Uploaded 1 file")))
	assert.Equal(t, "new", starling(t, "cp", place+"/notes", "-"))

	reader := submit(t, "--site", "b", "--start", "tomorrow 22:00", "--data", place+"/raw/a", "--", "true")
	defer starling(t, "cancel", reader)
	tab.See(t, labelled("Rename raw"), answer("cooked", "Rename"), until(says("dialog", reader+" needs")), inDialog("Keep it"),
		until(`!document.querySelector("dialog")`), // or the closed one would pass for the next
		labelled("Delete raw"), inDialog("Delete"), until(says("dialog", reader+" needs")))
	assert.NotContains(t, browser.Find[string](t, tab, `document.querySelector("dialog").innerText`), "--even")
	assert.Equal(t, "1", starling(t, "cp", place+"/raw/a", "-"))
	tab.See(t, inDialog("Delete anyway"), listed("notes"))
}

func TestFoldersAreMadeAndRenamedByKeyboard(t *testing.T) {
	tab, place := openFolder(t)
	tab.See(t, browser.TabTo("New folder"), browser.Type("\r"), until(`document.activeElement.matches("dialog input")`), browser.Type("a #?%\r"),
		listed("a #?%,notes,raw"), browser.TabTo("Rename"), browser.Type("\r"), until(`document.activeElement.matches("dialog input")`),
		browser.Type(markup+"\r"), listed(markup+",notes,raw"), browser.TabTo(markup), browser.Type("\r"), until(says("main", "This folder is empty")))
	assertUsable(t, tab)
	assert.Contains(t, starling(t, "ls", place), markup)
}

func TestPromise14ABrokenUploadIsToldAndRepeated(t *testing.T) {
	tab, place := openFolder(t)
	laptop := directory(t, map[string]string{"obs.ms/small": "s", "obs.ms/large": strings.Repeat("x", 2<<20)})
	tab.See(t, do(`{
		const open = XMLHttpRequest.prototype.open;
		const now = Date.now;
		let later = 0;
		window.hurry = () => { Date.now = () => now() + (later += 6 * 60e3) };
		window.mend = () => { XMLHttpRequest.prototype.open = open };
		XMLHttpRequest.prototype.open = function(method) { open.call(this, method, "http://127.0.0.1:1/") }; // which the page's policy forbids
	}`), chooseFiles("[webkitdirectory]", laptop+"/obs.ms"), until(says("#uploads", "connection is lost")), until(says("#uploads", "1 of 2 files")),
		do(`hurry()`), until(says("#uploads [role=alert]", "1 file is missing: obs.ms/large")))
	assert.Equal(t, "small", starling(t, "ls", place+"/obs.ms"))
	tab.See(t, do(`mend()`), press("Try again"), until(says("#uploads", "Uploaded 1 file, 2 MiB")))
	assert.Len(t, starling(t, "cp", place+"/obs.ms/large", "-"), 2<<20)
}

func TestAFolderOfTenThousandFilesIsQuick(t *testing.T) {
	tab, place := openFolder(t)
	files := map[string]string{}
	for i := range 10_000 {
		files[fmt.Sprintf("many/%05d", i)] = "x"
	}
	tab.See(t, chooseFiles("[webkitdirectory]", directory(t, files)+"/many"), until(says("#uploads", "Uploaded 10,000 files")))
	assert.Less(t, fetched(t, tab, "sha256="), 30, "promise 23")
	assert.Len(t, strings.Fields(starling(t, "ls", place+"/many")), 10_000)
	busy := tab.Busy(t)
	tab.See(t, clickLink(".listing a", "many"), until(says(".listing", "00199")), press("Show more"),
		until(`document.querySelectorAll(".listing tbody tr").length == 400`))
	took := tab.Busy(t) - busy
	t.Logf("%s to show two pages", took)
	assert.Less(t, took, 20*most)
}

func TestALinkCantLeadFilesToAnotherPartOfTheAPI(t *testing.T) {
	tab := open(t, sites.Nodes[0].URL+"/#files/a/home/../../../sessions")
	tab.See(t, until(says("main", "wrong address")))
}

func TestTheChartOfAnAllocationEndsWhereItRunsOut(t *testing.T) {
	tab := openFake(t, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprint(w, `{"node": "a", "user": "ben", "proposals": ["P-7"], "rows": [], "charges": [], "budgets": [{"owner": "proposal:P-7", "period": "long",
			"resource": "core-seconds", "unit": "s", "limit": "hard", "start": "2020-01-01T00:00:00Z", "end": "2120-01-01T00:00:00Z", "runsOut": "2095-01-01T00:00:00Z",
			"allocated": "7200000", "charged": "873300", "held": "0", "entrusted": "3600", "left": "6323100", "days": [{"day": "2021-01-01", "charged": "873300"}]}]}`)
	}), "costs")
	tab.See(t, until(says(".allocation dd", "243 (12\u00a0%)")), until(says(".allocation dd", "1,757")), until(says(".allocation dd", "Runs out")),
		until(`document.querySelector("line.ahead").x2.baseVal.value == 75 && document.querySelector("line.ahead").y2.baseVal.value == 0`))
}
