package ivoa

import (
	"encoding/json"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/conformance"
)

// schemaNode is as much of a JSON schema as the comparison looks at.
type schemaNode struct {
	Ref        string                `json:"$ref"`
	Type       string                `json:"type"`
	Format     string                `json:"format"`
	AllOf      []schemaNode          `json:"allOf"`
	Properties map[string]schemaNode `json:"properties"`
	Items      *schemaNode           `json:"items"`
	Additional json.RawMessage       `json:"additionalProperties"`
	XML        struct {
		Name      string
		Attribute bool
		Wrapped   bool
	} `json:"xml"`
	Discriminator struct {
		Mapping map[string]string
	} `json:"discriminator"`
}

type schemaSet map[string]schemaNode

func loadSchema(t *testing.T) schemaSet {
	body, err := os.ReadFile(conformance.Schema(t))
	require.NoError(t, err)
	var document struct {
		Components struct{ Schemas schemaSet }
	}
	require.NoError(t, json.Unmarshal(body, &document))
	return document.Components.Schemas
}

func (set schemaSet) named(ref string) schemaNode {
	return set[strings.TrimPrefix(ref, "#/components/schemas/")]
}

// properties gathers a schema's properties, inherited ones included.
func (set schemaSet) properties(n schemaNode) map[string]schemaNode {
	all := map[string]schemaNode{}
	for _, part := range n.AllOf {
		if part.Ref != "" {
			part = set.named(part.Ref)
		}
		for name, p := range set.properties(part) {
			all[name] = p
		}
	}
	for name, p := range n.Properties {
		all[name] = p
	}
	return all
}

// compare walks a schema and a shape side by side.
func (set schemaSet) compare(t *testing.T, at string, n schemaNode, s *Shape) {
	if n.Ref != "" {
		// One type serves every kind of session, and the scheduled has all properties.
		n = set.named(strings.Replace(n.Ref, "AbstractExecutionSession", "ScheduledExecutionSession", 1))
	}
	switch {
	case s.Form == FamilyForm:
		set.compareFamily(t, at, n, s)
	case n.Type == "array":
		require.Equal(t, ListForm, s.Form, at)
		set.compare(t, at+"[]", *n.Items, s.Elem)
	case n.Type == "object" && n.Additional != nil:
		assert.Equal(t, MapForm, s.Form, at)
	case n.Type == "object":
		require.Equal(t, ObjectForm, s.Form, at)
		set.compareObject(t, at, n, s)
	default:
		assert.Equal(t, scalarForm(n), s.Form, at)
		if s.Form == IntForm {
			assert.Equal(t, n.Format, "int"+reflectBits(s), at)
		}
	}
}

func reflectBits(s *Shape) string { return strings.TrimPrefix(s.Typ.Kind().String(), "int") }

func scalarForm(n schemaNode) Form {
	switch {
	case n.Format == "date-time":
		return TimeForm
	case n.Type == "integer":
		return IntForm
	case n.Type == "number":
		return FloatForm
	case n.Type == "boolean":
		return BoolForm
	}
	return TextForm
}

func (set schemaSet) compareFamily(t *testing.T, at string, n schemaNode, s *Shape) {
	require.NotEmpty(t, n.Discriminator.Mapping, at)
	for kind, ref := range n.Discriminator.Mapping {
		if strings.Contains(kind, "/abstract-") {
			assert.NotContains(t, s.Kinds, kind)
			continue
		}
		require.Contains(t, s.Kinds, kind, at)
		set.compare(t, at+"<"+ref[strings.LastIndexByte(ref, '/')+1:]+">", schemaNode{Ref: ref}, s.Kinds[kind])
	}
	for kind := range s.Kinds {
		if !strings.HasPrefix(kind, "urn:starling:") {
			assert.Contains(t, n.Discriminator.Mapping, kind, at)
		}
	}
}

