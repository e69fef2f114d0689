package ruciotest

import (
	"bytes"
	"cmp"
	"crypto/md5"
	"encoding/hex"
	"fmt"
	"hash/adler32"
	"io"
	"net/http"
	"net/url"
	"path"
	"slices"
	"strings"
	"time"
)

// storage is below which path the server is the storage elements.
const storage = "/storage/"

// mostWritten bounds a file that is written, in bytes: it is kept in memory.
const mostWritten = 1 << 30

// object is a file that a client has written, or a directory.
type object struct {
	content   []byte
	directory bool
}

// URL is where an element of this server is served, for Element.URL. The server's own URL goes before it.
func URL(server, element string) string {
	return strings.Replace(server, "https:", "davs:", 1) + storage + element
}

// pfn is where an element has a file: the path has a hash of the name, so that no directory has too
// many files.
func (e *Element) pfn(id ID) string {
	sum := md5.Sum([]byte(id.Scope + ":" + id.Name))
	digits := hex.EncodeToString(sum[:])
	scope := id.Scope
	if strings.HasPrefix(scope, "user") || strings.HasPrefix(scope, "group") {
		scope = strings.ReplaceAll(scope, ".", "/")
	}
	return e.URL + "/" + strings.Join([]string{scope, digits[0:2], digits[2:4], id.Name}, "/")
}

// serveStorage is WebDAV, as far as files need it.
func (s *Server) serveStorage(w http.ResponseWriter, r *http.Request) {
	name, _, _ := strings.Cut(strings.TrimPrefix(r.URL.Path, storage), "/")
	token, _ := strings.CutPrefix(r.Header.Get("Authorization"), "Bearer ")
	if s.Account != nil && s.Account(token, name) == "" {
		http.Error(w, "no good token", http.StatusUnauthorized)
		return
	}
	if s.redirects(w, r) {
		return
	}
	switch r.Method {
	case http.MethodGet, http.MethodHead:
		s.read(w, r, name)
	case http.MethodPut:
		s.write(w, r)
	case http.MethodDelete:
		s.mu.Lock()
		defer s.mu.Unlock()
		delete(s.disk, r.URL.Path)
		w.WriteHeader(http.StatusNoContent)
	case "MKCOL":
		s.mu.Lock()
		defer s.mu.Unlock()
		at := path.Clean(r.URL.Path)
		switch _, there := s.disk[at]; {
		case there:
			w.WriteHeader(http.StatusMethodNotAllowed)
		case !s.parent(at):
			w.WriteHeader(http.StatusConflict)
		default:
			s.disk[at] = object{directory: true}
			w.WriteHeader(http.StatusCreated)
		}
	default:
		w.WriteHeader(http.StatusMethodNotAllowed)
	}
}

// redirects answers as XRootD's redirector does: with a 307. It hangs up on a client that would send the
// body all the same, as net/http does unless it waits for "100 Continue" on a connection that it won't reuse.
func (s *Server) redirects(w http.ResponseWriter, r *http.Request) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.traps.Redirect || r.URL.RawQuery != "" {
		return false
	}
	if r.ContentLength > 0 && (r.Header.Get("Expect") == "" || !r.Close) {
		panic(http.ErrAbortHandler)
	}
	http.Redirect(w, r, r.URL.EscapedPath()+"?pool=2", http.StatusTemporaryRedirect)
	return true
}

// Written lists the paths of the files that clients have written to the storage elements.
func (s *Server) Written() (paths []string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for at, o := range s.disk {
		if !o.directory {
			paths = append(paths, at)
		}
	}
	slices.Sort(paths)
	return paths
}

// parent reports whether the directory of a path is there, or needn't be.
func (s *Server) parent(at string) bool {
	above := path.Dir(at)
	return !s.traps.Directories || s.disk[above].directory || path.Dir(above)+"/" == storage
}

