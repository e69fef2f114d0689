package api

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"sigs.k8s.io/yaml"

	"starling/api/ivoa"
	"starling/api/jobs"
	"starling/api/tes"
	"starling/api/wes"
	"starling/node/engine"
)

type jsonObject = map[string]any

// openAPIDocument is our document, with a validator for the part of JSON Schema
// that it uses. Unlike JSON Schema, it refuses properties that no schema names:
// what a handler returns and the document leaves out is a fault of one of them.
type openAPIDocument struct{ root jsonObject }

func readDocument(t testing.TB) openAPIDocument {
	t.Helper()
	var root jsonObject
	require.NoError(t, yaml.UnmarshalStrict(OpenAPI(), &root))
	return openAPIDocument{root}
}

// resolve follows references.
func (d openAPIDocument) resolve(value any) jsonObject {
	n, _ := value.(jsonObject)
	for n["$ref"] != nil {
		var at any = d.root
		for part := range strings.SplitSeq(strings.TrimPrefix(n["$ref"].(string), "#/"), "/") {
			at = at.(jsonObject)[part]
		}
		if at == nil {
			panic("dangling " + n["$ref"].(string))
		}
		n = at.(jsonObject)
	}
	return n
}

// properties are all that a schema names, by way of allOf too; open is true if
// it admits others.
func (d openAPIDocument) properties(schema jsonObject) (named jsonObject, open bool) {
	schema = d.resolve(schema)
	named = maps.Clone(jsonObject{})
	for name, property := range asTree(schema["properties"]) {
		named[name] = property
	}
	_, open = schema["additionalProperties"]
	for _, part := range asList(schema["allOf"]) {
		more, alsoOpen := d.properties(part.(jsonObject))
		maps.Copy(named, more)
		open = open || alsoOpen
	}
	return named, open
}

func asTree(value any) jsonObject { n, _ := value.(jsonObject); return n }
func asList(value any) []any      { l, _ := value.([]any); return l }

// check returns what is wrong with a value, whole for a value that no allOf
// splits up.
func (d openAPIDocument) check(at string, schema jsonObject, value any, whole bool) (wrong []string) {
	schema = d.resolve(schema)
	complain := func(format string, values ...any) {
		wrong = append(wrong, at+": "+fmt.Sprintf(format, values...))
	}
	if kinds := schema["type"]; kinds != nil && !slices.ContainsFunc(append(asList(kinds), kinds), func(k any) bool { return isA(k, value) }) {
		complain("%v is no %v", value, kinds)
		return wrong
	}
	if enum := asList(schema["enum"]); enum != nil && !slices.Contains(enum, value) {
		complain("%v is none of %v", value, enum)
	}
	if constant := schema["const"]; constant != nil && constant != value {
		complain("%v is not %v", value, constant)
	}
	if text, ok := value.(string); ok {
		if err := checkFormat(schema, text); err != nil {
			complain("%v", err)
		}
	}
	for _, part := range asList(schema["allOf"]) {
		wrong = append(wrong, d.check(at, part.(jsonObject), value, false)...)
	}
	if choices := append(asList(schema["anyOf"]), asList(schema["oneOf"])...); choices != nil {
		var reasons []string
		for _, choice := range choices {
			reason := d.check(at, choice.(jsonObject), value, true)
			if len(reason) == 0 {
				return wrong
			}
			reasons = append(reasons, reason...)
		}
		return append(wrong, reasons...)
	}
	if object, ok := value.(jsonObject); ok {
		wrong = append(wrong, d.checkObject(at, schema, object, whole)...)
	}
	if list, ok := value.([]any); ok {
		for i, item := range list {
			wrong = append(wrong, d.check(at+"/"+strconv.Itoa(i), asTree(schema["items"]), item, true)...)
		}
	}
	return wrong
}

func (d openAPIDocument) checkObject(at string, schema, object jsonObject, whole bool) (wrong []string) {
	for _, name := range asList(schema["required"]) {
		if _, there := object[name.(string)]; !there {
			wrong = append(wrong, at+": "+name.(string)+" is missing")
		}
	}
	named, open := d.properties(schema)
	for name, value := range object {
		if property, ok := asTree(schema["properties"])[name]; ok {
			wrong = append(wrong, d.check(at+"/"+name, property.(jsonObject), value, true)...)
		} else if more, ok := schema["additionalProperties"].(jsonObject); ok {
			wrong = append(wrong, d.check(at+"/"+name, more, value, true)...)
		} else if _, somewhere := named[name]; whole && !open && !somewhere {
			wrong = append(wrong, at+": the document names no "+name)
		}
	}
	return wrong
}

