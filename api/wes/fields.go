package wes

import (
	"cmp"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"maps"
	"slices"
	"strings"

	"starling/api/internal/web"
)

// The members of a request, as forms and JSON bodies call them.
const (
	memberParams           = "workflow_params"
	memberType             = "workflow_type"
	memberTypeVersion      = "workflow_type_version"
	memberTags             = "tags"
	memberEngine           = "workflow_engine"
	memberEngineVersion    = "workflow_engine_version"
	memberEngineParameters = "workflow_engine_parameters"
	memberURL              = "workflow_url"
	memberAttachment       = "workflow_attachment"
)

var members = []string{
	memberURL, memberType, memberTypeVersion, memberParams, memberTags,
	memberEngine, memberEngineVersion, memberEngineParameters,
}

// fields are the members of a request as text: of those that are objects, their JSON.
type fields map[string]string

// add takes a member, once.
func (f fields) add(name, text string) error {
	if !slices.Contains(members, name) {
		return web.Invalid(web.Clip(name), "there is no such member; known are "+strings.Join(members, ", ")+" and, in a form, "+memberAttachment)
	}
	if _, twice := f[name]; twice {
		return web.Invalid(name, "it is there twice")
	}
	f[name] = text
	return nil
}

// addJSON takes the members of a JSON body. What is an object there may also be a text that
// holds one, as in a form.
func (f fields) addJSON(body map[string]jsontext.Value) error {
	for _, name := range slices.Sorted(maps.Keys(body)) {
		if err := f.add(name, plain(body[name])); err != nil {
			return err
		}
	}
	return nil
}

// plain is a JSON value as text: null is none, a string what it says, all else its JSON.
func plain(value jsontext.Value) string {
	switch value.Kind() {
	case 'n':
		return ""
	case '"':
		var text string
		_ = json.Unmarshal(value, &text) // it has been read once
		return text
	}
	return string(value)
}

// request reads what the members say.
func (f fields) request(v *web.Context) (r RunRequest, err error) {
	r = RunRequest{
		Type: f[memberType], TypeVersion: f[memberTypeVersion], URL: cleanURL(f[memberURL]),
		Engine: f[memberEngine], EngineVersion: f[memberEngineVersion], Params: jsontext.Value("{}"),
	}
	for _, name := range []string{memberURL, memberType} {
		if f[name] == "" {
			return r, web.Invalid(name, "it is missing")
		}
	}
	if text := f[memberParams]; strings.TrimSpace(cmp.Or(text, "null")) != "null" {
		if err := object(v, memberParams, text, new(map[string]jsontext.Value)); err != nil {
			return r, err
		}
		r.Params = jsontext.Value(text)
	}
	if r.Tags, err = f.texts(v, memberTags); err != nil {
		return r, err
	}
	r.EngineParameters, err = f.texts(v, memberEngineParameters)
	return r, err
}

// texts reads an object whose values are texts. Clients also send null, for an option without a
// value, and numbers.
func (f fields) texts(v *web.Context, name string) (map[string]string, error) {
	if strings.TrimSpace(f[name]) == "" {
		return nil, nil
	}
	var values map[string]jsontext.Value
	if err := object(v, name, f[name], &values); err != nil {
		return nil, err
	}
	texts := make(map[string]string, len(values))
	for key, value := range values {
		if kind := value.Kind(); kind == '{' || kind == '[' {
			return nil, web.Invalid(name, web.Clip(key)+": want a text")
		}
		texts[key] = plain(value)
	}
	return texts, nil
}

// object reads the JSON of a member that is an object. The error names the member.
func object(v *web.Context, name, text string, into any) error {
	err := v.ReadJSON([]byte(text), into)
	if f, ok := err.(*web.Fault); ok {
		return web.Invalid(name+f.Field, `want a JSON object, as {"name": "value"}: `+f.Detail)
	}
	return err
}
