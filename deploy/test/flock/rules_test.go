package flock

import (
	"crypto/rand"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/node/config"
	"starling/node/workflow"
)

var (
	jobOwner    = inGroups("owner", "ska", "P-7")
	jobExecutor = inGroups("its-executor", "executors")
	callers     = []user{
		jobOwner, inGroups("member", "ska", "P-7"), inGroups("former-member", "ska"), inGroups("stranger", "ska"),
		inGroups("manager", "ska", "managers/P-7"), inGroups("other-manager", "ska", "managers/P-8"),
		inGroups("operator-here", "ska", "operators/a"), inGroups("operator-elsewhere", "ska", "operators/b"),
		inGroups("accountant", "ska", "accountants/a"), inGroups("auditor", "auditors/a", "auditors/b"),
		jobExecutor, inGroups("other-executor", "executors"),
	}
)

// A route is a row of the manual's table, which a test of api compares with the node's own.
type route struct{ method, path, rule string }

func documentedRoutes(t *testing.T) (routes []route) {
	page, err := os.ReadFile("../../../docs/trust.md")
	require.NoError(t, err)
	for _, row := range regexp.MustCompile("(?m)^\\| ([A-Z, ]+) \\| `(.+)` \\| (.+) \\|$").FindAllStringSubmatch(string(page), -1) {
		for method := range strings.SplitSeq(row[1], ", ") {
			routes = append(routes, route{method, row[2], strings.TrimSuffix(row[3], " + engines")})
		}
	}
	require.Greater(t, len(routes), 100)
	return routes
}

// admits is the manual's meaning of each rule. The caller has her roles at a site; at "", no role but user.
func (r route) admits(t *testing.T, u user, site string) bool {
	in := func(group string) bool { return slices.Contains(u.groups, group) }
	owner, operator, executor := u.name == jobOwner.name, in("operators/"+site), in("executors") && site != ""
	accountant := operator || in("accountants/"+site)
	staff := accountant || in("auditors/"+site)
	manager := in("managers/P-7") && site != ""
	admitted, known := map[string]bool{
		"anybody": in("ska") || staff || executor, "any role + executors": in("ska") || staff || executor,
		"any role": in("ska") || staff, "users": in("ska"),
		"owner": owner, "owner, operators": owner || operator, "owner, staff": owner || staff, "readers": in("P-7") || manager || staff,
		"owner, managers, operators": owner || manager || operator, "deciding site, managers": accountant || manager,
		"payers, staff": in("P-7") || manager || accountant || staff && r.method == "GET",
		"staff":         staff, "accountants": accountant, "deciding site": accountant, "operators": operator,
		"executors": executor, "its executor": executor && u.name == jobExecutor.name,
	}[r.rule]
	require.True(t, known, "what does the rule %q mean?", r.rule)
	return admitted
}

// passedOn reports whether the site that has the owner's things answers, whichever node is asked.
func (r route) passedOn() bool {
	return strings.HasPrefix(r.rule, "deciding site") || r.rule == "its executor" || strings.Contains(r.path, ":uuid") || strings.Contains(r.path, ":run")
}

// things are the owner's, at site a. Her jobs are shared with her proposal.
type things struct{ offers, job, task, run, name, executor, attempt, account string }

const pageSecret = "opens-the-notebook"

