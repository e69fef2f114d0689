package foreign

import (
	"context"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/accounting"
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/foreign/foreigntest"
	"starling/scheduling"
)

const container = `executable: {kind: docker-container, image: {locations: ["example.org/counts@sha256:ab"]}, command: [count]}` + "\n"

var demand = scheduling.Demand{Min: scheduling.Resources{Cores: 2, Memory: 1}, Duration: 10 * scheduling.Minute}

func reduce(t testing.TB, yaml string) (*Request, error) {
	var r ivoa.ExecutionRequest
	_, err := ivoa.Decode(ivoa.YAML, []byte(yaml), ivoa.Limits{}, &r)
	require.NoError(t, err)
	return NewRequest(&r, demand)
}

func ask(t testing.TB, reference *foreigntest.Reference, yaml string) (*Broker, Answer, error) {
	r, err := reduce(t, yaml)
	require.NoError(t, err)
	b := New(Options{
		Name: "abroad", URL: reference.URL + "/", Currency: "GBP", Timeout: time.Minute, HTTP: &http.Client{Transport: reference}, Now: time.Now,
		Token: func(context.Context) (identity.Secret, error) { return identity.NewSecret("ours"), nil },
	})
	answer, err := b.Ask(context.Background(), r)
	return b, answer, err
}

func newReference() *foreigntest.Reference {
	reference := foreigntest.New("https://broker.example.net")
	reference.Token, reference.Price = "ours", 3
	return reference
}

func TestWhatTheSchemaLacksIsNamed(t *testing.T) {
	for reason, yaml := range map[string]string{
		"/executable/workdir":   `executable: {kind: docker-container, image: {locations: [a]}, workdir: /w}`,
		"ports":                 `executable: {kind: docker-container, image: {locations: [a]}, network: {ports: [{internal: {port: 80}}]}}`,
		"the image is a file":   `executable: {kind: singularity-container, location: "file:///cvmfs/a.sif"}`,
		"of the kind task":      `executable: {kind: task}`,
		"GPUs":                  container + `compute: {kind: simple-compute, extras: [{kind: gpu}]}`,
		"several machines":      container + `compute: {kind: machines, machines: 2}`,
		"can't send results":    container + `compute: {kind: simple-compute, volumes: [{kind: simple-volume-mount, mode: WRITE}]}`,
		"/schedule/timing":      container + `schedule: {timing: {kind: monitor}}`,
		"/storage/schedule":     container + `storage: [{kind: simple-storage, schedule: {available: {duration: P1D}}}]`,
		"/data/cutout":          container + `data: [{kind: ivoa-data, cutout: {band: "1 2"}}]`,
		"has no uploads":        container + `data: [{kind: simple-data, location: "starling://a/home/x"}]`,
		"a checksum or an opti": container + `data: [{kind: simple-data, location: "https://example.org/x#sha256=00"}]`,
	} {
		_, err := reduce(t, yaml)
		assert.ErrorContains(t, err, reason)
	}
}

func TestWhatCataloguesFoundIsPassedOnInTheSchemasFields(t *testing.T) {
	reference := newReference()
	_, answer, err := ask(t, reference, container+`
costs: [{kind: simple-minmax-float-cost, type: monetary, max: 777}]
data:
- kind: rucio-data
  rucio: {scope: ska, object: cube.fits}
  found: {files: [{size: 42, copies: [{element: DISK, location: "https://disk.example.org/c"}, {element: TAPE, location: "https://tape.example.org/c", tape: true}]}]}
`)
	require.NoError(t, err)
	sent := string(reference.Calls()[0].Body)
	assert.Contains(t, sent, `"skao":{"namespace":"ska","objectname":"cube.fits","objecttype":"FILE","datasize":42,"replicas":[{"rsename":"DISK","dataurl":"https://disk.example.org/c"}]}`)
	assert.Contains(t, sent, `"digest":"sha256:ab"`)
	assert.NotContains(t, sent, "found")
	assert.NotContains(t, sent, "777", "the seller doesn't learn the limit")
	require.Len(t, answer.Offers, 4)
	o := answer.Offers[0]
	assert.Equal(t, scheduling.Resources{Cores: 4, Memory: 4}, o.Resources)
	assert.Equal(t, 20*scheduling.Minute, o.Duration)
	assert.Equal(t, []accounting.Quantity{
		{Name: accounting.Monetary, Amount: 3_000_000, Unit: "GBP"},
		{Name: accounting.Energy, Amount: 100_000, Unit: accounting.KilowattHours},
		{Name: accounting.Carbon, Amount: 25_000, Unit: accounting.Kilograms},
	}, o.Costs)
}

