package api

import (
	"bytes"
	"encoding/json"
	"net/http"
	"net/url"
	"os"
	"strings"
	"testing"

	"github.com/getkin/kin-openapi/openapi3"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"sigs.k8s.io/yaml"

	"starling/api/internal/web"
	"starling/api/ivoa"
	"starling/api/submit"
	"starling/api/tes"
	"starling/federation/identity"
	"starling/node/broker/offers"
	"starling/node/broker/sessions"
	"starling/scheduling"
)

const helloTask = `{"name": "hello", "description": "d", "tags": {"run": "7"}, "volumes": ["/v"],
	"inputs": [{"path": "/d/x", "content": "text"}, {"path": "/d/y", "url": "https://h/y"}],
	"outputs": [{"path": "/out/z", "url": "https://h/z"}],
	"resources": {"cpu_cores": 1, "ram_gb": 2.5, "backend_parameters": {"policy": "cheapest"}},
	"executors": [{"image": "debian", "command": ["echo", "hi"], "env": {"A": "b"}}]}`

// withTask is a world whose session is a task that was asked for in the standard's words.
func withTask(t *testing.T) *world {
	w := newWorld(t)
	require.Equal(t, http.StatusOK, w.post("/tasks", helloTask).StatusCode)
	code := int64(0)
	w.broker.program = w.broker.asked.Executable
	w.broker.output = []byte("hi\n")
	w.broker.steps = []ivoa.TaskStep{
		{Started: ivoa.At(noonUTC), Ended: ivoa.At(noonUTC), ExitCode: &code, Stdout: &ivoa.FilePart{To: 3}, Stderr: &ivoa.FilePart{}},
		{Started: ivoa.At(noonUTC)},
	}
	return w
}

func onTask(base, suffix string) string { return base + "/tasks/" + sessionID.String() + suffix }

// standard is a document of GA4GH's that lies beside the repository, for two validators: one
// that knows OpenAPI, and one that refuses members which the standard doesn't have.
type standard struct {
	document *openapi3.T
	strict   openAPIDocument
}

const sharedStandards = "../../shared/ga4gh/"

func readStandard(t *testing.T, name string) standard {
	t.Helper()
	text, err := os.ReadFile(sharedStandards + name)
	if err != nil {
		t.Skipf("../shared is not beside the repository, so the standard's document is not compared: %v", err)
	}
	info, err := os.ReadFile(sharedStandards + "service-info.yaml")
	require.NoError(t, err)
	loader := openapi3.NewLoader()
	loader.IsExternalRefsAllowed = true
	loader.ReadFromURIFunc = func(*openapi3.Loader, *url.URL) ([]byte, error) { return info, nil }
	document, err := loader.LoadFromData(text)
	require.NoError(t, err)
	var root, common jsonObject
	require.NoError(t, yaml.Unmarshal(info, &common))
	within := strings.ReplaceAll(string(text), "https://raw.githubusercontent.com/ga4gh-discovery/ga4gh-service-info/v1.0.0/service-info.yaml#/", "#/")
	require.NoError(t, yaml.Unmarshal([]byte(within), &root))
	schemas := asTree(asTree(root["components"])["schemas"])
	for name, schema := range asTree(asTree(common["components"])["schemas"]) {
		schemas[name] = schema
	}
	return standard{document, openAPIDocument{root}}
}

// wants compares a good answer with the standard's.
func (s standard) wants(t *testing.T, path, method, body string) {
	t.Helper()
	operation := s.document.Paths.Value(path).GetOperation(method)
	var value any
	require.NoError(t, json.Unmarshal([]byte(body), &value), body)
	assert.NoError(t, operation.Responses.Status(http.StatusOK).Value.Content["application/json"].Schema.Value.VisitJSON(value), body)
	of := asTree(asTree(asTree(s.strict.root["paths"])[path])[strings.ToLower(method)])
	answer := asTree(asTree(asTree(of["responses"])["200"])["content"])
	assert.Empty(t, s.strict.check("", asTree(asTree(answer["application/json"])["schema"]), value, true), body)
}

