package page

import (
	"archive/tar"
	"bytes"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/page"
	"starling/deploy/test/browser"
)

// submit starts a job at the first site's node, and returns its id.
func submit(t *testing.T, arguments ...string) string {
	t.Helper()
	return starling(t, append([]string{"run", "--detach"}, arguments...)...)
}

// starling runs a command at the first site's node, and returns what it prints.
func starling(t *testing.T, arguments ...string) string {
	t.Helper()
	typed := exec.Command(program, arguments...)
	var said bytes.Buffer
	typed.Env, typed.Stderr = append(os.Environ(), "STARLING_NODE="+sites.Nodes[0].URL, "HOME="+t.TempDir()), &said
	out, err := typed.Output()
	require.NoError(t, err, "%s", &said)
	return strings.TrimSpace(string(out))
}

// clickLink follows a link once it is there. It finds and clicks in one step, since lists are redrawn.
func clickLink(selector, text string) browser.Action {
	return until(fmt.Sprintf(`[...document.querySelectorAll(%q)].some(a => a.innerText == %q && !a.click())`, selector, text))
}

// A headless browser shows no dialog for saving. With toFile, the page streams to a real file of the
// browser's own; with toBlob it does what it does in browsers that have no such dialog.
const (
	toFile = `window.showSaveFilePicker = async ({suggestedName}) => {
		const file = await (await navigator.storage.getDirectory()).getFileHandle(suggestedName, {create: true});
		window.saved = () => file.getFile();
		return file;
	}`
	toBlob = `window.showSaveFilePicker = undefined; URL.createObjectURL = blob => { window.saved = async () => blob; return "#" };
		HTMLAnchorElement.prototype.click = () => {}`
)

// download presses a button, and returns the content or the link target of each entry of the archive.
func download(t *testing.T, tab browser.Tab, how string, button browser.Action) map[string]string {
	t.Helper()
	tab.See(t, do(how), button, until(says("#download, #say", "Downloaded")),
		do(`saved().then(blob => blob.arrayBuffer()).then(all => { window.archive = [...new Uint8Array(all)] })`), until(`window.archive`))
	encoded := browser.Find[string](t, tab, `btoa(archive.map(b => String.fromCharCode(b)).join(""))`)
	archive := tar.NewReader(base64.NewDecoder(base64.StdEncoding, strings.NewReader(encoded)))
	entries := map[string]string{}
	for {
		header, err := archive.Next()
		if err == io.EOF {
			return entries
		}
		require.NoError(t, err)
		content, err := io.ReadAll(archive)
		require.NoError(t, err)
		entries[header.Name] = string(content) + header.Linkname
	}
}

// The array belongs to one site, its runs to another, and one of them fails the first time.
func TestAnArrayIsCountedDownloadedAndRerun(t *testing.T) {
	tab := open(t, sites.Nodes[0].URL+"/#work")
	long := strings.Repeat("é", 80) + " #1.txt"
	submit(t, "--name", "survey", "--array", "1-3", "--site", "b", "--output", "/output", "--", "sh", "-c",
		`i=$STARLING_ARRAY_INDEX; echo this is $i; test $i != 2 || exit 7; cd /output; echo $i > "$0"; ln -s "$0" link`, long)
	tab.See(t, until(says(".work tr", "1 failed")), until(says(".work tr", "2 of 3 completed")), clickLink(".work a", "survey"),
		until(says(".lead", "2 of 3 runs completed, 1 failed.")), until(`document.querySelectorAll(".runs a.completed").length == 2`),
		until(`document.querySelector(".runs a.failed").title.match(/^Run 2: failed at b\n.*7/)`))
	assert.Equal(t, map[string]string{
		"survey/1/output/" + long: "1\n", "survey/1/output/link": long,
		"survey/3/output/" + long: "3\n", "survey/3/output/link": long,
		"survey.MISSING.txt": "run 2: failed, so its files may be incomplete\n",
	}, download(t, tab, toFile, press("Download all")))

	first := browser.Find[string](t, tab, `location.hash`)
	tab.See(t, clickLink(".runs a", "2"), until(says(".out", "this is 2")), clickLink("main a", "← All runs"),
		press("Rerun failed"), until(says("dialog", "Repeat 1 run?")), press("Run"),
		until(fmt.Sprintf(`location.hash != %q && location.hash.endsWith(document.querySelector(".id code").innerText)`, first)),
		until(`document.querySelectorAll(".runs a.completed").length == 2 && document.querySelector(".runs a.failed")`))
}

