package ruciotest

import (
	"bytes"
	"cmp"
	"encoding/json"
	"io"
	"maps"
	"math"
	"net/http"
	"path"
	"slices"
	"strings"
)

// File is one in the catalogue.
type File struct {
	ID
	Bytes        int64
	Adler32, MD5 string // as the catalogue has them; empty: it doesn't know
	// Open reads it; nil: it has nothing but zeroes.
	Open func() io.ReadSeeker
	// Copies are the storage elements that have it, and their states; empty: AVAILABLE.
	Copies map[string]string
}

// Element is a storage element.
type Element struct {
	Name string
	// URL is where it serves its files: this server's, with davs for https, and any path. What it
	// is asked for comes to the server, below /storage.
	URL                 string
	Tape                bool
	Latitude, Longitude float64
	Closed              bool // for writing
	// Restricted lets only root register replicas, as the generic policy does unless the name ends in
	// USERDISK or the like. NoQuota lets only root have rules.
	Restricted, NoQuota bool
	// Protocols are what else is spoken there, which isn't by this server: root, say.
	Protocols []string
	// WritePriorities replace the usual priorities, by scheme; nil: the protocol can't write.
	WritePriorities map[string]*int
}

// Add puts storage elements into the table.
func (s *Server) Add(elements ...Element) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, e := range elements {
		s.elements[e.Name] = &e
	}
}

// Put puts files into the catalogue, and onto the storage elements that have copies.
func (s *Server) Put(files ...File) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, f := range files {
		s.files[f.ID] = &f
	}
}

// Collect makes a dataset or container of what it has.
func (s *Server) Collect(collection ID, of ...ID) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.datasets[collection] = append(s.datasets[collection], of...)
}

// File returns what the catalogue has of a file.
func (s *Server) File(id ID) (f File, known bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.advance()
	if found := s.files[id]; found != nil {
		f, known = *found, true
		f.Copies = maps.Clone(f.Copies)
	}
	return f, known
}

// Members are those of a dataset.
func (s *Server) Members(id ID) []ID {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.datasets[id])
}

func unknown(status int, id ID) error {
	return &failure{status, "DataIdentifierNotFound", "Data identifier '" + id.Scope + ":" + id.Name + "' not found"}
}

// resolve lists the files that an identifier stands for.
func (s *Server) resolve(id ID) (files []*File, known bool) {
	if f := s.files[id]; f != nil {
		return []*File{f}, true
	}
	of, known := s.datasets[id]
	for _, member := range of {
		more, _ := s.resolve(member)
		files = append(files, more...)
	}
	return files, known
}

// list is POST /replicas/list.
func (s *Server) list(w http.ResponseWriter, r *http.Request, _ string) error {
	var q struct {
		DIDs    []ID     `json:"dids"`
		Schemes []string `json:"schemes"`
		Sort    string   `json:"sort"`
		Near    struct {
			Latitude  float64 `json:"latitude"`
			Longitude float64 `json:"longitude"`
		} `json:"client_location"`
	}
	if err := read(r, &q); err != nil {
		return err
	}
	if !slices.Contains([]string{"", "geoip", "custom_table", "random"}, q.Sort) {
		return &failure{http.StatusBadRequest, "SortingAlgorithmNotSupported", "Sorting algorithm not supported: " + q.Sort}
	}
	var lines []any
	seen := map[ID]bool{}
	for _, id := range q.DIDs {
		files, _ := s.resolve(id) // what is unknown is left out, and so are a dataset's files without an available replica
		for _, f := range files {
			if !seen[f.ID] && (f.ID == id || f.isAvailable()) {
				seen[f.ID] = true
				lines = append(lines, s.replicas(f, q.Schemes, [2]float64{q.Near.Latitude, q.Near.Longitude}))
			}
		}
	}
	return s.stream(w, lines)
}

func (f *File) isAvailable() bool {
	for _, state := range f.Copies {
		if cmp.Or(state, available) == available {
			return true
		}
	}
	return false
}

// describe is GET /dids/{scope}/{name}/files and /rules.
func (s *Server) describe(w http.ResponseWriter, r *http.Request, _ string) error {
	name, what := path.Split(strings.TrimPrefix(r.URL.Path, "/dids/"+r.PathValue("scope")+"/"))
	if what != "files" && what != "rules" || s.traps.Encoded && strings.Count(r.URL.EscapedPath(), "/") > 4 {
		return &failure{http.StatusNotFound, "NotFound", "there is no such path"}
	}
	id := ID{r.PathValue("scope"), strings.TrimSuffix(name, "/")}
	files, known := s.resolve(id)
	if !known {
		return unknown(http.StatusNotFound, id)
	}
	if what == "rules" {
		return s.stream(w, s.rulesOf(id))
	}
	type line struct {
		ID
		Bytes   int64  `json:"bytes"`
		Adler32 string `json:"adler32"`
	}
	lines := make([]any, len(files))
	for i, f := range files {
		lines[i] = line{f.ID, f.Bytes, f.Adler32}
	}
	return s.stream(w, lines)
}