func TestTasksAnswerAsTheStandardSays(t *testing.T) {
	s, w := readStandard(t, "task_execution_service.openapi.yaml"), withTask(t)
	for _, base := range tes.Bases {
		for _, c := range []struct{ method, path, template, body string }{
			{http.MethodGet, base + "/service-info", "/service-info", ""},
			{http.MethodPost, base + "/tasks", "/tasks", helloTask},
			{http.MethodGet, base + "/tasks?view=BASIC", "/tasks", ""},
			{http.MethodGet, base + "/tasks?view=FULL", "/tasks", ""},
			{http.MethodGet, onTask(base, "?view=BASIC"), "/tasks/{id}", ""},
			{http.MethodGet, onTask(base, "?view=FULL"), "/tasks/{id}", ""},
			{http.MethodPost, onTask(base, ":cancel"), "/tasks/{id}:cancel", ""},
		} {
			resp := w.do(call{method: c.method, path: c.path, body: c.body})
			body := plainText(t, resp)
			if assert.Equal(t, http.StatusOK, resp.StatusCode, c.path+body) {
				s.wants(t, c.template, c.method, body)
			}
		}
	}
}

func TestOnlyPyTESGetsTheShortServiceInfo(t *testing.T) {
	w, path := withTask(t), "/v1/tasks/service-info"
	assert.Contains(t, object(t, w.get(path)), "version")
	assert.NotContains(t, object(t, w.do(call{path: path, header: map[string]string{"Content-Type": "application/json"}})), "version")
}

func TestViewsOfATask(t *testing.T) {
	w := withTask(t)
	assert.Equal(t, `{"id":"`+sessionID.String()+`","state":"RUNNING"}`, plainText(t, w.get(onTask("", ""))))

	full := object(t, w.get(onTask("", "?view=FULL")))
	inputs := full["inputs"].([]any)
	assert.Equal(t, map[string]any{"path": "/d/x", "content": "hi\n"}, inputs[0])
	assert.Equal(t, map[string]any{"path": "/d/y", "url": "https://h/y"}, inputs[1])
	assert.Equal(t, map[string]any{"run": "7"}, full["tags"])
	logs := full["logs"].([]any)[0].(map[string]any)
	assert.Equal(t, []any{map[string]any{"start_time": "2026-11-22T12:00:00.000Z", "end_time": "2026-11-22T12:00:00.000Z", "stdout": "hi\n", "exit_code": 0.0}}, logs["logs"],
		"the second is still running, and has no exit code")
	assert.Equal(t, "kth", logs["metadata"].(map[string]any)["site"])
	assert.Equal(t, "0.03 EUR", logs["metadata"].(map[string]any)["cost"])
	assert.Contains(t, logs["system_logs"], "offered by kth")

	basic := object(t, w.get(onTask("", "?view=basic")))
	assert.Equal(t, map[string]any{"path": "/d/x"}, basic["inputs"].([]any)[0])
	assert.NotContains(t, plainText(t, w.get(onTask("", "?view=BASIC"))), "system_logs")
	assert.NotContains(t, plainText(t, w.get(onTask("", "?view=BASIC"))), "stdout")
	wantProblemAs(t, web.JsonType, w.get(onTask("", "?view=ALL")), http.StatusBadRequest)
}