func isA(kind, value any) bool {
	switch v := value.(type) {
	case jsonObject:
		return kind == "object"
	case []any:
		return kind == "array"
	case string:
		return kind == "string"
	case bool:
		return kind == "boolean"
	case float64:
		return kind == "number" || kind == "integer" && v == float64(int64(v))
	}
	return false
}

var (
	uuidForm = regexp.MustCompile(`^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$`)
	timeForm = regexp.MustCompile(`^[0-9-]{10}T[0-9:]{8}\.[0-9]{3}Z$`)
)

func checkFormat(schema jsonObject, text string) error {
	if pattern, ok := schema["pattern"].(string); ok && !regexp.MustCompile(pattern).MatchString(text) {
		return fmt.Errorf("%q does not match %s", text, pattern)
	}
	switch {
	case schema["format"] == "uuid" && !uuidForm.MatchString(text):
		return fmt.Errorf("%q is no UUID", text)
	case schema["format"] == "date-time" && !timeForm.MatchString(text):
		return fmt.Errorf("%q is no time in UTC with milliseconds", text)
	case schema["format"] == "uri" && !strings.Contains(text, ":"):
		return fmt.Errorf("%q is no URI", text)
	}
	return nil
}

var parameterForm = regexp.MustCompile(`:(\w+)`)

// The document and the router name the same operations.
func TestDocumentAndRouterAgree(t *testing.T) {
	w := newWorld(t)
	described := map[string]bool{}
	for path, item := range readDocument(t).root["paths"].(jsonObject) {
		for method := range item.(jsonObject) {
			if method != "parameters" {
				described[strings.ToUpper(method)+" "+path] = true
			}
		}
	}
	routed := map[string]bool{}
	for _, r := range w.server.echo.Routes() {
		if tes.Serves(r.Path) || wes.Serves(r.Path) || jobs.Serves(r.Path) { // which have documents of their own
			continue
		}
		if r.Method == http.MethodHead {
			assert.Contains(t, described, "GET "+template(r.Path))
			continue
		}
		routed[r.Method+" "+template(r.Path)] = true
	}
	assert.Equal(t, slices.Sorted(maps.Keys(described)), slices.Sorted(maps.Keys(routed)))
}

func template(path string) string {
	return strings.Replace(parameterForm.ReplaceAllString(path, "{$1}"), "*", "{name}", 1)
}

// Every parameter of a path is declared.
func TestDocumentDeclaresThePathsParameters(t *testing.T) {
	d := readDocument(t)
	for path, item := range d.root["paths"].(jsonObject) {
		declared := map[string]bool{}
		for _, p := range asList(item.(jsonObject)["parameters"]) {
			declared[d.resolve(p)["name"].(string)] = true
		}
		for _, m := range regexp.MustCompile(`\{(\w+)\}`).FindAllStringSubmatch(path, -1) {
			assert.True(t, declared[m[1]], "%s: %s", path, m[1])
		}
	}
}

