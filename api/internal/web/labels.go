package web

import "net/http"

// Labels are a request's route and method, of which there are few whatever clients
// send.
func Labels(v *Context) (route, method string) {
	route, method = v.Path(), v.Request().Method
	if route == "" {
		route = "none"
	}
	switch method {
	case http.MethodGet, http.MethodPost, http.MethodHead, http.MethodOptions, http.MethodPut, http.MethodDelete:
	default:
		method = "other"
	}
	return route, method
}

// IsPoll reports whether a route is asked again and again by every executor.
func IsPoll(path string) bool {
	return path == "/executors/:uuid/despatch" || path == "/executors/:uuid/estimates" || path == "/history/:ref/updates"
}

func SafeMethod(method string) bool {
	return method == http.MethodGet || method == http.MethodHead || method == http.MethodOptions
}
