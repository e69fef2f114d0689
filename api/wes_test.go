package api

import (
	"bytes"
	"cmp"
	"context"
	"io"
	"mime/multipart"
	"net/http"
	"net/textproto"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/getkin/kin-openapi/openapi3"
	"github.com/getkin/kin-openapi/openapi3filter"
	"github.com/getkin/kin-openapi/routers"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/api/wes"
	"starling/federation/identity"
	"starling/node/broker/offers"
	"starling/node/broker/sessions"
	"starling/node/controller/staging"
)

// runs is a broker all of whose sessions are runs of a workflow, or with task, steps of one.
type runs struct {
	*fake
	exit     int64
	task     bool
	language string
	kept     map[string]string // by checksum
}

func (r *runs) run(s *ivoa.Session, err error) (*ivoa.Session, error) {
	if s == nil {
		return nil, err
	}
	w := &ivoa.Workflow{Type: cmp.Or(r.language, "CWL"), TypeVersion: "v1.2", URL: ivoa.ParseLocation("sort.cwl"), Parameters: ivoa.Raw(`{"n":1}`), Labels: map[string]string{"project": "P-7"}}
	s.Executable, s.Started = w, ivoa.At(noonUTC)
	if r.task {
		step := &ivoa.Process{Command: []string{"sort", "in"}}
		s.Executable, s.PartOf = &ivoa.Task{Steps: []ivoa.Executable{step}}, sessionID.String()
	}
	if over(s.Phase) {
		s.ExitCode, s.Ended = &r.exit, ivoa.At(noonUTC)
	}
	return s, err
}

func (r *runs) Session(ctx context.Context, caller identity.Caller, id identity.UUID) (*ivoa.Session, error) {
	return r.run(r.fake.Session(ctx, caller, id))
}

func (r *runs) Direct(ctx context.Context, caller identity.Caller, req *ivoa.ExecutionRequest, notices []ivoa.Notice, key string, how offers.Asking) (*ivoa.Session, error) {
	return r.run(r.fake.Direct(ctx, caller, req, notices, key, how))
}

func (r *runs) Sessions(ctx context.Context, caller identity.Caller, filter sessions.SessionFilter, cursor string, limit int) (sessions.SessionPage, error) {
	page, err := r.fake.Sessions(ctx, caller, filter, cursor, limit)
	for _, s := range page.Sessions {
		_, _ = r.run(s, nil)
	}
	return page, err
}

func (r *runs) RoomFor(identity.Caller) (staging.Room, error) {
	return staging.Room{Node: "kth", Largest: 3 << 20}, nil
}

func (r *runs) Send(_ identity.Caller, piece despatch.Piece, body io.Reader) (despatch.Received, error) {
	content, err := io.ReadAll(body)
	r.kept[piece.SHA256] = string(content)
	return despatch.Received{Bytes: int64(len(content))}, err
}

func (r *runs) Sent(caller identity.Caller, sha256 string) (*os.File, error) {
	kept := fake{output: []byte(r.kept[sha256])}
	return kept.Sent(caller, sha256)
}

func engines() []despatch.Engine {
	return []despatch.Engine{
		{Name: "cwltool", Release: "3.1"}, {Name: "cwltool-tes"}, {Name: "toil-cwl-runner"}, {Name: "snakemake", Release: "7.21"},
		{Name: "cwltool", Release: "3.1"}, {Name: "cwltool", Release: "1.0", Unusable: "it is too old"}, // of other executors
	}
}

func newRuns(t *testing.T) (*world, *runs) {
	r := &runs{kept: map[string]string{}}
	w := newWorld(t, func(o *Options) {
		r.fake = o.Broker.(*fake)
		o.Broker = r
		o.Engines = engines
	})
	return w, r
}

// part is one of a form; that of a file has a name.
type part struct{ name, file, content string }

// form is a request to run a workflow as clients send it.
func form(parts ...part) call {
	var body bytes.Buffer
	w := multipart.NewWriter(&body)
	for _, p := range parts {
		h := textproto.MIMEHeader{"Content-Disposition": {`form-data; name="` + p.name + `"`}}
		if p.file != "" {
			h["Content-Disposition"][0] += `; filename="` + p.file + `"`
		}
		in, _ := w.CreatePart(h)
		_, _ = io.WriteString(in, p.content)
	}
	_ = w.Close()
	return call{method: http.MethodPost, path: wes.Base + "/runs", body: body.String(), header: map[string]string{"Content-Type": w.FormDataContentType()}}
}