// Jobs that the search hides are left alone. One that waits for another is shown as a job, not as an array.
func TestJobsAreFoundAndCancelledTogether(t *testing.T) {
	tab := open(t, sites.Nodes[1].URL+"/#work")
	kept := submit(t, "--name", "keep", "--", "sleep", "600")
	for _, name := range []string{"bulk one", "bulk two"} {
		submit(t, "--name", name, "--after", kept, "--", "true")
	}
	status := func(name, status string) browser.Action {
		return until(fmt.Sprintf(`[...document.querySelectorAll(".work tr")].some(r => r.querySelector("a")?.innerText == %q && r.querySelector(".phase").innerText == %q)`, name, status))
	}
	tab.See(t, status("keep", "running"), status("bulk two", "waiting"),
		until(fmt.Sprintf(`document.querySelector('a[href$=%q]').closest("tr").innerText.includes("GiB")`, kept)))
	row := browser.Find[map[string]string](t, tab, fmt.Sprintf(
		`Object.fromEntries([...document.querySelector('a[href$=%q]').closest("tr").cells].map(c => [c.dataset.name, c.innerText]))`, kept))
	assert.Equal(t, kept[:13], row["ID"])
	assert.Equal(t, "1\u00a0core, 1\u00a0GiB", row["Size"])
	assert.Regexp(t, `\d\d:\d\d\x{a0}[A-Z]{3}`, row["Submitted"], "with its time zone")

	cancelAll := func(count string) {
		tab.See(t, do(`document.querySelector(".bulk input").click()`), press("Cancel selected"), until(says("dialog", "Cancel "+count+"?")),
			press("Cancel jobs"), until(says("#say", "of "+count+".")))
	}
	tab.See(t, clickLink(".work a", "bulk one"), until(says(".lead", "The job starts when")), clickLink("main a", "← Jobs"),
		status("bulk two", "waiting"), fill("[type=search]", "BULK"))
	cancelAll("2 jobs")
	tab.See(t, status("bulk one", "cancelled"), status("bulk two", "cancelled"), fill("[type=search]", kept), status("keep", "running"))
	cancelAll("1 job")
	tab.See(t, status("keep", "cancelled"))
}

// largeArray is a node with an array of so many runs, which is a colleague's. Run 2 lies at a site that is
// offline, run 3 has files that can't be trusted or read, and the last but one has failed.
type largeArray int

func (runs largeArray) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	type object = map[string]any
	answer := func(document object) { _ = json.NewEncoder(w).Encode(document) }
	file := func(name string, bytes int) object {
		return object{"name": name, "bytes": bytes, "url": "http://" + r.Host + r.URL.Path + "/" + filepath.Base(name)}
	}
	switch path := r.URL.Path; {
	case path == "/":
		answer(object{"node": "a", "user": "alice"})
	case path == "/sessions/large":
		whose := object{"kind": "urn:starling:message:user", "values": object{"user": "bob"}}
		answer(object{
			"meta":  object{"uuid": "large", "name": "large", "created": "2026-01-01T00:00:00Z", "modified": "2026-01-01T00:00:00Z", "messages": []object{whose}},
			"phase": "FAILED", "array": object{"runs": runs, "completed": runs - 1, "failed": 1, "running": 0, "timing": object{"indices": fmt.Sprintf("1-%d%%8", runs)}},
		})
	case path == "/sessions" && !strings.Contains(r.FormValue("phase"), "COMPLETED"):
		answer(object{"rows": []object{{"uuid": fmt.Sprint("r", runs-1), "partOf": "large", "part": fmt.Sprint(runs - 1), "phase": "FAILED", "site": "b"}}})
	case path == "/sessions":
		from, _ := strconv.Atoi(r.FormValue("cursor"))
		list, rows := object{"messages": []object{{"level": "WARN", "message": "c is unreachable"}}}, []object{}
		for i := from + 1; i <= min(from+1000, int(runs)); i++ {
			row := object{"uuid": fmt.Sprint("r", i), "partOf": "large", "part": fmt.Sprint(i), "phase": "COMPLETED", "site": "b"}
			if i == int(runs)-1 {
				row["phase"] = "FAILED"
			}
			if i != 2 {
				rows = append(rows, row)
			}
		}
		if list["rows"] = rows; from+1000 < int(runs) {
			list["next"] = fmt.Sprint("/sessions?cursor=", from+1000)
		}
		answer(list)
	case path == "/sessions/r3/files":
		answer(object{"files": []object{file("../up", 2), file("short", 5), file("gone", 2)}, "others": []object{{"name": "out", "kind": "link", "target": "/etc"}}})
	case strings.HasSuffix(path, "/files"):
		answer(object{"files": []object{file("result", 2)}})
	case strings.HasSuffix(path, "/result"), strings.HasSuffix(path, "/short"):
		fmt.Fprint(w, "ok")
	default:
		w.WriteHeader(http.StatusNotFound)
		answer(object{"detail": "not found"})
	}
}

