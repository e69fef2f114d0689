// Package page is the page that a node shows to browsers at /: one's jobs and files, a new
// request, the sites, and what it all cost. It is static, and uses the node's API and nothing else.
package page

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"embed"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"io/fs"
	"mime"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"starling/api/submit"
)

//go:embed static
var static embed.FS

// prefix is below which path the parts of the page lie.
const prefix = "/page/"

// optionsPath describes the options of a job, so that the page can pass on those that it has no field for.
const optionsPath = prefix + "options.json"

// Page serves the page.
type Page struct {
	policy  string
	version string // by which browsers know that they have a file already
	files   http.Handler
	options []byte // at optionsPath
}

// New makes the page of a node whose users log in at these issuers.
func New(issuers []string) *Page {
	index, _ := static.ReadFile("static/index.html") // it is there
	_, script, _ := strings.Cut(string(index), "<script>")
	script, _, _ = strings.Cut(script, "</script>")
	known := sha256.Sum256([]byte(script)) // the one that stands in the page itself
	policy := []string{
		"default-src 'none'", "script-src 'self' 'sha256-" + base64.StdEncoding.EncodeToString(known[:]) + "'", "style-src 'self'", "img-src 'self' blob:", "base-uri 'none'", "form-action 'none'", "frame-ancestors 'none'",
		"require-trusted-types-for 'script'", // no text becomes markup or code
	}
	connect := "connect-src 'self'"
	for _, issuer := range issuers {
		if u, err := url.Parse(issuer); err == nil && u.Host != "" {
			connect += " " + u.Scheme + "://" + u.Host
		}
	}
	files, _ := fs.Sub(static, "static")
	options, _ := json.Marshal(submit.Describe()) // it has only strings
	all := sha256.New()
	all.Write(options)
	_ = fs.WalkDir(files, ".", func(path string, _ fs.DirEntry, _ error) error {
		text, _ := fs.ReadFile(files, path) // none, of a directory
		_, err := all.Write(text)
		return err
	})
	return &Page{
		policy:  strings.Join(append(policy, connect), "; "),
		version: fmt.Sprintf("%q", hex.EncodeToString(all.Sum(nil)[:16])),
		files:   http.StripPrefix(strings.TrimSuffix(prefix, "/"), http.FileServerFS(files)),
		options: options,
	}
}

// Serves reports whether a request is for the page. Programs that ask for / get JSON.
func (p *Page) Serves(r *http.Request) bool {
	if r.Method != http.MethodGet && r.Method != http.MethodHead {
		return false
	}
	return strings.HasPrefix(r.URL.Path, prefix) || r.URL.Path == "/" && wantsHTML(strings.Join(r.Header["Accept"], ","))
}

// wantsHTML reports whether an Accept header is a browser's, or leaves no choice but HTML. That it
// names text/html is not enough: Java's default header does, too. Every browser also names XHTML.
func wantsHTML(accept string) bool {
	accepted := map[string]bool{}
	for part := range strings.SplitSeq(accept, ",") {
		name, parameters, err := mime.ParseMediaType(part)
		if err != nil {
			continue
		}
		q, err := strconv.ParseFloat(cmp.Or(parameters["q"], "1"), 64)
		accepted[name] = err == nil && q > 0
	}
	acceptsJSON := accepted["application/json"] || accepted["application/*"] || accepted["*/*"]
	return accepted["text/html"] && (accepted["application/xhtml+xml"] || !acceptsJSON)
}

// ServeHTTP implements http.Handler.
func (p *Page) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	h := w.Header()
	h.Set("Content-Security-Policy", p.policy)
	h.Set("X-Content-Type-Options", "nosniff")
	h.Set("Referrer-Policy", "no-referrer")
	h.Set("Cross-Origin-Opener-Policy", "same-origin")
	h.Set("Cross-Origin-Resource-Policy", "same-origin")
	h.Set("Cache-Control", "no-cache")
	h.Set("ETag", p.version)
	h.Set("Vary", "Accept")
	if r.URL.Path == prefix { // the page's links are relative to the root, whose path at a proxy isn't known here
		h.Set("Refresh", "0; url=../")
	}
	if r.URL.Path == optionsPath {
		http.ServeContent(w, r, optionsPath, time.Time{}, bytes.NewReader(p.options))
		return
	}
	if r.URL.Path == "/" {
		r = r.Clone(r.Context())
		r.URL.Path = prefix
	}
	p.files.ServeHTTP(w, r)
}
