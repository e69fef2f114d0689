package srcnettest

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"starling/node/data/catalogue/ruciotest"
)

type item struct {
	Namespace string `json:"namespace"`
	Name      string `json:"name"`
}

func (i item) id() ruciotest.ID { return ruciotest.ID{Scope: i.Namespace, Name: i.Name} }

// named is the identifier at the end of a path, whose name may have slashes.
func named(r *http.Request) ruciotest.ID {
	namespace := r.PathValue("ns")
	_, name, _ := strings.Cut(strings.TrimPrefix(r.URL.Path, Data), "/"+namespace+"/")
	return ruciotest.ID{Scope: namespace, Name: name}
}

func (s *Server) trapped() Traps {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.traps
}

func (s *Server) locate(w http.ResponseWriter, r *http.Request) error {
	sort := r.URL.Query().Get("sort")
	if sort == "nearest_by_ip" && s.trapped().Nearest {
		return &failure{http.StatusInternalServerError, "The GeoIP database could not be read."}
	}
	if !slices.Contains([]string{"", "random", "nearest_by_ip"}, sort) {
		return &failure{http.StatusUnprocessableEntity, []any{map[string]any{"loc": []string{"query", "sort"}, "msg": "unexpected value", "type": "value_error"}}}
	}
	id := named(r)
	places, dataset, known := s.Rucio.Places(id)
	if !known {
		return &failure{http.StatusNotFound, fmt.Sprintf("Data identifier '%s:%s' not found", id.Scope, id.Name)}
	}
	all := []any{}
	for _, p := range places {
		all = append(all, map[string]any{
			"identifier": p.Element, "associated_storage_area_id": Area(p.Element), "is_dataset": dataset, "replicas": p.URLs, "colocated_services": []any{},
		})
	}
	return answer(w, http.StatusOK, all)
}

// download gives a token for the storage element of an area.
func (s *Server) download(w http.ResponseWriter, r *http.Request) error {
	places, _, _ := s.Rucio.Places(named(r))
	i := slices.IndexFunc(places, func(p ruciotest.Place) bool { return Area(p.Element) == r.PathValue("area") })
	if i < 0 {
		return &failure{http.StatusNotFound, "There is no such replica at this storage area."}
	}
	return answer(w, http.StatusOK, s.pair(s.User, places[i].Element))
}

func (s *Server) metadata(w http.ResponseWriter, r *http.Request) error {
	f, known := s.Rucio.File(named(r))
	if known && f.Name == s.trapped().Unanswered {
		return &failure{http.StatusInternalServerError, "Internal Server Error"}
	}
	if !known || s.trapped().Unsized || r.URL.Query().Get("plugin") != "DID_COLUMN" {
		return &failure{http.StatusNotFound, "No metadata found"}
	}
	return answer(w, http.StatusOK, map[string]any{"scope": f.Scope, "name": f.Name, "did_type": "FILE", "bytes": f.Bytes, "adler32": f.Adler32, "md5": f.MD5})
}

func (s *Server) stage(w http.ResponseWriter, r *http.Request) error {
	j := job{to: r.URL.Query().Get("to_storage_area_uuid"), began: s.Now()}
	if err := json.NewDecoder(r.Body).Decode(&j.data); err != nil {
		return err
	}
	for _, i := range j.data {
		if _, _, known := s.Rucio.Places(i.id()); !known {
			return &failure{http.StatusNotFound, fmt.Sprintf("Data identifier '%s:%s' not found", i.Namespace, i.Name)}
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.made++
	key := fmt.Sprintf("job-%d", s.made)
	s.jobs[key] = j
	return answer(w, http.StatusOK, map[string]string{"job_id": key})
}

// look says how a job goes: through three states, and then it is ready.
func (s *Server) look(w http.ResponseWriter, r *http.Request) error {
	s.mu.Lock()
	j, known := s.jobs[r.PathValue("job")]
	traps := s.traps
	s.mu.Unlock()
	gone := s.Now().Sub(j.began)
	switch {
	case !known:
		return &failure{http.StatusNotFound, "Job not found"}
	case gone < s.Staging/3:
		return answer(w, http.StatusOK, map[string]any{"status": "PENDING", "info": nil})
	case gone < 2*s.Staging/3:
		return answer(w, http.StatusOK, map[string]any{"status": "MOVING", "info": "1/2"})
	case gone < s.Staging:
		return answer(w, http.StatusOK, map[string]any{"status": "PREPARING", "info": map[string]any{"step": 2}})
	case traps.Failing && traps.Worded:
		return answer(w, http.StatusOK, map[string]any{"status": "FAILED", "error_message": "no space left on device"})
	case traps.Failing:
		return answer(w, http.StatusOK, map[string]any{"state": "ERROR", "info": "no space left on device"})
	}
	for _, element := range s.Rucio.Elements() {
		if Area(element) == j.to {
			for _, i := range j.data {
				s.Rucio.Copy(i.id(), element)
			}
		}
	}
	return answer(w, http.StatusOK, map[string]any{"state": "READY"})
}
