// Package softwaretest is a stand-in for the services that know software: a TAP service with the
// schema sdm, below /tap, and the image discovery API, below /api/v1.
package softwaretest

import (
	"encoding/csv"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"
)

// Row is a version of a program with one of its images, as the tables of the TAP service have it
// when they are joined. Values are as they stand in CSV.
type Row struct {
	URI, Description, Status string // of sdm.software
	Kind, Location, CPU      string // of sdm.artifact
	Cores, Memory, GPU       string // of sdm.resource_requirements
}

func (r Row) value(column string) (string, bool) {
	value, known := map[string]string{
		"s.uri": r.URI, "s.description": r.Description, "s.status": r.Status,
		"a.kind": r.Kind, "a.location": r.Location, "a.cpu_architecture": r.CPU,
		"r.min_cpu_cores": r.Cores, "r.min_memory": r.Memory, "r.requires_gpu": r.GPU,
	}[strings.ToLower(column)]
	return value, known
}

// Service is the stand-in. Its fields may be changed with Set while it serves.
type Service struct {
	Rows []Row
	// Images is what the image discovery API has, by type: the JSON of each.
	Images map[string][]string
	// Token is the one that lets somebody in; "": everybody is.
	Token string
	// Redirects says that answers of the TAP service lie elsewhere, as many have it.
	Redirects bool
	// Down is the status that is answered to everything; 0: all is well.
	Down int
	// Hold keeps answers back until it is closed; nil: it doesn't.
	Hold chan struct{}

	mu         sync.Mutex
	asked      []string
	registered []string
}

// Set changes the service.
func (s *Service) Set(change func(*Service)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	change(s)
}

// Asked are the queries and paths that came so far.
func (s *Service) Asked() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.asked)
}

// Registered are the images that were registered.
func (s *Service) Registered() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.registered)
}

// ServeHTTP implements http.Handler.
func (s *Service) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	s.mu.Lock()
	hold := s.Hold
	s.mu.Unlock()
	if hold != nil {
		select {
		case <-hold:
		case <-r.Context().Done():
			return
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case s.Down != 0:
		fail(w, s.Down, "out of order")
	case s.Token != "" && r.Header.Get("Authorization") != "Bearer "+s.Token:
		w.Header().Set("WWW-Authenticate", `Bearer realm="software"`)
		fail(w, http.StatusUnauthorized, "no valid token")
	case r.URL.Path == "/tap/sync":
		s.sync(w, r)
	case strings.HasPrefix(r.URL.Path, "/api/v1/"):
		s.asked = append(s.asked, r.Method+" "+r.URL.RequestURI())
		s.discovery(w, r)
	default:
		fail(w, http.StatusNotFound, "Not Found")
	}
}

// sync answers queries of TAP.
func (s *Service) sync(w http.ResponseWriter, r *http.Request) {
	if s.Redirects && r.Method == http.MethodPost {
		_ = r.ParseForm()
		http.Redirect(w, r, "/tap/sync?"+r.PostForm.Encode(), http.StatusSeeOther)
		return
	}
	s.asked = append(s.asked, r.FormValue("QUERY"))
	if r.FormValue("REQUEST") != "doQuery" || r.FormValue("LANG") != "ADQL" || r.FormValue("FORMAT") != "csv" {
		votable(w, "this stand-in answers REQUEST=doQuery with LANG=ADQL and FORMAT=csv only")
		return
	}
	q, err := parse(r.FormValue("QUERY"))
	if err != nil {
		votable(w, err.Error())
		return
	}
	w.Header().Set("Content-Type", "text/csv")
	out := csv.NewWriter(w)
	defer out.Flush()
	names := slices.Clone(q.columns)
	for i, name := range names {
		names[i] = name[strings.LastIndexByte(name, '.')+1:]
	}
	_ = out.Write(names)
	sent := 0
	for _, row := range s.Rows {
		if sent == q.top {
			return
		}
		if !q.where(row) {
			continue
		}
		var values []string
		for _, column := range q.columns {
			value, _ := row.value(column)
			values = append(values, value)
		}
		_ = out.Write(values)
		sent++
	}
}

// discovery answers what the older API is asked.
func (s *Service) discovery(w http.ResponseWriter, r *http.Request) {
	switch query := r.URL.Query(); r.Method + " " + strings.TrimPrefix(r.URL.Path, "/api/v1") {
	case "GET /health":
		fmt.Fprint(w, `{"status": "UP"}`)
	case "GET /software/search":
		list, known := s.Images[query.Get("software_type")]
		if !known {
			fail(w, http.StatusNotFound, "Software type "+query.Get("software_type")+" not found")
			return
		}
		w.Header().Set("Content-Type", "application/json")
		fmt.Fprintf(w, "[%s]", strings.Join(list, ","))
	case "POST /image/register":
		image := query.Get("image_url")
		if !strings.Contains(image, "/") {
			fail(w, http.StatusNotFound, "Image with id "+image+" not found")
			return
		}
		s.registered = append(s.registered, image)
		_ = json.NewEncoder(w).Encode(map[string]any{"image_id": image, "types": []string{}})
	default:
		fail(w, http.StatusNotImplemented, "Not Implemented")
	}
}

// fail answers as FastAPI does.
func fail(w http.ResponseWriter, status int, detail string) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(map[string]string{"detail": detail})
}

// votable answers an error as TAP has it.
func votable(w http.ResponseWriter, detail string) {
	w.Header().Set("Content-Type", "application/x-votable+xml")
	w.WriteHeader(http.StatusBadRequest)
	_, _ = io.WriteString(w, `<?xml version="1.0"?><VOTABLE><RESOURCE type="results"><INFO name="QUERY_STATUS" value="ERROR">`)
	_, _ = io.WriteString(w, strings.NewReplacer("<", "&lt;", "&", "&amp;").Replace(detail)+`</INFO></RESOURCE></VOTABLE>`)
}