func (s *Server) read(w http.ResponseWriter, r *http.Request, element string) {
	content, sum := s.open(r.URL.Path, element)
	if content == nil {
		http.NotFound(w, r)
		return
	}
	if strings.Contains(r.Header.Get("Want-Digest"), "adler32") && sum != "" {
		w.Header().Set("Digest", "adler32="+sum)
	}
	w.Header().Set("Content-Type", "application/octet-stream")
	http.ServeContent(w, r, "", time.Time{}, content)
}

// open finds a file by its path: one that was written, or one of the catalogue.
func (s *Server) open(at, element string) (io.ReadSeeker, string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if o, written := s.disk[at]; written && !o.directory {
		return bytes.NewReader(o.content), fmt.Sprintf("%08x", adler32.Checksum(o.content))
	}
	s.advance()
	e := s.elements[element]
	for _, f := range s.files {
		if _, there := f.Copies[element]; !there || e == nil {
			continue
		}
		if u, err := url.Parse(e.pfn(f.ID)); err != nil || u.Path != at {
			continue
		}
		if f.Open == nil {
			return io.NewSectionReader(zeroes{}, 0, f.Bytes), f.Adler32
		}
		return f.Open(), f.Adler32
	}
	return nil, ""
}

// zeroes is a file without an end that takes no room.
type zeroes struct{}

// ReadAt implements io.ReaderAt.
func (zeroes) ReadAt(p []byte, _ int64) (int, error) {
	clear(p)
	return len(p), nil
}

func (s *Server) write(w http.ResponseWriter, r *http.Request) {
	s.mu.Lock()
	_, there := s.disk[r.URL.Path]
	refused := !s.parent(r.URL.Path) || there && s.traps.Once
	s.mu.Unlock()
	if refused {
		w.WriteHeader(http.StatusConflict)
		return
	}
	content, err := io.ReadAll(http.MaxBytesReader(w, r.Body, mostWritten))
	if err != nil {
		w.WriteHeader(http.StatusBadRequest)
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.traps.Lossy > 0 {
		s.traps.Lossy--
		content = content[:max(0, len(content)-1)]
	}
	s.disk[r.URL.Path] = object{content: content}
	w.WriteHeader(http.StatusCreated)
}

// element is GET /rses/{rse}.
func (s *Server) element(w http.ResponseWriter, r *http.Request, _ string) error {
	e := s.elements[r.PathValue("rse")]
	if e == nil {
		return unknownElement(r.PathValue("rse"))
	}
	u, err := url.Parse(e.URL)
	if err != nil {
		return err
	}
	var protocols []any
	for i, scheme := range append(slices.Clone(e.Protocols), u.Scheme) {
		write, set := e.WritePriorities[scheme]
		if !set {
			write = new(i + 1)
		}
		protocols = append(protocols, map[string]any{
			"scheme": scheme, "hostname": u.Hostname(), "port": u.Port(), "prefix": u.Path, "domains": map[string]any{"wan": map[string]any{"read": i + 1, "write": write, "delete": i + 1}},
		})
	}
	kind := map[bool]string{true: "TAPE", false: "DISK"}[e.Tape]
	return answer(w, http.StatusOK, map[string]any{
		"rse": e.Name, "rse_type": kind, "deterministic": true, "availability_write": !e.Closed, "availability_read": true, "protocols": protocols,
	})
}

// place is GET /rses/{rse}/lfns2pfns.
func (s *Server) place(w http.ResponseWriter, r *http.Request, _ string) error {
	e := s.elements[r.PathValue("rse")]
	q := r.URL.Query()
	if e == nil || !strings.HasPrefix(e.URL, cmp.Or(q.Get("scheme"), "davs")+":") {
		return &failure{http.StatusNotFound, "RSEProtocolNotSupported", "RSE does not support requested protocol."}
	}
	places := map[string]string{}
	for _, name := range q["lfn"] {
		scope, name, _ := strings.Cut(name, ":")
		places[scope+":"+name] = e.pfn(ID{scope, name})
	}
	return answer(w, http.StatusOK, places)
}
