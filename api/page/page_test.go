package page

import (
	"io/fs"
	"net/http/httptest"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// most is how large the whole page may be, and mostAtFirst its first view: before compression, in bytes.
const (
	most        = 330_000
	mostAtFirst = 100_000
)

// foreign is a URL of another host, where none is a name.
var foreign = regexp.MustCompile(`https?://[\w.-]+`)

func TestThePageIsSmallAndAsksNoOtherHost(t *testing.T) {
	all := 0
	require.NoError(t, fs.WalkDir(static, ".", func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		text, err := static.ReadFile(path)
		all += len(text)
		for _, url := range foreign.FindAllString(string(text), -1) {
			assert.Equal(t, "http://www.w3.org", url, "%s: only the namespace of SVG is one", path)
		}
		return err
	}))
	assert.Less(t, all, most)
}

func TestTheFirstViewNeedsOneRoundOfFiles(t *testing.T) {
	index, err := static.ReadFile("static/index.html")
	require.NoError(t, err)
	// What the modules of the first view import is asked for at once.
	imports := regexp.MustCompile(`(?m)^import .* from "\./(.*)";$`)
	modules := regexp.MustCompile(`page/(\w+\.js)`).FindAllStringSubmatch(string(index), -1)
	for _, first := range []string{"home.js", "sites.js"} {
		assert.Contains(t, string(index), `href="page/`+first+`"`)
	}
	all := 0
	for _, link := range modules {
		module := link[1]
		text, err := static.ReadFile("static/" + module)
		require.NoError(t, err)
		all += len(text)
		for _, found := range imports.FindAllStringSubmatch(string(text), -1) {
			assert.Contains(t, string(index), `href="page/`+found[1]+`"`, module)
		}
	}
	assert.Less(t, all, mostAtFirst, "the other parts are fetched when they are first shown")
}

// untyped are the scripts that are older than the check of types. Add none.
const untyped = `allocations api app array budgets charts costs disks dom download draft dropped failures filechanges files fits folders help home
	inputs job joblist login node offers picker preview queue report request rerun results resume run runinputs runs send session
	sites slider steps stores tar team terminal upload usage words work`

func TestNewScriptsHaveTheirTypesChecked(t *testing.T) {
	files, err := fs.Glob(static, "static/*.js")
	require.NoError(t, err)
	for _, file := range files {
		text, err := static.ReadFile(file)
		require.NoError(t, err)
		isOld := slices.Contains(strings.Fields(untyped), strings.TrimSuffix(path.Base(file), ".js"))
		assert.True(t, isOld || strings.HasPrefix(string(text), "// @ts-check\n"), "begin %s with // @ts-check", file)
	}
}

func TestWhoGetsThePage(t *testing.T) {
	p := New([]string{"https://iam.example.org/"})
	for accept, want := range map[string]bool{
		"text/html,application/xhtml+xml,application/xml;q=0.9,*/*;q=0.8": true, // Firefox and Safari
		"text/html": true,
		"text/html, image/gif, image/jpeg, *; q=.2, */*; q=.2": false, // Java's HttpURLConnection
		"text/html, image/gif, image/jpeg, */*; q=0.2":         false,
		"application/json, text/html":                          false,
		"text/html;q=0":                                        false,
		"application/json":                                     false,
		"*/*":                                                  false,
		"":                                                     false,
	} {
		r := httptest.NewRequest("GET", "/?code=x&state=y", nil)
		r.Header.Set("Accept", accept)
		assert.Equal(t, want, p.Serves(r), accept)
	}
	assert.True(t, p.Serves(httptest.NewRequest("GET", "/page/app.js", nil)))
	assert.False(t, p.Serves(httptest.NewRequest("POST", "/", nil)))

	w := httptest.NewRecorder()
	p.ServeHTTP(w, httptest.NewRequest("GET", "/?code=x&state=y", nil))
	assert.Equal(t, 200, w.Code)
	policy := w.Header().Get("Content-Security-Policy")
	for _, part := range []string{"default-src 'none'", "script-src 'self' 'sha256-", "frame-ancestors 'none'", "require-trusted-types-for 'script'", "connect-src 'self' https://iam.example.org"} {
		assert.Contains(t, policy, part)
	}
	assert.NotContains(t, policy, "unsafe")
	again := httptest.NewRequest("GET", "/page/app.js", nil)
	again.Header.Set("If-None-Match", w.Header().Get("ETag"))
	had := httptest.NewRecorder()
	p.ServeHTTP(had, again)
	assert.Equal(t, 304, had.Code, "the browser has it")
	for path, kind := range map[string]string{"/page/app.js": "text/javascript", "/page/style.css": "text/css", "/page/starling.svg": "image/svg+xml"} {
		w := httptest.NewRecorder()
		p.ServeHTTP(w, httptest.NewRequest("GET", path, nil))
		assert.Contains(t, w.Header().Get("Content-Type"), kind)
	}
}