var sorting = []part{
	{"workflow_params", "", `{"file": {"class": "File", "location": "data/in.txt"}}`}, {"workflow_type", "", "cwl"}, {"workflow_type_version", "", "v1.2"},
	{"workflow_url", "", "sort.cwl"}, {"tags", "", `{"project": "P-7"}`}, {"workflow_engine_parameters", "", `{"--debug": null, "--jobs": 3}`},
	{"workflow_attachment", "sort.cwl", "cwlVersion: v1.2"}, {"workflow_attachment", "data/in.txt", "b\na\n"},
}

// wesStandard is the standard's document, as far as it isn't beside the repository.
func wesStandard(t *testing.T) *openapi3.T {
	dir := filepath.Join("..", "..", "shared", "ga4gh")
	if _, err := os.Stat(dir); err != nil {
		t.Skip("../shared/ga4gh is not beside the repository, so the answers are not compared with the standard")
	}
	loader := openapi3.NewLoader()
	loader.IsExternalRefsAllowed = true
	loader.ReadFromURIFunc = func(_ *openapi3.Loader, at *url.URL) ([]byte, error) {
		return os.ReadFile(filepath.Join(dir, filepath.Base(at.Path))) // service-info.yaml lies beside it
	}
	document, err := loader.LoadFromFile(filepath.Join(dir, "workflow_execution_service.openapi.yaml"))
	require.NoError(t, err)
	return document
}

func TestAnswersConformToWES(t *testing.T) {
	document := wesStandard(t)
	run := "/runs/" + sessionID.String()
	for _, c := range []struct {
		operation string // as the document has it
		call      call
		prepare   func(*runs)
		status    int
	}{
		{"/service-info", call{path: "/service-info"}, nil, 200},
		{"/service-info", call{path: "/service-info", stranger: true}, nil, 200},
		{"/service-info", call{path: "/service-info", header: map[string]string{"Authorization": "Bearer bad"}}, nil, 401},
		{"/runs", call{path: "/runs"}, nil, 200},
		{"/runs", call{path: "/runs?page_size=x"}, nil, 400},
		{"/runs", call{path: "/runs", stranger: true}, nil, 401},
		{"/runs", form(sorting...), nil, 200},
		{"/runs", form(sorting[1:]...), nil, 200},
		{"/runs", form(sorting...), func(r *runs) { r.no = true }, 400},
		{"/runs", form(sorting[:3]...), nil, 400},
		{"/runs/{run_id}", call{path: run}, nil, 200},
		{"/runs/{run_id}", call{path: run}, func(r *runs) { r.phase, r.output = ivoa.SessionCompleted, []byte(`{"out": null}`) }, 200},
		{"/runs/{run_id}", call{path: run}, func(r *runs) { r.phase = ivoa.SessionCompleted }, 200},
		{"/runs/{run_id}", call{path: run}, func(r *runs) { r.phase, r.exit = ivoa.SessionFailed, 1 }, 200},
		{"/runs/{run_id}", call{path: run}, func(r *runs) { r.holder = "bob" }, 404},
		{"/runs/{run_id}", call{path: run}, func(r *runs) { r.task = true }, 404},
		{"/runs/{run_id}", call{path: "/runs/x"}, nil, 404},
		{"/runs/{run_id}/status", call{path: run + "/status"}, nil, 200},
		{"/runs/{run_id}/status", call{path: run + "/status"}, func(r *runs) { r.throw = "!" }, 500},
		{"/runs/{run_id}/cancel", call{method: http.MethodPost, path: run + "/cancel"}, nil, 200},
		{"/runs/{run_id}/cancel", call{method: http.MethodPost, path: run + "/cancel"}, func(r *runs) { r.phase = ivoa.SessionCompleted }, 200},
		{"/runs/{run_id}/tasks", call{path: run + "/tasks"}, nil, 200},
		{"/runs/{run_id}/tasks/{task_id}", call{path: run + "/tasks/" + sessionID.String()}, func(r *runs) { r.task = true }, 200},
		{"/runs/{run_id}/tasks/{task_id}", call{path: run + "/tasks/" + sessionID.String()}, nil, 404},
	} {
		w, r := newRuns(t)
		if c.prepare != nil {
			c.prepare(r)
		}
		if !strings.HasPrefix(c.call.path, wes.Base) {
			c.call.path = wes.Base + c.call.path
		}
		request, answer := c.call.request(), w.do(c.call)
		body := plainText(t, answer)
		item := document.Paths.Value(c.operation)
		require.NotNil(t, item, c.operation)
		route := &routers.Route{Spec: document, Path: c.operation, PathItem: item, Method: request.Method, Operation: item.GetOperation(request.Method)}
		assert.Equal(t, c.status, answer.StatusCode, "%s: %s", c.call.path, body)
		assert.NoError(t, openapi3filter.ValidateResponse(context.Background(), &openapi3filter.ResponseValidationInput{
			RequestValidationInput: &openapi3filter.RequestValidationInput{Request: request, Route: route},
			Status:                 answer.StatusCode, Header: answer.Header, Body: io.NopCloser(strings.NewReader(body)),
		}), "%s: %s", c.call.path, body)
		if c.status >= 400 {
			assert.Contains(t, body, `"status_code":`+answer.Status[:3])
			assert.Contains(t, body, `"msg":"`)
		}
	}
}