// stream answers with a line for each document.
func (s *Server) stream(w http.ResponseWriter, documents []any) error {
	w.Header().Set("Content-Type", "application/x-json-stream")
	for i, document := range documents {
		line, err := json.Marshal(document)
		if err != nil {
			return err
		}
		if s.traps.Endless {
			return repeat(w, append(line, '\n'))
		}
		if s.traps.BreakOff > 0 && i == s.traps.BreakOff {
			_, _ = w.Write(line[:len(line)/2])
			if s.traps.Quietly {
				return nil
			}
			_ = http.NewResponseController(w).Flush()
			panic(http.ErrAbortHandler)
		}
		if _, err := w.Write(append(line, '\n')); err != nil { // the client has heard enough
			return nil
		}
	}
	return nil
}

// repeat writes a line until the client has heard enough.
func repeat(w io.Writer, line []byte) error {
	for many := bytes.Repeat(line, 100); ; {
		if _, err := w.Write(many); err != nil {
			return nil
		}
	}
}

// replicas is the line of a file. The nearest copy is the first.
func (s *Server) replicas(f *File, schemes []string, from [2]float64) any {
	type replica struct {
		Element  string `json:"rse"`
		Type     string `json:"type"`
		Domain   string `json:"domain"`
		Priority int    `json:"priority"`
		Extract  bool   `json:"client_extract"`
	}
	line := struct {
		ID
		Bytes    int64               `json:"bytes"`
		MD5      *string             `json:"md5"`
		Adler32  *string             `json:"adler32"`
		Copies   map[string]replica  `json:"pfns"`
		Elements map[string][]string `json:"rses"`
		States   map[string]string   `json:"states"`
	}{ID: f.ID, Bytes: f.Bytes, MD5: known(f.MD5), Adler32: known(f.Adler32), Copies: map[string]replica{}, Elements: map[string][]string{}, States: map[string]string{}}
	var at []*Element
	for name, state := range f.Copies {
		if cmp.Or(state, available) == available {
			at = append(at, s.elements[name])
		}
	}
	slices.SortFunc(at, func(a, b *Element) int {
		return cmp.Or(cmp.Compare(a.far(from), b.far(from)), strings.Compare(a.Name, b.Name))
	})
	for _, e := range at {
		scheme, _, _ := strings.Cut(e.URL, ":")
		if schemes != nil && !slices.Contains(schemes, scheme) {
			continue
		}
		pfn := e.pfn(f.ID)
		kind := "DISK"
		if e.Tape {
			kind = "TAPE"
		}
		line.Copies[pfn] = replica{Element: e.Name, Type: kind, Domain: "wan", Priority: len(line.Copies) + 1}
		line.Elements[e.Name] = []string{pfn}
		line.States[e.Name] = available
	}
	return line
}

func (e *Element) far(from [2]float64) float64 {
	return math.Hypot(e.Latitude-from[0], e.Longitude-from[1])
}

func known(sum string) *string {
	if sum == "" {
		return nil
	}
	return &sum
}

// Place is a storage element that has data, and the URLs of what it has.
type Place struct {
	Element string
	URLs    []string
}

// Places are those that have a file, or files of a dataset, for services that rely on Rucio.
func (s *Server) Places(id ID) (places []Place, dataset, known bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.advance()
	files, known := s.resolve(id)
	for name, e := range s.elements {
		p := Place{Element: name}
		for _, f := range files {
			if state, there := f.Copies[name]; there && cmp.Or(state, available) == available {
				p.URLs = append(p.URLs, e.pfn(f.ID))
			}
		}
		if len(p.URLs) > 0 {
			places = append(places, p)
		}
	}
	slices.SortFunc(places, func(a, b Place) int { return strings.Compare(a.Element, b.Element) })
	return places, s.files[id] == nil, known
}

// Copy puts copies of a file, or of a dataset's, onto a storage element.
func (s *Server) Copy(id ID, element string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	files, _ := s.resolve(id)
	for _, f := range files {
		f.copy(element)
	}
}

const available = "AVAILABLE"

func (f *File) copy(element string) {
	f.Copies = maps.Clone(f.Copies) // others may share it
	if f.Copies == nil {
		f.Copies = map[string]string{}
	}
	f.Copies[element] = available
}

// Elements are the names of all storage elements.
func (s *Server) Elements() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Sorted(maps.Keys(s.elements))
}