func TestANoHasTheBrokersReason(t *testing.T) {
	_, answer, err := ask(t, newReference(), `executable: {kind: docker-container, image: {locations: [a]}}`)
	require.NoError(t, err)
	assert.Equal(t, Answer{No: "DockerContainer - image digest is required"}, answer)
}

func TestTemplatesAreShownWithoutPlaceholders(t *testing.T) {
	for want, m := range map[string]ivoa.Message{
		"Unknown kind":        {Template: "Unknown kind [${kind}][${name}][${uuid}]"},
		"No storage":          {Template: "No storage [{}]"},
		"Unknown kind [skao]": {Template: "Unknown kind [${kind}][${name}]", Values: map[string]string{"kind": "skao"}},
		"17 is more than ?":   {Template: "{cores} is more than {limit}", Values: map[string]string{"cores": "17"}},
		"bad JSON: {}":        {Template: "bad JSON: {text}", Text: "bad JSON: {}"},
	} {
		m.Level = ivoa.LevelWarn
		assert.Equal(t, want, complaints(&ivoa.Component{Meta: &ivoa.Metadata{Messages: []ivoa.Message{m}}}))
	}
}

func TestAnEntrypointGoesOnlyToABrokerThatHonoursIt(t *testing.T) {
	yaml := strings.Replace(container, "command:", "entrypoint: /bin/time, command:", 1)
	b, answer, err := ask(t, newReference(), yaml)
	require.NoError(t, err)
	assert.Contains(t, answer.No, "may ignore the entrypoint")
	b.Entrypoint = true
	r, err := reduce(t, yaml)
	require.NoError(t, err)
	answer, err = b.Ask(t.Context(), r)
	require.NoError(t, err)
	assert.NotEmpty(t, answer.Offers)
}

func TestCarbonIsInGramsUnlessItSaysKilograms(t *testing.T) {
	for description, quoted := range map[string]float64{"Estimated carbon": 250, "g": 250, "kg": 0.25} {
		reference := newReference()
		reference.Edit = func(o foreigntest.Object) {
			o["costs"] = []any{foreigntest.Object{"kind": ivoa.KindFloatCost, "type": ivoa.CostCarbon, "description": description, "max": quoted}}
			delete(o["compute"].(foreigntest.Object), "costs")
		}
		_, answer, err := ask(t, reference, container)
		require.NoError(t, err)
		assert.Equal(t, []accounting.Quantity{{Name: accounting.Carbon, Amount: 250_000, Unit: accounting.Kilograms}}, answer.Offers[0].Costs, description)
	}
}

func TestABrokerThatWantsAPasswordIsDownWithoutIt(t *testing.T) {
	reference := newReference()
	reference.User = "starling"
	b, _, err := ask(t, reference, container)
	assert.ErrorContains(t, err, "401")
	assert.ErrorContains(t, b.probe(t.Context()), "no token or password")
	b.User = "starling"
	assert.NoError(t, b.probe(t.Context()))
}

func TestAProblemWithoutDetailIsKnownByItsTitle(t *testing.T) {
	assert.Equal(t, "Invalid update", detailOf([]byte(`{"title": "Invalid update", "status": 400}`)))
}

