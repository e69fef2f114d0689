package ruciotest

import "net/http"

// root is the administrator's account.
const root = "root"

// Own gives a scope to an account. A scope that nobody was given is everybody's.
func (s *Server) Own(scope, account string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.scopes[scope] = account
}

func (s *Server) mayWrite(account, scope string) bool {
	owner, owned := s.scopes[scope]
	return account == root || !owned || owner == account
}

func denied(account, what string) error {
	return &failure{http.StatusUnauthorized, "AccessDenied", "Account " + account + " can not " + what + ". "}
}

// whoami is GET /accounts/whoami, which redirects to a relative URL.
func (s *Server) whoami(w http.ResponseWriter, _ *http.Request, account string) error {
	w.Header().Set("Location", account)
	w.WriteHeader(http.StatusSeeOther)
	return nil
}

// attributes is GET /accounts/{account}/attr/.
func (s *Server) attributes(w http.ResponseWriter, r *http.Request, _ string) error {
	all := []any{}
	if r.PathValue("account") == root {
		all = append(all, map[string]any{"key": "admin", "value": true})
	}
	return answer(w, http.StatusOK, all)
}

// elementAttributes is GET /rses/{rse}/attr/.
func (s *Server) elementAttributes(w http.ResponseWriter, r *http.Request, _ string) error {
	return answer(w, http.StatusOK, map[string]any{r.PathValue("rse"): true})
}

// limit is GET /accounts/{account}/limits/local/{rse}.
func (s *Server) limit(w http.ResponseWriter, r *http.Request, _ string) error {
	e := s.elements[r.PathValue("rse")]
	if e == nil {
		return unknownElement(r.PathValue("rse"))
	}
	if e.NoQuota {
		return answer(w, http.StatusOK, map[string]any{e.Name: nil})
	}
	return answer(w, http.StatusOK, map[string]any{e.Name: int64(1e13)})
}

func unknownElement(name string) error {
	return &failure{http.StatusNotFound, "RSENotFound", "RSE '" + name + "' cannot be found in vo 'def'"}
}