// ours are the properties that a type has beyond the schema.
var ours = map[reflect.Type][]string{
	typeOf[DockerContainer](): {"labels", "stdin", "workdir", "stdout", "stderr", "ignoreFailure", "localFiles"}, typeOf[JupyterNotebook](): {"image", "environment", "idle"}, typeOf[RequestSchedule](): {"timing"},
	typeOf[SimpleComputeResource](): {"extras", "machines", "launcher", "ranks"}, typeOf[ExecutionRequest](): {"notify", "rerunOf", "synced", "pins", "partOf", "part"}, typeOf[Session](): {"priority", "noRestart", "requeue", "crate", "retryWithMore", "maxCost", "retries", "retryOn", "notify", "usage", "sharedWith", "waiting", "after", "rerunOf", "repeats", "started", "ended", "chargedUntil", "stopping", "blocked", "exitCode", "steps", "array", "summary", "partOf", "part"},
	typeOf[OfferSet]():           {"verdict"},
	typeOf[SimpleDataResource](): {"found", "only"}, typeOf[S3DataResource](): {"found", "only"}, typeOf[RucioDataResource](): {"found", "only"}, typeOf[IvoaDataResource](): {"found", "only", "cutout"}, typeOf[SkaoDataResource](): {"found", "only"},
}

func (set schemaSet) compareObject(t *testing.T, at string, n schemaNode, s *Shape) {
	properties := set.properties(n)
	for _, f := range s.Fields {
		p, ok := properties[f.Name]
		if !ok {
			assert.Contains(t, ours[s.Typ], f.Name, "%s has a property that the schema hasn't", at)
			continue
		}
		delete(properties, f.Name)
		set.compareXML(t, at+"/"+f.Name, p, f)
		set.compare(t, at+"/"+f.Name, p, f.Shape)
	}
	assert.Empty(t, properties, "%s lacks properties", at)
}

// compareXML holds our tags to the schema's xml entries.
func (set schemaSet) compareXML(t *testing.T, at string, p schemaNode, f Field) {
	assert.Equal(t, p.XML.Attribute, f.Attr, "%s: attribute", at)
	if f.Shape.Form != ListForm {
		return
	}
	list := p
	if p.Ref != "" {
		list = set.named(p.Ref)
	}
	assert.Equal(t, list.XML.Wrapped, f.Wrapped, "%s: wrapped", at)
	item := list.Items.XML.Name
	if item == "" && list.Items.Ref != "" && f.Item != f.Name {
		item = set.named(list.Items.Ref).XML.Name
	}
	if item == "" && f.Item != f.Name { // a connector: the schema names the list for its entry
		item = list.XML.Name
	}
	if item == "" {
		item = f.Name
	}
	assert.Equal(t, item, f.Item, "%s: item", at)
}

func TestTypesHaveTheSchemasPropertiesAndNoOthers(t *testing.T) {
	set := loadSchema(t)
	for schema, typ := range map[string]reflect.Type{
		"ExecutionRequest":          typeOf[ExecutionRequest](),
		"OfferSetResponse":          typeOf[OfferSet](),
		"ScheduledExecutionSession": typeOf[Session](),
		"AbstractOption":            typeOf[Option](),
		"AbstractUpdate":            typeOf[Update](),
	} {
		n := set[schema]
		require.NotEmpty(t, n.Type, schema)
		set.compare(t, schema, n, codec().Shape(typ))
		if n.XML.Name != "" {
			assert.Equal(t, n.XML.Name, codec().Shape(typ).Root)
		}
	}
	assert.Equal(t, set["SimpleExecutionSession"].XML.Name, codec().Shape(typeOf[Session]()).Root)
}

// isOurs reports whether a kind is one that the schema doesn't map.
func isOurs(kind string) bool { return strings.HasPrefix(kind, "urn:starling:") }