// What a user has sent once may be an input any number of times.
func TestAnAnswerHasNoMoreContentThanATask(t *testing.T) {
	w := newWorld(t)
	const sent = `{"path": "/d/x", "url": "starling://kth/uploads/2cf24dba5fb0a30e26e83b2ac5b9e29e1b161e5c1fa7425e73043362938b9824/x"}`
	require.Equal(t, http.StatusOK, w.post("/tasks", `{"inputs": [`+sent+`,`+sent+`], "executors": [{"image": "a", "command": ["b"]}]}`).StatusCode)
	const length = 8<<20 + 1
	w.broker.program, w.broker.output, w.broker.copies = w.broker.asked.Executable, bytes.Repeat([]byte("a"), length), 4
	// Text as long as that isn't decoded here: with the race detector it takes seconds.
	content := `"content":"` + strings.Repeat("a", length) + `"`
	inputs := strings.Split(plainText(t, w.get(onTask("", "?view=FULL"))), content)
	require.Len(t, inputs, 2)
	assert.Contains(t, inputs[1], `"url":"starling://kth/uploads/`)
	assert.NotContains(t, inputs[1], `"content"`)

	page := strings.ReplaceAll(plainText(t, w.get("/tasks?view=FULL")), content, `"content":""`)
	assert.Equal(t, 2, strings.Count(page, `"inputs":`), page)
	assert.Contains(t, page, `"next_page_token":"`+sessionID.String()+`"`)
	assert.Len(t, object(t, w.get("/tasks?view=BASIC"))["tasks"], 4)
}

func TestStatesOfATask(t *testing.T) {
	w := withTask(t)
	for phase, state := range map[ivoa.SessionPhase]string{
		ivoa.SessionAccepted: "QUEUED", ivoa.SessionWaiting: "QUEUED", ivoa.SessionPreparing: "INITIALIZING", ivoa.SessionAvailable: "INITIALIZING",
		ivoa.SessionRunning: "RUNNING", ivoa.SessionReleasing: "RUNNING", ivoa.SessionCompleted: "COMPLETE", ivoa.SessionFailed: "SYSTEM_ERROR", ivoa.SessionCancelled: "CANCELED",
	} {
		w.broker.phase = phase
		assert.Equal(t, state, object(t, w.get(onTask("", "")))["state"], phase)
	}
	w.broker.phase = ivoa.SessionOffered
	wantProblemAs(t, web.JsonType, w.get(onTask("", "")), http.StatusNotFound)
	w.broker.phase, w.broker.program = ivoa.SessionRunning, nil
	wantProblemAs(t, web.JsonType, w.get(onTask("", "")), http.StatusNotFound)
	wantProblemAs(t, web.JsonType, w.get("/tasks/x"), http.StatusNotFound)
}

func TestATaskThatHasEndedCanBeCancelled(t *testing.T) {
	w := withTask(t)
	assert.Equal(t, "{}", plainText(t, w.post(onTask("/v1", ":cancel"), "")))
	assert.Equal(t, "CANCELLED", w.broker.change.(*ivoa.EnumValueUpdate).Value)
	w.broker.change, w.broker.phase = nil, ivoa.SessionCompleted
	assert.Equal(t, "{}", plainText(t, w.post(onTask("/v1", ":cancel"), "")))
	assert.Nil(t, w.broker.change)
	wantProblemAs(t, web.JsonType, w.post(onTask("/v1", ""), ""), http.StatusNotFound)
	w.broker.holder = "bob"
	wantProblemAs(t, web.JsonType, w.post(onTask("/v1", ":cancel"), ""), http.StatusNotFound)
}

func TestListsOfTasks(t *testing.T) {
	w := withTask(t)
	w.broker.next = offersID.String()
	page := object(t, w.get("/tasks?name_prefix=he&state=RUNNING&tag_key=run&tag_value=7&tag_key=user&page_size=2047&project=x"))
	assert.Equal(t, offersID.String(), page["next_page_token"])
	assert.Equal(t, sessions.SessionFilter{
		Kind: ivoa.KindTask, NamePrefix: "he", Labels: map[string]string{"run": "7", "user": ""}, Phases: []ivoa.SessionPhase{ivoa.SessionRunning, ivoa.SessionReleasing}, Brief: true,
	}, w.broker.filter)
	assert.Equal(t, 2047, w.broker.limit)
	w.get("/tasks?page_token=" + offersID.String())
	assert.Equal(t, 256, w.broker.limit)
	assert.Equal(t, offersID.String(), w.broker.cursor)
	w.get("/tasks?view=BASIC")
	assert.False(t, w.broker.filter.Brief)
	assert.Equal(t, `{"tasks":[]}`, plainText(t, w.get("/tasks?state=PAUSED")))
	for _, query := range []string{"page_size=0", "page_size=2048", "page_size=x", "page_token=next", "state=DONE", "view=x", "tag_value=a"} {
		field, _, _ := strings.Cut(query, "=")
		assert.Equal(t, field, wantProblemAs(t, web.JsonType, w.get("/tasks?"+query), http.StatusBadRequest)["field"], query)
	}
}

