package api

import (
	"net/http"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestAMisspeltOrderOfMaintenanceIsNotTakenForTheWholeNode(t *testing.T) {
	w := newWorld(t, func(o *Options) { o.Authenticator = names{dev: true} })
	for _, c := range []struct {
		method, query, body string
		status              int
	}{
		{http.MethodPost, "", `{"executer": "lt-1"}`, http.StatusBadRequest},
		{http.MethodPost, "", `{"From": "2030-01-01T00:00:00Z"}`, http.StatusBadRequest},
		{http.MethodPost, "", `{"executor": "lt-1", "ticket": 7}`, http.StatusOK},
		{http.MethodDelete, "?executors=lt-1", "", http.StatusBadRequest},
		{http.MethodDelete, "?executor=lt-1&ticket=7", "", http.StatusNoContent},
		{http.MethodPost, "?executor=lt-1", `{}`, http.StatusBadRequest},
		{http.MethodDelete, "", `{"executor": "lt-1"}`, http.StatusBadRequest},
	} {
		resp := w.do(call{method: c.method, path: "/maintenance" + c.query, body: c.body, stranger: true})
		assert.Equal(t, c.status, resp.StatusCode, "%+v", c)
	}
}

func TestAMisspeltCapacityIsRefused(t *testing.T) {
	w := newWorld(t, func(o *Options) { o.Authenticator = names{dev: true} })
	for body, status := range map[string]int{
		`{"core": 2, "memory": 16}`: http.StatusBadRequest,
		`{"cores": 2, "ticket": 7}`: http.StatusOK,
	} {
		resp := w.do(call{method: http.MethodPost, path: "/maintenance/capacity", body: body, stranger: true})
		assert.Equal(t, status, resp.StatusCode, body)
	}
}
