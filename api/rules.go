package api

import (
	"net/http"
	"slices"
	"strings"

	"starling/api/internal/web"
	"starling/federation/identity"
	"starling/node/audit"
)

// A rule says who may use a route. The zero rule lets nobody in.
//
// Tokens and roles are checked here, before the handler runs. Who owns a job is known only where it is looked up, so
// the broker's access.go files check that. deploy/test/flock holds both to the table in docs/trust.md.
type rule struct {
	name   string          // as in docs/trust.md
	public bool            // no token is needed
	roles  []identity.Role // the caller needs one of these; nil: any role
	action audit.Action    // what the audit trail calls a request that lacks the role
	// executors and engines admit the tokens of programs. Those lie on machines that run anybody's code.
	executors, engines bool
}

// The rules that ask for no particular role.
var (
	forAnybody = rule{name: "anybody", public: true, executors: true, engines: true}
	// forCallers is for the federation's facts, and for lists, which have only what the caller may read.
	forCallers = rule{name: "any role"}
	// forReaders is forOwnerAndStaff, and for the members of the proposal with which the job is shared.
	forReaders           = rule{name: "readers"}
	forOwnerAndStaff     = rule{name: "owner, staff"}
	forOwnerAndOperators = rule{name: "owner, operators"}
	forOwner             = rule{name: "owner"}
	// forPayers is forOwnerAndStaff, and for the members of the proposal that pays.
	forPayers      = rule{name: "payers, staff"}
	forItsExecutor = rule{name: "its executor", executors: true}
	// forDecidingSite is forAccountants at the site that the order is about, which only its body tells.
	forDecidingSite = rule{name: "deciding site"}
	// A proposal's managers hold, release and cancel its jobs, and limit its members.
	forOwnerManagersAndOperators = rule{name: "owner, managers, operators"}
	forDecidingSiteAndManagers   = rule{name: "deciding site, managers"}
)

// The rules that ask for a role at the node that answers.
var (
	forUsers       = forRoles("users", audit.ActionAsk, identity.RoleUser)
	forExecutors   = forRoles("executors", audit.ActionRegister, identity.RoleExecutor).andExecutors()
	forStaff       = forRoles("staff", audit.ActionReadAll, identity.RoleOperator, identity.RoleAccountant, identity.RoleAuditor)
	forUsersStores = forRoles("users", audit.ActionOpen, identity.RoleUser)
)

func forAccountants(action audit.Action) rule {
	return forRoles("accountants", action, identity.RoleAccountant, identity.RoleOperator)
}

func forOperators(action audit.Action) rule {
	return forRoles("operators", action, identity.RoleOperator)
}

func forRoles(name string, action audit.Action, roles ...identity.Role) rule {
	return rule{name: name, roles: roles, action: action}
}

func (r rule) andExecutors() rule { r.executors = true; return r }
func (r rule) andEngines() rule   { r.engines = true; return r }

// ruleOf is the rule of a request's route. A method without a route gets the rule of GET: HEAD, and those that the
// router answers with 405.
func (s *Server) ruleOf(v *web.Context) rule {
	if r, routed := s.rules[endpoint{v.Request().Method, v.Path()}]; routed {
		return r
	}
	return s.rules[endpoint{http.MethodGet, v.Path()}]
}

type endpoint struct{ method, path string }

// guard returns a route's handler behind its rule. A request that is passed on meets it at the node that answers.
func (s *Server) guard(r route) handler {
	return func(v *web.Context) error {
		switch {
		case r.rule.name == "":
			return forbidden("no rule says who may use this route, so nobody may")
		case r.rule.roles == nil, slices.ContainsFunc(r.rule.roles, v.Caller.Has), r.rule.executors && v.Caller.Has(identity.RoleBuiltIn):
			return r.handle(v)
		}
		action, object := s.audited(v, r)
		return s.Broker.RefuseRole(v.Caller, audit.Event{Action: action, Object: object, Route: r.method + " " + r.path}, r.rule.roles...)
	}
}

// confine keeps the tokens of executors and of workflows' engines to the routes that admit them.
func (s *Server) confine(v *web.Context) error {
	r := s.ruleOf(v)
	switch {
	case !v.Caller.Run.IsZero():
		// An engine's node asks its peers for whatever the steps need.
		if otherHome := within(v.Path(), "/home") && v.Owner != ""; v.Peer == "" && (!r.engines || otherHome) {
			return forbidden("this is the token of a workflow's engine, which only allows to run the steps of that workflow (TES), and to use its user's home at this node. Use a user's token for this")
		}
	case !r.executors && slices.Equal(v.Caller.Roles, []identity.Role{identity.RoleExecutor}):
		return forbidden("this is an executor's token, which only allows to register, to ask for work and to report. Use a user's token for this")
	}
	return nil
}

func forbidden(detail string) error {
	return &web.Fault{Status: http.StatusForbidden, Code: "forbidden", Detail: detail}
}

// within reports whether a path is another or lies below it.
func within(path, above string) bool { return path == above || strings.HasPrefix(path, above+"/") }