// sampled is a request for each operation of the document, in one world.
var sampled = []struct {
	op, path, body string
	prepare        func(*fake)
	alone          bool // the node belongs to no federation
}{
	{op: "POST /requests", path: "/requests", body: sampleRequest},
	{op: "POST /requests", path: "/requests", body: sampleRequest, prepare: func(f *fake) { f.no = true }},
	{op: "POST /direct", path: "/direct", body: sampleRequest},
	{op: "POST /direct", path: "/direct", body: sampleRequest, prepare: func(f *fake) { f.no = true }},
	{op: "POST /direct", path: "/direct", body: "{"},
	{op: "POST /policy/check", path: "/policy/check?user=alice&group=ska&proposal=P-7&issuer=x&at=2026-12-01T00:00:00Z", body: sampleRequest},
	{op: "GET /data", path: "/data?name=testing:obs1/a.fits&name=ivo://ska.example/x"},
	{op: "GET /data", path: "/data?name=table.csv"},
	{op: "POST /policy/check", path: "/policy/check?as=alice", body: sampleRequest},
	{op: "GET /offersets/{uuid}", path: "/offersets/" + offersID.String()},
	{op: "GET /sessions/{uuid}", path: on("")},
	{op: "GET /sessions/{uuid}", path: "/sessions/x"},
	{op: "POST /sessions/{uuid}", path: on(""), body: acceptUpdate},
	{op: "POST /sessions/{uuid}", path: on(""), body: strings.Replace(acceptUpdate, "ACCEPTED", "REJECTED", 1)},
	{op: "GET /sessions", path: "/sessions", prepare: func(f *fake) { f.next = "c" }},
	{op: "GET /sessions", path: "/sessions?here=true", prepare: func(f *fake) {
		f.missing = []ivoa.Message{ivoa.NewMessage(noonUTC, ivoa.LevelWarn, "urn:x", "{site} is away", "site", "b")}
	}},
	{op: "GET /sessions/{uuid}/files", path: on("/files")},
	{op: "GET /sessions/{uuid}/manifest", path: on("/manifest")},
	{op: "GET /sessions/{uuid}/pack", path: on("/pack")},
	{op: "GET /sessions/{uuid}/bundle", path: on("/bundle?parts=files,stdout")},
	{op: "GET /sessions/{uuid}/usage", path: on("/usage")},
	{op: "GET /sessions/{uuid}/cost", path: on("/cost")},
	{op: "GET /sessions/{uuid}/explanation", path: on("/explanation")},
	{op: "GET /queue", path: "/queue?site=kth"},
	{op: "GET /shares", path: "/shares"},
	{op: "GET /executors", path: "/executors"},
	{op: "POST /executors", path: "/executors", body: `{"name": "lt-1"}`},
	{op: "DELETE /executors/{uuid}", path: "/executors/" + workerID.String()},
	{op: "POST /executors/{uuid}/estimates", path: "/executors/" + workerID.String() + "/estimates", body: `{"estimates": [{"id": "a", "start": "2026-11-22T12:00:00Z"}]}`},
	{op: "POST /executors/{uuid}/despatch", path: "/executors/" + workerID.String() + "/despatch"},
	{op: "POST /executors/{uuid}/despatch", path: "/executors/" + workerID.String() + "/despatch", prepare: func(f *fake) { f.idle = true }},
	{op: "POST /history/{ref}/updates", path: "/history/" + attemptID.String() + "/updates", body: `{"fence": 7}`},
	{op: "POST /history/{ref}/completion", path: "/history/" + attemptID.String() + "/completion", body: `{"fence": 7}`},
	{op: "PUT /history/{ref}/files/{name}", path: "/history/" + attemptID.String() + "/files/a/b.fits?fence=7", body: "text"},
	{op: "PUT /history/{ref}/files/{name}", path: "/history/" + attemptID.String() + "/files/b.fits?offset=-1", body: "text"},
	{op: "PUT /history/{ref}/files", path: "/history/" + attemptID.String() + "/files?fence=7", body: "text"},
	{op: "GET /history/{ref}/data/{name}", path: "/history/" + attemptID.String() + "/data/stage-1/fit.py"},
	{op: "POST /store-copies", path: "/store-copies?from=starling://kth/home/b.txt&to=starling://kth/home/c.txt"},
	{op: "POST /store-renames", path: "/store-renames?from=starling://kth/home/c.txt&to=starling://kth/home/d.txt"},
	{op: "POST /store-grants", path: "/store-grants", body: `{"owner": "alice", "places": [{"location": "starling://kth/home/b.txt", "use": "read"}]}`},
	{op: "GET /stores/{store}/access", path: "/stores/home/access"},
	{op: "GET /stores/{store}/size", path: "/stores/home/size"},
	{op: "GET /stores/{store}/matches", path: "/stores/home/matches?pattern=*/*.bin"},
	{op: "GET /sessions/{uuid}/submission", path: on("/submission")},
	{op: "GET /sessions/{uuid}/provenance", path: on("/provenance")},
	{op: "POST /sessions/{uuid}/rerun", path: on("/rerun?failed=true")},
	{op: "POST /sessions/{uuid}/rerun", path: on("/rerun"), prepare: func(f *fake) { f.no = true }},
	{op: "GET /stores", path: "/stores"},
	{op: "GET /stores/{store}/files/{name}", path: "/stores/home/files/a%20b/?limit=1"},
	{op: "GET /stores/{store}/files/{name}", path: "/stores/home/files/a%20b/c.bin?view=stat"},
	{op: "GET /stores/{store}/files/{name}", path: "/stores/home/files/a%20b/?view=manifest"},
	{op: "PUT /stores/{store}/files/{name}", path: "/stores/home/files/b.txt", body: "text"},
	{op: "POST /stores/{store}/files/{name}", path: "/stores/home/files/b.txt?bytes=4&sha256=982d9e3eb996f559e633f4d194def3761d909f5a3b647d1a851fead67c32c9d1", body: "text"},
	{op: "DELETE /stores/{store}/files/{name}", path: "/stores/home/files/a%20b/"},
	{op: "GET /software", path: "/software?search=wsclean"},
	{op: "POST /software", path: "/software", body: `{"image": "images.example.org/wsclean:3.4"}`},
	{op: "GET /uploads", path: "/uploads"},
	{op: "PUT /uploads/{sha256}", path: "/uploads/" + strings.Repeat("0a", 32) + "?bytes=4", body: "text"},
	{op: "DELETE /uploads", path: "/uploads"},
	{op: "DELETE /uploads/{sha256}", path: "/uploads/" + strings.Repeat("0a", 32)},
	{op: "GET /uploads/{sha256}", path: "/uploads/" + strings.Repeat("0a", 32)},
	{op: "PUT /home/{name}", path: "/home/a/b.txt", body: "text"},
	{op: "PUT /home/{name}", path: "/home/a/"},
	{op: "GET /home/{name}", path: "/home/a%20b/c.bin"},
	{op: "GET /home/{name}", path: "/home/a%20b/?limit=1"},
	{op: "DELETE /home/{name}", path: "/home/a%20b/"},
	{op: "GET /history", path: "/history", prepare: func(f *fake) { f.next = "c" }},
	{op: "GET /charges", path: "/charges?owner=alice&since=2026-12-01T00:00:00Z"},
	{op: "GET /reports", path: "/reports?period=2026b&reference=20"},
	{op: "GET /reports", path: "/reports?period=autumn"},
	{op: "GET /reports/apel", path: "/reports/apel?site=uksrc&hepscore=15.2"},
	{op: "POST /pledges", path: "/pledges", body: `{"period": "2026B", "amounts": [{"name": "core-seconds", "amount": 100, "unit": "h"}]}`},
	{op: "GET /archives", path: "/archives?period=2026A"},
	{op: "POST /archives", path: "/archives", body: `{"period": "2026A"}`},
	{op: "POST /archives", path: "/archives", body: `{"period": "2026A", "early": true}`},
	{op: "DELETE /archives/{period}", path: "/archives/2026A"},
	{op: "GET /archives/{period}/{part}/{file}", path: "/archives/2026A/1/attempts.parquet"},
	{op: "GET /audit", path: "/audit", prepare: func(f *fake) { f.next = "c" }},
	{op: "GET /history/{ref}", path: "/history/" + attemptID.String()},
	{op: "GET /history/{ref}/updates", path: "/history/" + attemptID.String() + "/updates"},
	{op: "GET /accounts", path: "/accounts", prepare: func(f *fake) { f.next = "c" }},
	{op: "GET /accounts/{id}/entries", path: "/accounts/0123456789abcdef0123456789abcdef/entries", prepare: func(f *fake) { f.next = "c" }},
	{op: "GET /statements", path: "/statements", prepare: func(f *fake) { f.next = "c" }},
	{op: "GET /budgets", path: "/budgets?owner=proposal:P-7&member=ben"},
	{op: "GET /budgets", path: "/budgets", prepare: func(f *fake) { f.next = "c" }},
	{op: "GET /allocations", path: "/allocations", prepare: func(f *fake) { f.next = "c" }},
	{op: "POST /allocations", path: "/allocations", body: `{"owner": "proposal:P-7", "period": "2026B", "limit": "hard", "amount": {"name": "monetary", "amount": 100, "unit": "EUR"}, "reason": "TAC"}`},
	{op: "POST /allocations", path: "/allocations", body: `{"ammount": 1}`},
	{op: "POST /allocations/table", path: "/allocations/table", body: sampleTable},
	{op: "POST /allocations/table", path: "/allocations/table", body: `{"rowz": 1}`},
	{op: "POST /owners", path: "/owners", body: `{"owner": "proposal:P-7", "name": "Deep field", "parent": "programme:surveys"}`},
	{op: "POST /history/{ref}/corrections", path: "/history/" + attemptID.String() + "/corrections", body: `{"reason": "x"}`},
	{op: "POST /history/{ref}/refunds", path: "/history/" + attemptID.String() + "/refunds", body: `{"reason": "x"}`},
	{op: "POST /history/{ref}/discounts", path: "/history/" + attemptID.String() + "/discounts", body: `{"reason": "x"}`},
	{op: "GET /federation/nodes", path: "/federation/nodes"},
	{op: "GET /federation/nodes", path: "/federation/nodes", alone: true},
	{op: "GET /maintenance", path: "/maintenance"},
	{op: "POST /maintenance", path: "/maintenance", body: `{"executor": "lt-1", "reason": "new disks"}`},
	{op: "DELETE /maintenance", path: "/maintenance"},
	{op: "POST /maintenance/capacity", path: "/maintenance/capacity", body: `{"cores": 4}`},
	{op: "POST /federation/leave", path: "/federation/leave"},
	{op: "POST /federation/leave", path: "/federation/leave", alone: true},
	{op: "DELETE /federation/nodes/{name}", path: "/federation/nodes/jpsrc"},
	{op: "GET /disks", path: "/disks"},
	{op: "GET /federation/revocations", path: "/federation/revocations"},
	{op: "POST /federation/revocations", path: "/federation/revocations", body: `{"node": "jpsrc", "reason": "stolen"}`},
	{op: "GET /federation/rules", path: "/federation/rules"},
	{op: "POST /federation/approvals", path: "/federation/approvals", body: `{"rate": {"base": "EUR", "quote": "JPY", "price": "160"}}`},
	{op: "GET /disputes", path: "/disputes?answered=true"},
	{op: "POST /history/{ref}/dispute", path: "/history/" + attemptID.String() + "/dispute", body: `{"reason": "x"}`},
	{op: "POST /history/{ref}/dispute/answer", path: "/history/" + attemptID.String() + "/dispute/answer", body: `{"reason": "x"}`},
	{op: "GET /federation/log", path: "/federation/log"},
	{op: "POST /federation/finalise", path: "/federation/finalise"},
	{op: "POST /federation/names", path: "/federation/names", body: `{"user": "alice", "to": "own-key"}`},
	{op: "GET /availability", path: "/availability"},
	{op: "GET /capabilities", path: "/capabilities"},
	{op: "GET /.well-known/oauth-protected-resource", path: "/.well-known/oauth-protected-resource"},
	{op: "GET /healthz", path: "/healthz"},
	{op: "GET /readyz", path: "/readyz"},
	{op: "GET /readyz", path: "/readyz", prepare: func(f *fake) { f.wrong = []string{"the disk is full"} }},
	{op: "GET /readyz", path: "/readyz", prepare: func(f *fake) { f.warned = []string{"the outbox grows"} }},
	{op: "GET /readyz", path: "/readyz", prepare: func(f *fake) { f.planned = []string{"kth takes no new work from then on"} }},
	{op: "GET /proxy-check", path: "/proxy-check"},
	{op: "PATCH /proxy-check", path: "/proxy-check", body: "text"},
	{op: "GET /metrics", path: "/metrics"},
	{op: "GET /openapi.yaml", path: "/openapi.yaml"},
	{op: "GET /openapi.json", path: "/openapi.json"},
	{op: "GET /", path: "/"},
	{op: "GET /sessions/{uuid}/events", path: on("/events"), prepare: func(f *fake) { f.list = []engine.Event{{Seq: 1, Time: noonUTC, Type: "log", Message: "x"}} }},
	{op: "GET /sessions/{uuid}/events", path: on("/events"), prepare: func(f *fake) { f.phase = ivoa.SessionCompleted }},
	{op: "GET /sessions/{uuid}/stdout", path: on("/stdout")},
	{op: "POST /sessions/{uuid}/results", path: on("/results")},
	{op: "DELETE /sessions/{uuid}/results", path: on("/results")},
	{op: "GET /sessions/{uuid}/stderr", path: on("/stderr")},
	{op: "GET /sessions/{uuid}/shell", path: on("/shell")},
	{op: "GET /history/{ref}/shells/{shell}", path: "/history/" + attemptID.String() + "/shells/x?fence=7"},
	{op: "POST /sessions/{uuid}/links/{connector}", path: on("/links/lab")},
	{op: "GET /sessions/{uuid}/links/{connector}/{secret}", path: on("/links/lab/secret"), prepare: func(f *fake) { f.grant = "g" }},
	{op: "GET /home", path: "/home"},
	{op: "GET /sessions/{uuid}/connect/{connector}", path: on("/connect/lab")},
	{op: "GET /sessions/{uuid}/connect/{connector}/{name}", path: on("/connect/lab/x"), prepare: nowhere},
	{op: "POST /sessions/{uuid}/connect/{connector}/{name}", path: on("/connect/lab/x"), prepare: nowhere},
	{op: "PUT /sessions/{uuid}/connect/{connector}/{name}", path: on("/connect/lab/x"), prepare: nowhere},
	{op: "PATCH /sessions/{uuid}/connect/{connector}/{name}", path: on("/connect/lab/x"), prepare: nowhere},
	{op: "DELETE /sessions/{uuid}/connect/{connector}/{name}", path: on("/connect/lab/x"), prepare: nowhere},
	{op: "OPTIONS /sessions/{uuid}/connect/{connector}/{name}", path: on("/connect/lab/x"), prepare: nowhere},
	{op: "GET /sessions/{uuid}/files/{name}", path: on("/files/m.fits")},
}

