package page

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/deploy/test/browser"
)

// directory makes one with these files.
func directory(t *testing.T, files map[string]string) string {
	t.Helper()
	dir := t.TempDir()
	for name, content := range files {
		require.NoError(t, os.MkdirAll(filepath.Dir(filepath.Join(dir, name)), 0o700))
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600))
	}
	return dir
}

// texts waits until the elements say this, joined by commas.
func texts(selector, want string) browser.Action {
	return until(fmt.Sprintf(`[...document.querySelectorAll(%q)].map(e => e.innerText).join() == %q`, selector, want))
}

func downloadOf(name string) browser.Action {
	return clickLink(fmt.Sprintf(`[aria-label="Download %s"]`, name), "Download")
}

// The first folder fills more than a page of the site's list, and the names after it begin as its name does.
func TestResultsAreInFoldersBesideTheInputs(t *testing.T) {
	header := fmt.Sprintf("%-80s%-80s%-2720s", "SIMPLE  = T", "TELESCOP= 'LOFAR' / a comment that takes all the room of a narrow screen", "END")
	id := submit(t, "--site", "b", "--data", directory(t, map[string]string{"in.fits": header})+"/in.fits", "--output", "/output", "--", "sh", "-c",
		`cd /output; mkdir -p "$0" "$0.ms/ANTENNA" empty; echo t > "$0.ms/ANTENNA/table"; echo z > "$0.ms.txt"; cd "$0"; seq 1001 2100 | xargs touch`, "L+1 é&%")
	tab := open(t, sites.Nodes[0].URL+"/#session/"+id)
	tab.See(t, texts(".tree div > :first-child", "in.fits,output,L+1 é&%,L+1 é&%.ms,empty,L+1 é&%.ms.txt"), until(says(".tree div", "at least 1,000 files")))
	assert.Equal(t, map[string]string{"L+1 é&%.ms/ANTENNA/table": "t\n"}, download(t, tab, toFile, downloadOf("L+1 é&%.ms")))

	tab.See(t, do(`document.body.style.width = "390px"`), press("in.fits"), until(says(".look td", "TELESCOP")))
	assert.Equal(t, 1, browser.Find[int](t, tab, `{ const keyword = new Range(); keyword.selectNodeContents(document.querySelector(".look tr + tr td")); keyword.getClientRects().length }`), "lines")
	tab.See(t, press("L+1 é&%"), press("Show more"), until(`document.querySelectorAll(".tree ul ul li").length == 1100`))

	tab.See(t, do(toBlob), press("Provenance"), until(says("#say", "how the results were made")),
		do(`void saved().then(blob => blob.text()).then(text => { window.crate = text })`), until(`window.crate?.includes("in.fits")`))
}

func TestAHomeAtAnotherSiteIsBrowsed(t *testing.T) {
	starling(t, "cp", "-r", directory(t, map[string]string{"obs #1.ms/notes.txt": "cloudy"})+"/obs #1.ms", "home@b:")
	tab := open(t, sites.Nodes[0].URL+"/#files/b")
	tab.See(t, until(says("main", "expires ")), clickLink(".listing a", "obs #1.ms"), press("notes.txt"), until(says(".look pre", "cloudy")), clickLink(".path a", "home"))
	assert.Equal(t, "cloudy", download(t, tab, toFile, downloadOf("obs #1.ms"))["notes.txt"])
}

func TestThePreviewOfATableHasAllColumnsAndSaysThatRowsAreMissing(t *testing.T) {
	tab := open(t, "about:blank")
	job := submit(t, "--output", "/o", "--", "sh", "-c", "(echo '# fluxes'; seq -f '%g,7.5' 600) > /o/long.csv")
	starling(t, "wait", job)
	tab.See(t, browser.Go(sites.Nodes[0].URL+"/#session/"+job), press("long.csv"), until(says(".look td", "500")))
	assert.True(t, browser.Find[bool](t, tab, says(".look td", "7.5")))
	assert.True(t, browser.Find[bool](t, tab, says(".look p", "Showing the first 500 rows.")))
}
