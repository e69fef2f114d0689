package page

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"starling/deploy/test/browser"
)

func TestTheFormRunsOnlyWhatIsNew(t *testing.T) {
	tab, offers := open(t, sites.Nodes[0].URL+"/#run"), press("Show me where and when")
	produce := func(name string) {
		starling(t, "cp", directory(t, map[string]string{name: ""})+"/"+name, "home@a:made here/")
	}
	starling(t, "cp", "-r", directory(t, map[string]string{"M31.fits": ""})+"/.", "home@a:made here/")
	tab.See(t, until(`document.querySelector("[name=command]")`), fill("[name=command]", "echo {value}"), choose("For each value"),
		fill("[name=values]", "M31, M33, M51"), fill("[name=unlessExists]", "made/{value}"), offers, until(says(".answer", "is no place in a home")),
		fill("[name=unlessExists]", "home:made here/{value}.fits"))
	typed, job := typeTheSame(t, tab), submitForm(t, tab, "Accept 2 runs")
	assert.Equal(t, "1: M33\n2: M51", starling(t, "logs", typed))
	assert.Equal(t, "1: M33\n2: M51", starling(t, "logs", job))
	tab.See(t, until(says(".head", "Left out: 1 whose product exists")))

	produce("M33.fits")
	tab.See(t, press("Run again"), until(`document.querySelector("[name=unlessExists]")?.value == "home@a:made here/{value}.fits"`),
		offers, until(says(".total", "Accept 1 run")))
	produce("M51.fits")
	tab.See(t, press("Accept 1 run"), until(says(".answer h2", "Nothing is new")), until(says(".answer", "2 whose product exists")),
		fill("[name=command]", "echo {value} again"), offers, until(says(".answer h2", "Nothing is new")), until(says(".answer", "2 whose product exists")))
	assert.False(t, browser.Find[bool](t, tab, `!!document.querySelector(".answer .bad")`))
	tab.See(t, fill("[name=unlessExists]", ""), offers, until(says(".total", "Accept 2 runs")))
}

func TestRunAgainSaysThatItRepeatsFilesWhoseProductsExist(t *testing.T) {
	open(t, "about:blank")
	starling(t, "cp", "-r", directory(t, map[string]string{"raw/x.ms": "", "raw/y.ms": "", "x.fits": ""})+"/.", "home@a:nightly/")
	tab := runAgain(t, submit(t, "--each", "home@a:nightly/raw/*.ms", "--unless-exists", "home@a:nightly/{stem}.fits", "--", "echo", "{stem}"))
	tab.See(t, until(says("form .warns", "even if their products exist")), press("repeat it as it is"), until(says("dialog", "even if their products exist")),
		inDialog("Don't run"), press("Show me where and when"), until(says(".total", "Accept 1 run")),
		choose("For each file"), press("Pick the runs' files…"), press("nightly"), labelled("Pick raw"), inDialog("Use these"), until(says(".files", "raw/*")))
	assert.Equal(t, "1: y", starling(t, "logs", submitForm(t, tab, "Accept 1 run")))
}

func TestAnArrayOverATableIsRepeatedAsItIs(t *testing.T) {
	tab := open(t, "about:blank")
	array := submit(t, "--table", directory(t, map[string]string{"t.csv": "name,ra\nM31,10.7\nM33,23.5\n"})+"/t.csv", "--", "echo", "{ra}", "{name}")
	starling(t, "wait", array)
	tab.See(t, browser.Go(sites.Nodes[0].URL+"/#session/"+array), press("Run again"), until(says("dialog", "name, ra")), inDialog("Run"),
		until(`!`+says(".id", array)), until(says(".head .phase", "completed")))
	assert.Equal(t, "1: 10.7 M31\n2: 23.5 M33", starling(t, "logs", browser.Find[string](t, tab, `document.querySelector(".id code").innerText`)))
}
