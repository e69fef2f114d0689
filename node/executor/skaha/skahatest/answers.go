package skahatest

import (
	"cmp"
	"context"
	"encoding/json/v2"
	"fmt"
	"net/http"
	"strconv"
	"strings"
)

// say answers with one line.
func say(w http.ResponseWriter, status int, format string, args ...any) {
	w.Header().Set("Content-Type", "text/plain")
	w.WriteHeader(status)
	fmt.Fprintf(w, format+"\n", args...)
}

// unavailable is how CADC's framework refuses for now, whatever the cause. It names the path below
// the resource, of which a list has none.
func unavailable(w http.ResponseWriter, r *http.Request, seconds int) {
	w.Header().Set("Retry-After", strconv.Itoa(seconds))
	say(w, http.StatusServiceUnavailable, "temporarily unavailable: %s", cmp.Or(r.PathValue("id"), "null"))
}

func answer(w http.ResponseWriter, value any) {
	w.Header().Set("Content-Type", "application/json")
	_ = json.MarshalWrite(w, value)
}

func (p *Platform) registry(w http.ResponseWriter, _ *http.Request) {
	fmt.Fprintf(w, "# services\nivo://example.org/other = https://other.invalid/capabilities\n%s = %s/capabilities\n", ID, p.URL)
}

// capabilities lists the sessions of the version before the first, too, whatever it speaks.
func (p *Platform) capabilities(w http.ResponseWriter, _ *http.Request) {
	one := func(standard, at string) string {
		return fmt.Sprintf(`<capability standardID="%s"><interface xsi:type="vs:ParamHTTP" role="std" version="1.0"><accessURL use="full">%s</accessURL>
<securityMethod standardID="ivo://ivoa.net/sso#tls-with-certificate"/><securityMethod standardID="ivo://ivoa.net/sso#token"/></interface></capability>`, standard, p.URL+at)
	}
	all := one("vos://cadc.nrc.ca~vospace/CADC/std/Proc#sessions-1.0", "/v0")
	if !p.Old {
		all += one("http://www.opencadc.org/std/platform#session-1", "/v1/session") + one("http://www.opencadc.org/std/platform#context-1", "/v1/context")
	}
	fmt.Fprintf(w, `<?xml version="1.0" encoding="UTF-8"?>
<vosi:capabilities xmlns:vosi="http://www.ivoa.net/xml/VOSICapabilities/v1.0" xmlns:vs="http://www.ivoa.net/xml/VODataService/v1.1" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance">%s</vosi:capabilities>`, all)
}

type userKey struct{}

// userOf is who makes a request.
func userOf(r *http.Request) string { return r.Context().Value(userKey{}).(string) }

// known lets users pass, unless the platform is busy.
func (p *Platform) known(next http.HandlerFunc) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		p.mu.Lock()
		what := r.Method + " " + strings.TrimPrefix(r.URL.Path, "/skaha")
		if id := r.PathValue("id"); id != "" {
			what = strings.TrimSuffix(what, "/"+id)
		}
		if view := r.URL.Query().Get("view"); view != "" {
			what += "?view=" + view
		}
		p.asked[what]++
		busy, after := p.Busy > 0 && cmp.Or(p.BusyFor, what) == what, p.RetryAfter
		if busy {
			p.Busy--
		}
		p.mu.Unlock()
		if busy {
			unavailable(w, r, after)
			return
		}
		user, is := p.Users[strings.TrimPrefix(r.Header.Get("Authorization"), "Bearer ")]
		if !is {
			w.Header().Set("WWW-Authenticate", `Bearer realm="example"`)
			say(w, http.StatusUnauthorized, "permission denied")
			return
		}
		w.Header().Set("x-vo-authenticated", user)
		next(w, r.WithContext(context.WithValue(r.Context(), userKey{}, user)))
	})
}

// The sizes that sessions may have.
var (
	coreOptions   = []int64{1, 2, 4, 8, 16}
	memoryOptions = []int64{1, 2, 4, 8, 16, 32, 64, 128, 192}
	gpuOptions    = []int64{1}
)

func (p *Platform) context(w http.ResponseWriter, _ *http.Request) {
	if p.Old {
		answer(w, map[string]any{"defaultCores": 2, "defaultCoresHeadless": 1, "availableCores": coreOptions,
			"defaultRAM": 16, "defaultRAMHeadless": 4, "availableRAM": memoryOptions, "availableGPUs": gpuOptions})
		return
	}
	answer(w, map[string]any{
		"cores":    map[string]any{"default": 2, "defaultRequest": 1, "defaultLimit": 16, "options": coreOptions},
		"memoryGB": map[string]any{"default": 8, "defaultRequest": 4, "defaultLimit": 192, "options": memoryOptions},
		"gpus":     map[string]any{"options": gpuOptions}, "maxInteractiveSessions": 5,
	})
}

// Host is the one from which images come.
const Host = "images.example.org"

func (p *Platform) repository(w http.ResponseWriter, _ *http.Request) { answer(w, []string{Host}) }

// Digest is that of all images.
const Digest = "sha256:1111111111111111111111111111111111111111111111111111111111111111"

// listed are the images that it runs. For any other it wants a login to the registry.
var listed = []string{Host + "/skaha/base:1", Host + "/skaha/notebook:1", Host + "/skaha/astroml:latest"}

func (p *Platform) images(w http.ResponseWriter, _ *http.Request) {
	var all []map[string]any
	for _, id := range listed {
		all = append(all, map[string]any{"id": id, "types": []string{"headless", "notebook"}, "digest": Digest})
	}
	answer(w, all)
}

// load tells how many cores and how much memory sessions have asked for.
func (p *Platform) load(w http.ResponseWriter, r *http.Request) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.Metrics && !p.Old { // an old one asks Kubernetes itself
		unavailable(w, r, 30)
		return
	}
	cores, memory := p.Others, p.Others*4
	for _, s := range p.sessions {
		if s.status() == "Running" {
			cores, memory = cores+s.cores, memory+s.memory
		}
	}
	answer(w, map[string]any{
		"cores": map[string]any{"requestedCPUCores": float64(cores), "cpuCoresAvailable": p.Cores, "maxCPUCores": map[string]any{"cpuCores": 16, "withRam": "192G"}},
		"ram":   map[string]any{"requestedRAM": fmt.Sprint(memory, "G"), "ramAvailable": fmt.Sprint(p.Memory, "G"), "maxRAM": map[string]any{"ram": "192G", "withCPUCores": 16}},
	})
}