// Promise: what we write conforms, for every kind and every property at once.
func TestWhatWeWriteConformsToTheSchema(t *testing.T) {
	tool := conformance.New(t)
	var checks []conformance.Document
	add := func(schema string, value any, strict bool) {
		for _, media := range []Media{JSON, YAML} {
			body, err := Encode(media, value)
			require.NoError(t, err)
			checks = append(checks, conformance.Document{
				Name: schema, Schema: schema, Strict: strict, OpenKinds: !strict, MediaType: media.String(), Body: body,
			})
		}
	}
	for _, kind := range kindsOf(codec().Shape(typeOf[Executable]())) {
		executable := fullOf(codec().Shape(typeOf[Executable]()), kind).Interface().(Executable)
		strict := !isOurs(kind)
		if docker, ok := executable.(*DockerContainer); ok {
			docker.Labels = nil // newer than the schema
			docker.Setting = Setting{}
		}
		if notebook, ok := executable.(*JupyterNotebook); ok {
			notebook.Image, notebook.Environment, notebook.Idle = nil, nil, ""
		}
		request := full(codec().Shape(typeOf[ExecutionRequest]()), "").Interface().(ExecutionRequest)
		request.Executable = executable
		timely(request.Components)
		request.Schedule.Requested.Start = "2026-12-01T00:00:00Z/P1D"
		add("ExecutionRequest", &request, false)
		request.Schedule.Timing, request.Membership = nil, Membership{}
		request.Notify, request.RerunOf, request.Synced, request.Pins = nil, "", nil, nil
		standardOnly(request.Compute.(*SimpleComputeResource))
		onlyTheSchemas(request.Data)
		add("ExecutionRequest", &request, strict)
		session := full(codec().Shape(typeOf[Session]()), "").Interface().(Session)
		session.Executable = executable
		timely(session.Components)
		setTimes(session.Schedule)
		add("AbstractExecutionSession", &session, false)
		session.Repeats, session.ExitCode, session.Steps, session.Array, session.Membership = nil, nil, nil, nil, Membership{}
		session.Started, session.Ended, session.Summary, session.Priority, session.Waiting, session.NoRestart = Time{}, Time{}, "", "", nil, false
		session.Requeue, session.RetryWithMore, session.Crate, session.Stopping, session.MaxCost = false, 0, false, false, nil
		session.ChargedUntil = Time{}
		session.Retries, session.RetryOn = 0, nil
		session.Blocked = ""
		session.Notify, session.Usage, session.SharedWith, session.After, session.RerunOf = nil, nil, "", nil, ""
		standardOnly(session.Compute.(*SimpleComputeResource))
		onlyTheSchemas(session.Data)
		add("AbstractExecutionSession", &session, strict)
		simple := Clone(session)
		simple.Kind, simple.Schedule = KindSimpleSession, nil
		add("AbstractExecutionSession", &simple, strict)
		offers := full(codec().Shape(typeOf[OfferSet]()), "").Interface().(OfferSet)
		offers.Offers, offers.Verdict = []*Session{&session, &simple}, nil
		add("OfferSetResponse", &offers, strict)
	}
	for _, kind := range kindsOf(codec().Shape(typeOf[Update]())) {
		add("AbstractUpdate", fullOf(codec().Shape(typeOf[Update]()), kind).Interface(), true)
	}
	add("OfferSetResponse", &OfferSet{Result: No}, true)
	tool.Check(t, checks...)
}

// onlyTheSchemas takes out of data what the schema hasn't.
func onlyTheSchemas(data []DataResource) {
	for _, d := range data {
		d.Place().Found, d.Place().Only = nil, ""
		if i, ok := d.(*IvoaDataResource); ok {
			i.Cutout = nil
		}
	}
}

// timely gives the schedules of components texts that the schema's patterns admit.
func timely(c Components) {
	lives := []*Lifecycle{c.Executable.Life(), c.Compute.Life()}
	for _, s := range c.Storage {
		lives = append(lives, s.Life())
	}
	for _, d := range c.Data {
		lives = append(lives, d.Life())
	}
	for _, l := range lives {
		setTimes(l.Schedule)
	}
}

func setTimes(s *Schedule) {
	at, _ := ParseInstant("2026-12-01")
	s.Preparing.Start = FormatInstant(at)
	s.Available.Start = FormatInterval(Interval{at, at.Add(day)})
	s.Releasing.Start = FormatInstant(at)
	for _, step := range []*StartDuration{s.Preparing, s.Available, s.Releasing} {
		step.Duration = FormatDuration(26 * 3600e9)
	}
}

func TestTheRegistryNamesEachKindOnce(t *testing.T) {
	var kinds []string
	for _, f := range families() {
		for kind := range f.Kinds {
			kinds = append(kinds, kind)
		}
	}
	slices.Sort(kinds)
	assert.Equal(t, slices.Compact(slices.Clone(kinds)), kinds)
	assert.Len(t, kinds, 40)
}

// standardOnly removes what only the draft has, and what belongs to a kind of ours.
func standardOnly(c *SimpleComputeResource) {
	c.Extras, c.Machines, c.Launcher, c.Ranks = nil, 0, "", 0
}
