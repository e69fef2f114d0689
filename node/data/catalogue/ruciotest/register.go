package ruciotest

import (
	"net/http"
	"regexp"
	"strings"
)

// The generic schema's rules for names and lists.
const (
	namePattern = `^[/A-Za-z0-9][/A-Za-z0-9\.\-_]*$`
	maxName     = 250
	maxItems    = 1000
)

// validate refuses identifiers that the schema forbids. Most endpoints don't expect that, and answer 500.
func validate(status int, ids ...ID) error {
	if len(ids) == 0 || len(ids) > maxItems {
		return &failure{status, "InvalidObject", "Problem validating dids: the list is too short or too long"}
	}
	allowed := regexp.MustCompile(namePattern)
	for _, id := range ids {
		if !allowed.MatchString(id.Name) || len(id.Name) > maxName {
			return &failure{status, "InvalidObject", "Problem validating dids: '" + id.Name + "' does not match '" + namePattern + "'\n\nFailed validating 'pattern' in schema"}
		}
	}
	return nil
}

// CloseDataset has a dataset take no more files.
func (s *Server) CloseDataset(id ID) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.closed[id] = true
}

// metadata is POST /dids/bulkmeta.
func (s *Server) metadata(w http.ResponseWriter, r *http.Request, _ string) error {
	var q struct {
		DIDs []ID `json:"dids"`
	}
	if err := read(r, &q); err != nil {
		return err
	}
	if err := validate(http.StatusInternalServerError, q.DIDs...); err != nil {
		return err
	}
	var lines []any
	for _, id := range q.DIDs {
		line := map[string]any{"scope": id.Scope, "name": id.Name, "did_type": "DATASET", "is_open": !s.closed[id], "bytes": nil, "adler32": nil, "md5": nil}
		if f := s.files[id]; f != nil {
			line["did_type"], line["is_open"], line["bytes"], line["adler32"], line["md5"] = "FILE", nil, f.Bytes, known(f.Adler32), known(f.MD5)
		} else if _, there := s.datasets[id]; !there {
			continue
		}
		lines = append(lines, line)
	}
	return s.stream(w, lines)
}

// register is POST /replicas. A file that is known keeps its size and checksums, without an error.
func (s *Server) register(w http.ResponseWriter, r *http.Request, account string) error {
	var q struct {
		Element string `json:"rse"`
		Files   []struct {
			ID
			Bytes   int64  `json:"bytes"`
			Adler32 string `json:"adler32"`
			MD5     string `json:"md5"`
		} `json:"files"`
	}
	if err := read(r, &q); err != nil {
		return err
	}
	var ids []ID
	for _, f := range q.Files {
		if _, there := s.datasets[f.ID]; there {
			return &failure{http.StatusInternalServerError, "RucioException", "UNIQUE constraint failed: dids.scope, dids.name"}
		}
		ids = append(ids, f.ID)
	}
	if err := validate(http.StatusInternalServerError, ids...); err != nil {
		return err
	}
	switch e := s.elements[q.Element]; {
	case e == nil:
		return unknownElement(q.Element)
	case e.Restricted && account != root:
		return denied(account, "add file replicas on "+e.Name)
	}
	for _, f := range q.Files {
		if s.files[f.ID] == nil {
			s.files[f.ID] = &File{ID: f.ID, Bytes: f.Bytes, Adler32: f.Adler32, MD5: f.MD5}
		}
		s.files[f.ID].copy(q.Element)
	}
	return answer(w, http.StatusCreated, "Created")
}

// collect is POST /dids/{scope}/{name}, which makes a dataset or container.
func (s *Server) collect(w http.ResponseWriter, r *http.Request, account string) error {
	id := ID{r.PathValue("scope"), strings.TrimPrefix(r.URL.Path, "/dids/"+r.PathValue("scope")+"/")}
	var q struct {
		Type  string   `json:"type"`
		Rules []wanted `json:"rules"`
	}
	if err := read(r, &q); err != nil {
		return err
	}
	if err := validate(http.StatusBadRequest, id); err != nil {
		return err
	}
	switch _, there := s.resolve(id); {
	case !s.mayWrite(account, id.Scope):
		return denied(account, "add data identifier to scope "+id.Scope)
	case q.Type == "FILE":
		return &failure{http.StatusConflict, "UnsupportedOperation", "Only collection (dataset/container) can be registered."}
	case there:
		return &failure{http.StatusConflict, "DataIdentifierAlreadyExists", "Data Identifier already exists!"}
	}
	s.datasets[id] = nil
	for _, wanted := range q.Rules {
		if _, err := s.rule(id, wanted, account); err != nil {
			delete(s.datasets, id)
			if told, is := err.(*failure); is && told.status == http.StatusConflict {
				told.status = http.StatusInternalServerError
			}
			return err
		}
	}
	return answer(w, http.StatusCreated, "Created")
}

// attach is POST /dids/attachments.
func (s *Server) attach(w http.ResponseWriter, r *http.Request, account string) error {
	var q struct {
		Again       bool `json:"ignore_duplicate"`
		Attachments []struct {
			ID
			DIDs []ID `json:"dids"`
		} `json:"attachments"`
	}
	if err := read(r, &q); err != nil {
		return err
	}
	for _, a := range q.Attachments {
		if err := s.mayAttach(account, a.ID, a.DIDs); err != nil {
			return err
		}
		members := map[ID]bool{}
		for _, id := range s.datasets[a.ID] {
			members[id] = true
		}
		for _, id := range a.DIDs {
			switch _, known := s.resolve(id); {
			case !known:
				return unknown(http.StatusNotFound, id)
			case members[id] && !q.Again:
				return &failure{http.StatusConflict, "FileAlreadyExists", "The file already exists."}
			case !members[id]:
				s.datasets[a.ID] = append(s.datasets[a.ID], id)
			}
		}
	}
	return answer(w, http.StatusCreated, "Created")
}

func (s *Server) mayAttach(account string, to ID, members []ID) error {
	if err := validate(http.StatusInternalServerError, members...); err != nil {
		return err
	}
	switch _, there := s.datasets[to]; {
	case !s.mayWrite(account, to.Scope):
		return denied(account, "add data identifiers")
	case s.files[to] != nil:
		return &failure{http.StatusConflict, "UnsupportedOperation", "Data identifier '" + to.Scope + ":" + to.Name + "' is a file"}
	case !there:
		return unknown(http.StatusNotFound, to)
	case s.closed[to]:
		return &failure{http.StatusConflict, "UnsupportedOperation", "Data identifier '" + to.Scope + ":" + to.Name + "' is closed"}
	}
	return nil
}