// Every answer of every operation is one that the document describes: status,
// media type, and each property.
func TestDocumentDescribesWhatHandlersReturn(t *testing.T) {
	d := readDocument(t)
	seen := map[string]bool{}
	for _, s := range sampled {
		w := newWorld(t, operator, func(o *Options) {
			if !s.alone {
				o.Federation = &flock{}
			}
			o.Stores = homeWith(t, "a b/c.bin", "a b/d.bin")
		})
		w.broker.output = []byte("output\n")
		if s.prepare != nil {
			s.prepare(w.broker)
		}
		method, path, _ := strings.Cut(s.op, " ")
		resp := w.do(call{method: method, path: s.path, body: s.body, stranger: true})
		label := fmt.Sprintf("%s %d", s.op, resp.StatusCode)
		operation := asTree(asTree(asTree(d.root["paths"])[path])[strings.ToLower(method)])
		require.NotNil(t, operation, label)
		seen[s.op] = true
		responses := asTree(operation["responses"])
		response, ok := responses[strconv.Itoa(resp.StatusCode)]
		if !ok {
			response, ok = responses["default"]
		}
		require.True(t, ok, "%s: not a status of the document", label)
		content := asTree(d.resolve(response)["content"])
		body := plainText(t, resp)
		if len(content) == 0 {
			assert.Empty(t, body, label)
			continue
		}
		mediaType, _, _ := strings.Cut(resp.Header.Get("Content-Type"), ";")
		media, ok := content[mediaType]
		if mediaType == "application/fits" {
			continue // files come as what they are
		}
		require.True(t, ok, "%s: %s is not in the document", label, mediaType)
		if !strings.HasSuffix(mediaType, "json") {
			continue
		}
		var value any
		require.NoError(t, json.Unmarshal([]byte(body), &value), label)
		assert.Empty(t, d.check("", asTree(media)["schema"].(jsonObject), value, true), label)
	}
	for path, item := range d.root["paths"].(jsonObject) {
		for method := range item.(jsonObject) {
			if method != "parameters" {
				op := strings.ToUpper(method) + " " + path
				assert.True(t, seen[op], "no sample of %s", op)
			}
		}
	}
}

func TestDocumentDescribesEvents(t *testing.T) {
	d := readDocument(t)
	data, err := json.Marshal(engine.Event{Seq: 1, Time: time.Now().UTC().Truncate(time.Hour), Type: "phase", Phase: ivoa.SessionRunning, Message: "m", Progress: ptr(0.5)})
	require.NoError(t, err)
	var value jsonObject
	require.NoError(t, json.Unmarshal(data, &value))
	value["time"] = "2026-11-22T12:00:00.000Z"
	assert.Empty(t, d.check("", jsonObject{"$ref": "#/components/schemas/Event"}, value, true))
}

// The validator of this file notices what it is there to notice.
func TestDocumentsValidatorBites(t *testing.T) {
	d := readDocument(t)
	for _, bad := range []string{
		`{"service": "s", "links": {}, "colour": "blue"}`,
		`{"service": 7, "links": {}}`,
		`{"links": {}}`,
		`{"service": "s", "links": {"a": "no link"}}`,
	} {
		var value any
		require.NoError(t, json.Unmarshal([]byte(bad), &value))
		assert.NotEmpty(t, d.check("", jsonObject{"$ref": "#/components/schemas/Index"}, value, true), bad)
	}
}