// makeThings leaves the jobs running, until end is called.
func makeThings(t *testing.T, f certified, a *node) (th things, end func()) {
	executor := despatch.Client{Base: a.config.URL, Token: a.token(jobExecutor), HTTP: &http.Client{Transport: f.transport()}}
	registered, err := executor.Register(t.Context(), despatch.Registration{
		Name: "lab", Kinds: []string{ivoa.KindDockerContainer}, Capacity: despatch.Capacity{Cores: 8, Memory: 16, Storage: 100},
	})
	require.NoError(t, err)
	set := a.ask(jobOwner, work{duration: "PT1H"})
	require.NotEmpty(t, set.Offers, set.said())
	th.offers, th.job, th.executor = set.Meta.UUID, a.accept(jobOwner, set.Offers[0].id()).id(), registered.UUID
	given, _, err := executor.Despatch(t.Context(), th.executor, time.Minute)
	require.NoError(t, err)
	th.attempt = given.HistoryRef
	_, err = executor.Update(t.Context(), th.attempt, despatch.Updates{Fence: given.Fence, Updates: []despatch.Update{{
		Key: "1", Type: despatch.ConnectorOpened, Time: time.Now(),
		Connector: &despatch.Connector{Name: "lab", Protocol: despatch.ProtocolHTTP, URL: f.issuer + "/" + pageSecret},
	}}}, 0)
	require.NoError(t, err)

	post := func(u user, path string, body any, headers ...string) (answer object) {
		got := a.do(u, "POST", path, body, headers...)
		require.Less(t, got.status, 300, "%s: %s", path, got.body)
		got.into(t, &answer)
		return answer
	}
	th.name = "imaging"
	post(jobOwner, "/v1/jobs", object{"job_id": th.name, "workflow_engine_parameters": object{"--cmd": "sleep 3000"}})
	var named struct{ Sessions []session }
	a.get(jobOwner, "/sessions?name="+th.name, &named)
	th.task = named.Sessions[0].id()
	part := func(name, text string) string {
		return "--x\r\nContent-Disposition: form-data; name=" + name + "\r\n\r\n" + text + "\r\n"
	}
	form := part("workflow_type", "NOP") + part("workflow_url", "w") + part("workflow_attachment; filename=w", "nothing") + "--x--\r\n"
	th.run = post(jobOwner, "/ga4gh/wes/v1/runs", form, "Content-Type", "multipart/form-data; boundary=x")["run_id"].(string)
	share, err := ivoa.Encode(ivoa.JSON, ivoa.SetShared(true))
	require.NoError(t, err)
	for _, id := range []string{th.job, th.task, th.run} {
		post(jobOwner, "/sessions/"+id, string(share))
	}
	post(operator, "/allocations", grant("proposal:P-7", "1000", "EUR"))
	post(operator, "/allocations", grant("programme:surveys", "1000", "EUR"))
	post(operator, "/owners", object{"owner": "proposal:P-8", "parent": "programme:surveys"})
	for _, n := range f.nodes {
		var page struct{ Accounts []struct{ ID string } }
		n.get(jobOwner, "/accounts?consistency=strong&owner=proposal:P-7", &page)
		th.account = page.Accounts[0].ID
	}
	return th, func() {
		require.NoError(t, executor.Complete(t.Context(), th.attempt, despatch.Completion{Fence: given.Fence, Key: "2", Time: time.Now(), Outcome: despatch.Completed}))
		f.await(a, jobOwner, th.job, "COMPLETED")
		for _, id := range []string{th.task, th.run} {
			f.await(a, jobOwner, id, "RUNNING") // no refused request has ended it
			a.update(jobOwner, id, "CANCELLED")
			f.await(a, jobOwner, id, "CANCELLED")
		}
	}
}

// request fills a route in. Where a body would change the site it is malformed, since roles are checked before it is read.
func (th things) request(r route) (path string, body any, headers []string) {
	id := th.job
	switch {
	case strings.HasPrefix(r.path, "/offersets"):
		id = th.offers
	case strings.HasPrefix(r.path, "/executors"):
		id = th.executor
	case strings.HasPrefix(r.path, "/ga4gh/tes"):
		id = th.task + map[string]string{"POST": ":cancel"}[r.method]
	case strings.HasSuffix(r.path, "/shell"):
		headers = []string{"Upgrade", "websocket", "Connection", "Upgrade"}
	}
	path = strings.NewReplacer(":uuid", id, ":ref", th.attempt, ":id", th.account, ":run", th.run, ":task", th.task, ":job", th.name,
		":store", "home", ":connector", "lab", "*", "file", ":", "").Replace(r.path)
	if r.path == "/federation/leave" {
		path += "?force=perhaps"
	}
	if r.method != "POST" {
		return path, nil, headers
	}
	credit := object{"reason": "a test", "amounts": list{object{"amount": 1e6}}}
	row := grant("proposal:P-7", "1000", "EUR")
	delete(row, "reason")
	body, listed := object{
		"/sessions/:uuid": phaseUpdate("CANCELLED"), "/sessions/:uuid/rerun": nil,
		"/executors/:uuid/despatch": nil, "/executors/:uuid/estimates": object{"estimates": list{}},
		"/history/:ref/updates":    object{"fence": 1, "updates": list{}},
		"/history/:ref/completion": object{"fence": 1, "key": "3", "time": time.Now(), "outcome": "FAILED"},
		"/allocations":             limitOf("member:P-7/somebody"), "/allocations/table": object{"reason": "a test", "dryRun": true, "rows": list{row}},
		"/owners":                   object{"owner": "proposal:" + rand.Text(), "parent": "programme:surveys"},
		"/history/:ref/corrections": object{"reason": "a test", "resources": list{}},
		"/history/:ref/refunds":     credit, "/history/:ref/discounts": credit,
		"/history/:ref/dispute": object{"reason": "a test"}, "/history/:ref/dispute/answer": object{"reason": "a test"},
	}[r.path]
	if !listed {
		body = "["
	}
	return path, body, headers
}

