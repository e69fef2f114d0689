package ruciotest

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"
)

// rule says that an element is to have copies of some data.
type rule struct {
	ID
	Key        string  `json:"id"`
	Account    string  `json:"account"`
	Expression string  `json:"rse_expression"`
	Element    string  `json:"-"`
	State      string  `json:"state"`
	Here       int     `json:"locks_ok_cnt"`
	Coming     int     `json:"locks_replicating_cnt"`
	Stuck      int     `json:"locks_stuck_cnt"`
	Error      *string `json:"error"`
	Expires    *string `json:"expires_at"`
	Comments   string  `json:"comments"`

	began   time.Time
	ends    time.Time // zero: never
	files   int
	missing []*File // when it began
}

// demand is POST /rules/.
func (s *Server) demand(w http.ResponseWriter, r *http.Request, account string) error {
	var q wanted
	if err := read(r, &q); err != nil {
		return err
	}
	var made []string
	before := len(s.rules)
	for _, id := range q.DIDs {
		key, err := s.rule(id, q, account)
		if err != nil {
			s.rules = s.rules[:before]
			return err
		}
		made = append(made, key)
	}
	s.advance()
	return answer(w, http.StatusCreated, made)
}

// wanted is a rule as clients ask for it.
type wanted struct {
	DIDs       []ID   `json:"dids"`
	Account    string `json:"account"`
	Copies     int    `json:"copies"`
	Expression string `json:"rse_expression"`
	Lifetime   int64  `json:"lifetime"`
	Comment    string `json:"comment"`
}

func (s *Server) rule(id ID, q wanted, account string) (string, error) {
	files, known := s.resolve(id)
	element := strings.Trim(q.Expression, "()")
	switch {
	case !known:
		return "", unknown(http.StatusNotFound, id)
	case q.Account != account && account != root:
		return "", &failure{http.StatusUnauthorized, "AccessDenied", "Account " + account + " can not add replication rule"}
	case s.elements[element] == nil:
		return "", &failure{http.StatusConflict, "InvalidRSEExpression", "RSE Expression resulted in an empty set."}
	case s.elements[element].NoQuota && q.Account != root:
		return "", &failure{http.StatusConflict, "InsufficientAccountLimit", "There is insufficient quota on any of the target RSE's to fulfill the operation."}
	case slices.ContainsFunc(s.rules, func(r *rule) bool { return r.ID == id && r.Account == q.Account && r.Expression == q.Expression }):
		return "", &failure{http.StatusConflict, "DuplicateRule", "A duplicate rule for this account, did, rse_expression, copies already exists."}
	}
	s.made++
	made := &rule{ID: id, files: len(files), Key: fmt.Sprintf("%032x", s.made), Account: q.Account, Expression: q.Expression, Element: element, Comments: q.Comment, began: s.Now()}
	made.last(s.Now(), q.Lifetime)
	for _, f := range files {
		if _, there := f.Copies[element]; !there {
			made.missing = append(made.missing, f)
		}
	}
	s.rules = append(s.rules, made)
	return made.Key, nil
}

// last has a rule end after so many seconds; 0: never.
func (r *rule) last(now time.Time, seconds int64) {
	r.ends, r.Expires = time.Time{}, nil
	if seconds > 0 {
		r.ends = now.Add(time.Duration(seconds) * time.Second)
		text := strings.Replace(r.ends.UTC().Format(time.RFC1123), "GMT", "UTC", 1)
		r.Expires = &text
	}
}

// advance does what rules have done by now.
func (s *Server) advance() {
	now := s.Now()
	for _, r := range slices.Clone(s.rules) {
		if !r.ends.IsZero() && !now.Before(r.ends) {
			s.remove(r)
		}
	}
	for _, r := range s.rules {
		done := len(r.missing)
		if s.Copying > 0 {
			done = min(done, int(now.Sub(r.began)/s.Copying))
		}
		r.Error = nil
		if s.traps.Stuck || s.traps.Suspended {
			why := "[TRANSFER FAILED] no route to host"
			done, r.Error = 0, &why
		}
		for _, f := range r.missing[:done] {
			if _, there := f.Copies[r.Element]; !there {
				f.copy(r.Element)
			}
		}
		left := len(r.missing) - done
		r.Here, r.Coming, r.Stuck, r.State = r.files-left, left, 0, "REPLICATING"
		switch {
		case left == 0:
			r.State = "OK"
		case s.traps.Suspended:
			r.Coming, r.Stuck, r.State = 0, left, "SUSPENDED"
		case s.traps.Stuck:
			r.Coming, r.Stuck, r.State = 0, left, "STUCK"
		}
	}
}

// remove deletes a rule, and the copies that it has made unless another rule wants them.
func (s *Server) remove(r *rule) {
	s.rules = slices.DeleteFunc(s.rules, func(other *rule) bool { return other == r })
	if i := slices.IndexFunc(s.rules, func(other *rule) bool { return other.ID == r.ID && other.Element == r.Element }); i >= 0 {
		s.rules[i].missing, s.rules[i].began = r.missing, r.began
		return
	}
	for _, f := range r.missing {
		delete(f.Copies, r.Element)
	}
}

func (s *Server) find(r *http.Request) (int, error) {
	i := slices.IndexFunc(s.rules, func(found *rule) bool { return found.Key == r.PathValue("id") })
	if i < 0 {
		return i, &failure{http.StatusNotFound, "RuleNotFound", "No rule with the id " + r.PathValue("id") + " found"}
	}
	return i, nil
}

func (s *Server) look(w http.ResponseWriter, r *http.Request, _ string) error {
	i, err := s.find(r)
	if err != nil {
		return err
	}
	return answer(w, http.StatusOK, s.rules[i])
}

func (s *Server) renew(w http.ResponseWriter, r *http.Request, account string) error {
	if account != root {
		return denied(account, "update this replication rule")
	}
	i, err := s.find(r)
	if err != nil {
		return err
	}
	var q struct {
		Options struct {
			Lifetime int64 `json:"lifetime"`
		} `json:"options"`
	}
	if err := read(r, &q); err != nil {
		return err
	}
	s.rules[i].last(s.Now(), q.Options.Lifetime)
	return nil
}

func (s *Server) release(_ http.ResponseWriter, r *http.Request, account string) error {
	if read(r, new(struct{})) != nil {
		return &failure{http.StatusBadRequest, "ValueError", "cannot decode json parameter dictionary"}
	}
	if account != root {
		return denied(account, "remove this replication rule")
	}
	i, err := s.find(r)
	if err != nil {
		return err
	}
	s.remove(s.rules[i])
	return nil
}

func (s *Server) rulesOf(id ID) (all []any) {
	for _, r := range s.rules {
		if r.ID == id {
			all = append(all, r)
		}
	}
	return all
}

// Rules lists the rules of some data: each as its expression, with " for ever" if it has no end.
func (s *Server) Rules(id ID) (all []string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.advance()
	for _, r := range s.rules {
		if r.ID == id && r.ends.IsZero() {
			all = append(all, r.Expression+" for ever")
		} else if r.ID == id {
			all = append(all, r.Expression)
		}
	}
	return all
}