// What a task asks for beyond the standard reaches the broker.
func TestATaskSaysWhereAndForWhom(t *testing.T) {
	w := newWorld(t)
	resp := w.post("/tasks", `{"resources": {"zones": ["jodrell"], "backend_parameters": {"policy": "greenest"}}, "executors": [{"image": "a", "command": ["b"]}]}`)
	assert.Equal(t, `{"id":"`+sessionID.String()+`"}`, plainText(t, resp))
	assert.Equal(t, offers.Asking{Options: submit.Options{Placement: "greenest", Sites: []identity.NodeName{"jodrell"}}}, w.broker.how)
	w.post("/tasks", `{"resources": {"backend_parameters": {"priority": "urgent", "site": "a,b"}}, "executors": [{"image": "a", "command": ["b"]}]}`)
	assert.Equal(t, offers.Asking{Options: submit.Options{Priority: scheduling.Urgent, Sites: []identity.NodeName{"a", "b"}}}, w.broker.how)
	wrong := w.post("/tasks", `{"resources": {"backend_parameters": {"priority": "high"}}, "executors": [{"image": "a", "command": ["b"]}]}`)
	assert.Contains(t, wantProblemAs(t, web.JsonType, wrong, http.StatusBadRequest)["message"], `"high" is not a priority`)
	p := wantProblemAs(t, web.JsonType, w.post("/tasks", `{"resources": {"backend_parameters": {"proposal": "P-1"}}, "executors": [{"image": "a", "command": ["b"]}]}`), http.StatusForbidden)
	assert.Contains(t, p["message"], "you can't charge this proposal")
	w.broker.no = true
	p = wantProblemAs(t, web.JsonType, w.post("/tasks", helloTask), http.StatusBadRequest)
	assert.Equal(t, "no site runs this task: 99 cores are more than there are", p["message"])
}

func TestNoUserAndNoPasswordAreNoCredentials(t *testing.T) {
	w := newWorld(t, func(o *Options) { o.Authenticator = names{dev: true} })
	empty := map[string]string{"Authorization": "Basic Og=="}
	assert.Equal(t, http.StatusOK, w.do(call{path: "/v1/tasks", header: empty}).StatusCode)
	assert.Equal(t, "dev", w.broker.caller.User)
	wantProblem(t, w.do(call{path: "/sessions", header: empty}), http.StatusUnauthorized)
}

func TestPromise14ATasksURLsAndNamesArriveAsTheyWere(t *testing.T) {
	w := newWorld(t)
	resp := w.post("/tasks", `{"inputs": [
			{"path": "/i/a", "url": "https://h/a", "content": ""}, {"path": "/i/R&D.txt", "url": "https://h/b?sig=S"},
			{"path": "/i/set", "url": "https://h/set?sig=S", "type": "DIRECTORY", "content": ""}],
		"outputs": [{"path": "/o/d", "url": "https://h/d/?sig=S", "type": "DIRECTORY"},
			{"path": "/o/*.txt", "path_prefix": "/o", "url": "https://h/t?sig=S"}],
		"executors": [{"image": "a", "command": ["b"]}]}`)
	require.Equal(t, http.StatusOK, resp.StatusCode)
	var locations []string
	for _, d := range w.broker.asked.Data {
		locations = append(locations, d.(*ivoa.SimpleDataResource).Location.Unredacted())
	}
	for _, result := range w.broker.asked.Executable.(*ivoa.Task).Results {
		locations = append(locations, result.Location.Unredacted())
	}
	assert.Equal(t, []string{
		"https://h/a", "https://h/b?sig=S#name=R%26D.txt", "https://h/set/?sig=S",
		"https://h/d/?sig=S", "https://h/t/?sig=S",
	}, locations)
}