func TestAWorkflowIsAskedForWithAllThatWasSent(t *testing.T) {
	w, r := newRuns(t)
	large := strings.Repeat("line\n", 400_000) // which is held on the disk until its checksum is known
	send := form(append(sorting, part{"workflow_attachment[]", `maps\m 31.csv`, large})...)
	send.header["Idempotency-Key"] = "k"
	require.JSONEq(t, `{"run_id": "`+sessionID.String()+`"}`, plainText(t, w.do(send)))
	asked := r.asked.Executable.(*ivoa.Workflow)
	assert.Equal(t, "k", r.key)
	assert.Equal(t, "sort.cwl", asked.Name())
	assert.Equal(t, map[string]string{"--debug": "", "--jobs": "3"}, asked.EngineParameters)
	assert.Equal(t, map[string]string{"project": "P-7"}, asked.Labels)
	assert.JSONEq(t, sorting[0].content, string(asked.Parameters))
	var names []string
	for _, a := range asked.Attachments {
		names = append(names, a.Name)
		f, sent := a.Location.Upload()
		require.True(t, sent, a.Location)
		assert.Equal(t, filepath.Base(a.Name), f.Name)
		assert.Contains(t, r.kept, f.SHA256)
	}
	assert.Equal(t, []string{"sort.cwl", "data/in.txt", "maps/m 31.csv"}, names)
	assert.Contains(t, r.kept, sha256Of([]byte(large)))
}

func TestTheContainersThatAttachmentsRequireAreAskedFor(t *testing.T) {
	files := []part{
		{"workflow_attachment", "tools/a b.cwl", "requirements: [{$import: ../image.yaml}]"},
		{"workflow_attachment", "image.yaml", "{class: DockerRequirement, dockerPull: linc}"},
		{"workflow_attachment", "unused.cwl", "requirements: {DockerRequirement: {dockerPull: unused}}"},
		{"workflow_attachment", "large.cwl", "requirements: {DockerRequirement: {dockerPull: large}}\n#" + strings.Repeat("x", 1<<20)},
	}
	for document, want := range map[string][]string{
		"steps: {a: {run: tools/a%20b.cwl}, b: {run: {requirements: {DockerRequirement: {dockerImageId: dp3}}}}}": {"dp3", "linc"},
		`{"$graph": [{"steps": [{"run": "#a"}]}, {"requirements": [{"class": "DockerRequirement"}]}]}`:            {""},
		"steps: [{run: main.cwl}, {run: 'https://example.org/a.cwl'}, {run: large.cwl}]":                          nil,
		"hints: {DockerRequirement: {dockerPull: linc}}":                                                          nil,
		"requirements: {DockerRequirement: {$import: 'https://example.org/a.yaml'}}":                              nil,
		"$import: main.cwl": nil,
		"steps: [":          nil,
	} {
		w, r := newRuns(t)
		main := []part{{"workflow_type", "", "cwl"}, {"workflow_url", "", "main.cwl#main"}, {"workflow_attachment", "main.cwl", document}}
		require.Contains(t, plainText(t, w.do(form(append(main, files...)...))), "run_id", document)
		asked := r.asked.Executable.(*ivoa.Workflow)
		assert.Equal(t, want, asked.Images, document)
		assert.Equal(t, want != nil, asked.Containers == ivoa.ContainersRequired, document)
	}
}

// What clients send that attach nothing, and JSON, mean the same.
func TestAWorkflowMayBeAskedForInOtherForms(t *testing.T) {
	for kind, body := range map[string]string{
		"application/x-www-form-urlencoded": "workflow_url=https%3A%2F%2Fexample.org%2Fa.cwl&workflow_type=CWL&workflow_type_version=v1.2&workflow_params=%7B%22a%22%3A1%7D&workflow_engine_parameters=null",
		"application/json; charset=utf-8":   `{"workflow_url": "https://example.org/a.cwl", "workflow_type": "CWL", "workflow_type_version": "v1.2", "workflow_params": {"a": 1}, "workflow_engine_parameters": null, "tags": {}}`,
	} {
		w, r := newRuns(t)
		answer := w.do(call{method: http.MethodPost, path: wes.Base + "/runs", body: body, header: map[string]string{"Content-Type": kind}})
		require.Equal(t, 200, answer.StatusCode, plainText(t, answer))
		asked := r.asked.Executable.(*ivoa.Workflow)
		assert.Equal(t, "https://example.org/a.cwl", asked.URL.Unredacted())
		assert.JSONEq(t, `{"a": 1}`, string(asked.Parameters))
		assert.Empty(t, asked.EngineParameters)
	}
}