func TestWrongOffersAreRefused(t *testing.T) {
	type object = foreigntest.Object
	set := func(value any, path ...string) func(object) {
		return func(o object) {
			for _, name := range path[:len(path)-1] {
				o = o[name].(object)
			}
			o[path[len(path)-1]] = value
		}
	}
	cost := func(c object) func(object) {
		c["kind"], c["type"] = ivoa.KindFloatCost, ivoa.CostMonetary
		return set([]any{c}, "costs")
	}
	for reason, edit := range map[string]func(object){
		"has no UUID":                set("../../admin", "meta", "uuid"),
		`is in the phase "RUNNING"`:  set("RUNNING", "phase"),
		"has expired already":        set("2001-01-01T00:00:00Z", "expires"),
		"is for another program":     set([]string{"mine"}, "executable", "command"),
		"has 1 cores, where 2":       set(object{"min": 1}, "compute", "cores"),
		"lasts 1m":                   set("PT1M", "compute", "schedule", "available", "duration"),
		"doesn't say when it begins": set("soon", "compute", "schedule", "available", "start"),
		"costs -1":                   cost(object{"max": -1}),
		"is priced in USD":           cost(object{"max": 1, "description": "USD"}),
	} {
		reference := newReference()
		reference.Edit = edit
		_, _, err := ask(t, reference, container)
		assert.ErrorContains(t, err, "its offer "+reason)
	}
}

func TestTheTokenGoesToTheBrokerAlone(t *testing.T) {
	reference := newReference()
	var hosts []string
	var set []byte
	reference.Break(func(w http.ResponseWriter, r *http.Request, broker http.HandlerFunc) {
		if hosts = append(hosts, r.URL.Host); r.Method == http.MethodGet {
			_, _ = w.Write(set)
			return
		}
		whole := httptest.NewRecorder()
		broker(whole, r)
		set = whole.Body.Bytes()
		w.Header().Set("Location", strings.Replace(whole.Header().Get("Location"), "broker.", "other.", 1))
		w.WriteHeader(http.StatusSeeOther)
	})
	b, answer, err := ask(t, reference, container)
	require.NoError(t, err)
	assert.Len(t, answer.Offers, 4)
	for _, location := range []string{"https://other.example.net/x", "https://broker.example.net.example.org/x", "//other.example.net/x", "https://broker.example.net/%2e%2e/x"} {
		_, _, err := b.Output(t.Context(), location, 0)
		assert.ErrorIs(t, err, ErrElsewhere, location)
	}
	assert.Equal(t, []string{"broker.example.net", "broker.example.net"}, hosts)
}

func TestABrokersWordsAreOneLineWithoutURLs(t *testing.T) {
	reference := newReference()
	reference.Break(func(w http.ResponseWriter, _ *http.Request, _ http.HandlerFunc) {
		w.WriteHeader(http.StatusForbidden)
		_, _ = io.WriteString(w, `{"detail": "log in\nat https://login.example.org/now \u001b[2J`+strings.Repeat("!", 5000)+`"}`)
	})
	_, _, err := ask(t, reference, container)
	require.ErrorContains(t, err, "it answers 403 Forbidden: log in at (URL)")
	assert.NotContains(t, err.Error(), "\x1b")
	assert.Less(t, len(err.Error()), 400)
}

// Whatever a broker answers, nothing panics, and an offer that passes meets the request.
func FuzzAnswers(f *testing.F) {
	reference := newReference()
	b, answer, err := ask(f, reference, container)
	require.NoError(f, err)
	id := answer.Offers[0].ID
	_, err = b.Session(context.Background(), id)
	require.NoError(f, err)
	f.Add(reference.Calls()[1].Answer)
	r, _ := reduce(f, container)
	f.Fuzz(func(t *testing.T, body []byte) {
		_, _ = readReport(body, id)
		var s ivoa.Session
		if decode(body, &s) != nil {
			return
		}
		if o, err := readOffer(&s, r, "EUR", time.Now()); err == nil {
			assert.True(t, demand.Min.Fits(o.Resources) && o.Duration >= demand.Duration && o.Preparing >= 0, "%+v", o)
		}
	})
}