func (runs largeArray) open(t *testing.T) browser.Tab { return openFake(t, runs, "session/large") }

// openFake shows a part of the page in front of a stand-in for the API.
func openFake(t *testing.T, node http.Handler, part string) browser.Tab {
	shown := page.New(nil)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if shown.Serves(r) {
			shown.ServeHTTP(w, r)
			return
		}
		node.ServeHTTP(w, r)
	}))
	t.Cleanup(server.Close)
	return open(t, server.URL+"/#"+part)
}

func TestOneFailedRunIsFoundAmongTenThousand(t *testing.T) {
	tab := largeArray(10_000).open(t)
	cells := func(texts string) browser.Action {
		return until(fmt.Sprintf(`[...document.querySelector(".runs").children].map(c => c.innerText).join() == %q`, texts))
	}
	tab.See(t, until(says(".failures a", "Run 9999")), until(says(".warns", "is unreachable")), until(says(".choice label", "Completed 9,999")))
	assert.Equal(t, "9501 to 10000 (1 failed)", browser.Find[string](t, tab, `document.querySelector(".pager option:last-child").text`))
	assert.Equal(t, "Download all\nProvenance", browser.Find[string](t, tab, `document.querySelector(".actions").innerText`), "a colleague can't rerun it")

	busy := tab.Busy(t)
	const times = 5
	for range times {
		tab.See(t, fill("[type=search]", "7, 9998-"), cells("7,9998,9999,10000"),
			fill("[type=search]", ""), until(`document.querySelector(".runs").clientHeight > 0 && document.querySelector(".runs").children.length == 500`))
	}
	took := (tab.Busy(t) - busy) / (2 * times)
	t.Logf("%s to filter runs", took)
	assert.Less(t, took, 3*most)
	tab.See(t, do(`document.querySelector("input[value=failed]").click()`), cells("9999"))
}

// fetched counts the page's requests whose URL has a text.
func fetched(t *testing.T, tab browser.Tab, text string) int {
	t.Helper()
	return browser.Find[int](t, tab, fmt.Sprintf(`performance.getEntriesByType("resource").filter(r => r.name.includes(%q)).length`, text))
}

func TestAMillionRunsAreShownWithoutListingThem(t *testing.T) {
	tab := largeArray(1_000_000).open(t)
	tab.See(t, until(says(".failures a", "Run 999999")), until(says(".choice label", "Completed 999,999")))
	busy := tab.Busy(t)
	tab.See(t, fill("[type=search]", "765432"), until(`document.querySelector(".runs a.completed").hash == "#session/large_765432"`))
	t.Logf("%s to show the runs, %s to find one", busy, tab.Busy(t)-busy)
	assert.Equal(t, 1, fetched(t, tab, "/sessions?"))
	tab.See(t, press("Download all"), until(says("#say", "starling files large")))
}

func TestADownloadNamesWhatIsMissing(t *testing.T) {
	tab := largeArray(5).open(t)
	assert.Equal(t, map[string]string{
		"large/1/result": "ok", "large/4/result": "ok", "large/5/result": "ok",
		"large.MISSING.txt": `c is unreachable
3/../up: the name is not safe to unpack
3/gone: not found
3/out: a link to /etc is left out
3/short: received 2 of 5 bytes
run 2: not started, or not listed by its site
run 4: failed, so its files may be incomplete
`}, download(t, tab, toBlob, press("Download all")))
	tab.See(t, until(says("#download", "3/gone: not found")), until(says("#download", "and 2 more")))
}
