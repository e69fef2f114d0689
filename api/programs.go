package api

import (
	"net/http"
	"strings"

	"starling/api/internal/proxy"
	"starling/api/internal/web"
	"starling/federation/identity"
)

// confine keeps a caller that is an executor and nothing else to the despatch
// protocol. Its token lies on a machine that runs anybody's programs: who takes it
// must not learn from it what else goes on here. What it may do with the executors
// and attempts of others is the broker's to say.
func confine(v *web.Context) error {
	if !v.Caller.Run.IsZero() {
		return confineEngine(v)
	}
	for _, role := range v.Caller.Roles {
		if role != identity.RoleExecutor {
			return nil
		}
	}
	if !v.Caller.Has(identity.RoleExecutor) || forExecutors(v.Request().Method, v.Path()) {
		return nil
	}
	return &web.Fault{Status: http.StatusForbidden, Code: "forbidden",
		Detail: "this is an executor's token, which only allows to register, to ask for work and to report. Use a user's token for this"}
}

// forExecutors reports whether an operation is part of the despatch protocol, or
// says no more than whom the node takes the caller for.
func forExecutors(method, path string) bool {
	switch path {
	case "/executors", "/":
		return true
	case proxy.StagedPath, proxy.JoinShellPath:
		return web.SafeMethod(method)
	case "/executors/:uuid":
		return method == http.MethodDelete
	case "/executors/:uuid/despatch", "/executors/:uuid/estimates", "/history/:ref/updates", "/history/:ref/completion":
		return method == http.MethodPost
	case "/history/:ref/files/*", "/history/:ref/files":
		return method == http.MethodPut
	}
	return false
}

// confineEngine keeps the engine of a workflow to the tasks of its run, their results, and its user's
// home at this node. At other nodes, its own asks on its behalf for what those take.
func confineEngine(v *web.Context) error {
	home := within(v.Path(), "/home")
	if v.Peer != "" || home && v.Owner == "" || forTasks(v.Path()) || v.Path() == resultPath {
		return nil
	}
	return &web.Fault{Status: http.StatusForbidden, Code: "forbidden",
		Detail: "this is the token of a workflow's engine, which only allows to run the steps of that workflow (TES), and to use its user's home at this node. Use a user's token for this"}
}

// forTasks reports whether a path is one of the task execution service, wherever that is
// mounted.
func forTasks(path string) bool {
	for _, base := range []string{"/ga4gh/tes/v1", "/v1", ""} {
		if within(path, base+"/tasks") || path == base+"/service-info" {
			return true
		}
	}
	return false
}

// within reports whether a path is another or lies below it. After the last name of a task's
// path comes what is done with it: /tasks/ID:cancel.
func within(path, above string) bool { return path == above || strings.HasPrefix(path, above+"/") }