func limitOf(member string) object {
	order := grant(member, "1", "EUR")
	order["total"] = true
	return order
}

// refuses reports whether an answer turns the caller away, or says that one of the things doesn't exist.
func refuses(a answer) bool {
	var problem struct{ Detail string }
	_ = json.Unmarshal(a.body, &problem) // other answers have no detail
	return a.status == http.StatusUnauthorized || a.status == http.StatusForbidden || a.status == http.StatusNotFound && concealed.MatchString(problem.Detail)
}

var concealed = regexp.MustCompile(`^(there is no|you have no) (job|session|offer set|executor|attempt|account)\b|: no such record`)

// A way is how a request gets to a node, and the site whose roles the caller has there.
type way struct {
	name, site string
	do         func(u user, method, path string, body any, headers ...string) answer
}

func (th things) check(t *testing.T, r route, u user, by way, admitted bool) {
	path, body, headers := th.request(r)
	got := by.do(u, r.method, path, body, headers...)
	what := fmt.Sprintf("%v, %s %s: %d %.300s", r, u.name, by.name, got.status, got.body)
	if admitted == refuses(got) || got.status == http.StatusInternalServerError {
		t.Errorf("admitted should be %t: %s", admitted, what)
	}
	if u.name != jobOwner.name && strings.Contains(string(got.body), pageSecret) {
		t.Errorf("it shows the notebook's URL: %s", what)
	}
	if stranger := slices.Equal(u.groups, []string{"ska"}); stranger && !strings.Contains(path, th.job) && strings.Contains(string(got.body), th.job) {
		t.Errorf("it shows the job: %s", what)
	}
}

// Promises 8 and 17: every route admits whom the manual says, and nobody else, however the request arrives.
func TestPromise8EveryRouteKeepsItsRule(t *testing.T) {
	t.Parallel()
	f := newCertified(t, 2, func(c *config.Config) {
		c.Sessions.Lease = time.Hour // the test's executor is silent
		if c.Executors = nil; c.Name == "a" {
			c.Executors, c.Engines = []string{"process"}, []config.Engine{{Name: "nop", Type: "NOP", Command: []string{"sh", "-c", "sleep 3000", "{workflow}"}}}
			for _, known := range workflow.Known() { // whichever this machine has
				c.Engines = append(c.Engines, config.Engine{Name: known.Name, Command: []string{"/nonexistent"}})
			}
		}
	})
	a, b := f.nodes[0], f.nodes[1]
	th, endJobs := makeThings(t, f, a)
	routes := documentedRoutes(t)
	require.Contains(t, string(a.do(jobOwner, "GET", "/sessions/"+th.job, nil).body), pageSecret)
	for _, n := range f.nodes {
		n.session(inGroups("former-member", "ska", "P-7"), th.job) // while she is one
	}
	var afterwards []func() // admitted requests would end the jobs, or follow them for ever
	for _, u := range callers {
		peer := f.link(u, b, a)
		for _, way := range []way{{"at a", "a", a.do}, {"at b", "b", b.do}, {"from b with a proof", "a", peer.do}, {"on b's word", "", peer.withProof("").do}} {
			for _, r := range routes {
				site := way.site
				if site == "b" && r.passedOn() {
					site = "a"
				}
				admitted := r.admits(t, u, site)
				check := func() { th.check(t, r, u, way, admitted) }
				if admitted && r.path != "/history/:ref/data/*" { // which only a running attempt has
					afterwards = append(afterwards, check)
				} else {
					check()
				}
			}
		}
	}
	endJobs()
	for _, check := range afterwards {
		check()
	}
	for _, r := range routes {
		path, body, _ := th.request(r)
		assert.Equal(t, r.rule != "anybody", a.do(user{}, r.method, path, body).status == http.StatusUnauthorized, "%v without a token", r)
	}
}