// Each wrong member is a 400 that names it, and nothing is run.
func TestAWrongMemberIsNamed(t *testing.T) {
	for _, c := range []struct {
		wrong     part // instead of that of its name
		status    int
		named     string
		otherwise string // what the message says
	}{
		{part{"workflow_params", "", "5"}, 400, "workflow_params", "JSON object"},
		{part{"workflow_params", "", `{"a": `}, 400, "workflow_params", "JSON object"},
		{part{"workflow_params", "", strings.Repeat("[", 100)}, 400, "workflow_params", "levels"},
		{part{"workflow_type", "", ""}, 400, "workflow_type", "missing"},
		{part{"workflow_url", "", ""}, 400, "workflow_url", "missing"},
		{part{"tags", "", `{"a": {"b": "c"}}`}, 400, "tags", "a: want a text"},
		{part{"tags", "", `["a"]`}, 400, "tags", "JSON object"},
		{part{"workflow_engine_parameters", "", `--debug`}, 400, "workflow_engine_parameters", "JSON object"},
		{part{"workflow_engine_version", "", "3.1"}, 400, "workflow_engine", "missing"},
		{part{"workflow_descriptor", "", "x"}, 400, "workflow_descriptor", "known are workflow_url"},
		{part{"workflow_params", "", `{"a": "` + strings.Repeat("a", 1<<20) + `"}`}, 413, "workflow_params", "as an attachment"},
		{part{"workflow_attachment", "../a", ""}, 400, "workflow_attachment", ".."},
		{part{"workflow_attachment", "/etc/passwd", ""}, 400, "workflow_attachment", "relative"},
		{part{"workflow_attachment", "", "x"}, 400, "workflow_attachment", "no name"},
		{part{"workflow_attachment", "large", strings.Repeat("a", 3<<20+1)}, 413, "workflow_attachment", "3145728 bytes"},
	} {
		w, r := newRuns(t)
		parts := []part{c.wrong}
		for _, p := range sorting {
			if p.name != c.wrong.name {
				parts = append(parts, p)
			}
		}
		answer := w.do(form(parts...))
		said := object(t, answer)
		assert.EqualValues(t, c.status, said["status_code"], "%v", said)
		assert.Contains(t, said["msg"], c.named)
		assert.Contains(t, said["msg"], c.otherwise)
		assert.Nil(t, r.asked, "%v", said)
	}
	w, r := newRuns(t)
	whole := form(sorting...)
	for _, c := range []struct{ kind, body string }{
		{whole.header["Content-Type"], whole.body[:len(whole.body)/2]}, {"multipart/form-data", whole.body}, {"text/plain", "x"}, {"", ""},
		{"application/json", `{"workflow_url": "a", "workflow_url": "b"}`}, {"application/json", `[]`}, {"application/x-www-form-urlencoded", "tags=a&tags=b"},
	} {
		answer := w.do(call{method: http.MethodPost, path: wes.Base + "/runs", body: c.body, header: map[string]string{"Content-Type": c.kind}})
		assert.Contains(t, []int{400, 415}, answer.StatusCode, c.kind)
		assert.NotEmpty(t, object(t, answer)["msg"])
	}
	assert.Nil(t, r.asked)
}

// Files among the outputs are to be had at the node that is asked, with the same token.
func TestOutputsAreURLsThatWork(t *testing.T) {
	w, r := newRuns(t)
	r.phase, r.output = ivoa.SessionCompleted, []byte(`{
		"sorted": {"class": "File", "location": "file:///workflow/outputs/m%2031.txt", "path": "/workflow/outputs/m 31.txt", "secondaryFiles": [{"class": "File", "location": "file:///workflow/outputs/i"}]},
		"far": {"class": "File", "location": "https://example.org/x"}, "count": 3, "location": "file:///etc/passwd"}`)
	at := testBase + "/sessions/" + sessionID.String() + "/files/workflow/outputs/"
	run := object(t, w.get(wes.Base+"/runs/"+sessionID.String()))
	assert.Equal(t, map[string]any{
		"sorted": map[string]any{"class": "File", "location": at + "m%2031.txt", "secondaryFiles": []any{map[string]any{"class": "File", "location": at + "i"}}},
		"far":    map[string]any{"class": "File", "location": "https://example.org/x"}, "count": 3.0, "location": "file:///etc/passwd",
	}, run["outputs"])
	assert.Equal(t, 200, w.get(strings.TrimPrefix(at, testBase)+"m%2031.txt").StatusCode)
}

func TestJSONThatASnakefilePrintsIsNoOutput(t *testing.T) {
	w, r := newRuns(t)
	r.language, r.phase, r.output = "SMK", ivoa.SessionCompleted, []byte(`{"printed": 1}`)
	run := plainText(t, w.get(wes.Base+"/runs/"+sessionID.String()))
	assert.Contains(t, run, "COMPLETE")
	assert.NotContains(t, run, `"printed"`)
}

func TestNumbersAmongOutputsKeepTheirDigits(t *testing.T) {
	w, r := newRuns(t)
	r.phase, r.output = ivoa.SessionCompleted, []byte(`{"sources": [{"id": 4295806720123456789}, 1.0, 1e400, NaN, "\"NaN"]}`)
	assert.Contains(t, plainText(t, w.get(wes.Base+"/runs/"+sessionID.String())), `"sources":[{"id":4295806720123456789},1.0,1e400,"NaN","\"NaN"]`)
}

func TestOutputsThatAreTooLargeAreSaidToBeMissing(t *testing.T) {
	w, r := newRuns(t)
	r.phase, r.output = ivoa.SessionCompleted, []byte(`{"a": "`+strings.Repeat("a", 5<<20)+`"}`)
	assert.Contains(t, object(t, w.get(wes.Base+"/runs/"+sessionID.String()))["outputs_incomplete"], "more than 4 MiB")
}

// Any node answers for any run, with URLs of its own.
func TestRunsOfOtherNodesAreToBeHad(t *testing.T) {
	s := newSites(t)
	r := &runs{kept: map[string]string{}}
	s.node("kth", func(o *Options) { r.fake, o.Broker = o.Broker.(*fake), r })
	asked := s.node("jodrell")
	run := wes.Base + "/runs/" + sessionID.String()
	r.phase, r.output = ivoa.SessionCompleted, []byte(`{"a": {"class": "File", "location": "file:///workflow/outputs/a"}}`)
	assert.Equal(t, "COMPLETE", object(t, asked.get(run+"/status"))["state"])
	assert.True(t, asked.untouched()) // the whole document has a cost, which comes from this node's record
	assert.Equal(t, "COMPLETE", object(t, asked.get(run))["state"])
	whole := plainText(t, asked.get(run))
	assert.Contains(t, whole, `"stdout":"https://jodrell.example/sessions/`)
	assert.Contains(t, whole, `"location":"https://jodrell.example/sessions/`)
	assert.NotContains(t, whole, "kth.example")
	r.holder = "bob"
	answer := asked.get(run)
	assert.Equal(t, 404, answer.StatusCode)
	assert.EqualValues(t, 404, object(t, answer)["status_code"])
	r.holder, r.phase = "", ivoa.SessionRunning
	assert.Equal(t, 200, asked.post(run+"/cancel", "").StatusCode)
	assert.Equal(t, "CANCELLED", r.change.(*ivoa.EnumValueUpdate).Value)
}

// However many runs there are, all are counted.
func TestAllRunsAreCounted(t *testing.T) {
	w, r := newRuns(t)
	r.copies, r.phase, r.next = 3, ivoa.SessionRunning, "older" // the page after it is the last
	assert.Equal(t, map[string]any{"RUNNING": 6.0}, object(t, w.get(wes.Base+"/service-info"))["system_state_counts"])
}

func TestTheURLOfAWorkflowMayBeSpeltLikeItsAttachment(t *testing.T) {
	for typed, want := range map[string]string{
		"./m.cwl": "m.cwl", "./tools//m.cwl#main//a": "tools/m.cwl#main//a", `tools\m.cwl`: "tools/m.cwl",
		"https://example.org//m.cwl": "https://example.org//m.cwl", "../m.cwl": "../m.cwl",
	} {
		w, r := newRuns(t)
		answer := w.do(form(part{"workflow_type", "", "cwl"}, part{"workflow_url", "", typed}, part{"workflow_attachment", "./m.cwl", "{}"}))
		require.Contains(t, plainText(t, answer), "run_id", typed)
		assert.Equal(t, want, r.asked.Executable.(*ivoa.Workflow).URL.Unredacted())
	}
}
