package documents

import (
	"path"
	"reflect"
	"slices"
	"strings"

	"starling/api/ivoa"
	"starling/federation/text"
)

// Hidden stands in a colleague's view of a session for a value that may be a secret.
const Hidden = "(hidden)"

// redact removes from a view what the members of a proposal must not learn or use: credentials, and the
// means to change the session or to connect to it. It looks at every field, so that one which is added
// later is covered too.
func redact(view *ivoa.Session) {
	*view = *ivoa.Clone(view) // its messages are the stored session's
	view.Meta.Options = nil
	view.Connectors = slices.DeleteFunc(view.Connectors, func(c ivoa.Connector) bool {
		return c.Kind != ivoa.KindDockerStdout && c.Kind != ivoa.KindDockerStderr
	})
	NewRedactor(view.Data).value(reflect.ValueOf(view), "")
}

// A Redactor hides credentials in the texts about one session.
type Redactor struct{ names *strings.Replacer }

// secretPrefix is by how many bytes a piece of a credential is recognised: messages cut long names.
const secretPrefix = 8

// NewRedactor takes the session's data. Earlier clients name data after the end of their URL, query and all, and
// messages and other names repeat that.
func NewRedactor(data []ivoa.DataResource) Redactor {
	var pairs []string
	for _, d := range data {
		simple, is := d.(*ivoa.SimpleDataResource)
		if !is {
			continue
		}
		url, _, _ := strings.Cut(simple.Location, "#")
		end := path.Base(url)
		if strings.HasSuffix(strings.TrimRight(RedactURLs(url), "/"), end) || !strings.Contains(simple.Name(), end) {
			continue
		}
		if at := strings.Index(end, "?"); at >= 0 && !strings.Contains(end[:at], "@") {
			pairs = append(pairs, end[at:min(len(end), at+secretPrefix)], "?"+Hidden)
		} else if len(end) >= secretPrefix {
			pairs = append(pairs, end[:secretPrefix], Hidden)
		}
	}
	if pairs == nil {
		return Redactor{}
	}
	return Redactor{strings.NewReplacer(pairs...)}
}

// Text redacts a name or a message.
func (r Redactor) Text(said string) string {
	if r.names != nil {
		said = hiddenWord().ReplaceAllLiteralString(r.names.Replace(said), Hidden)
	}
	return RedactURLs(said)
}

// field redacts the text of a struct field.
func (r Redactor) field(name, value string) string {
	switch name {
	case "Environment", "EngineParameters":
		return Hidden
	case "Name", "Text", "Template", "Values":
		return r.Text(value)
	}
	return RedactURLs(value)
}

// value redacts a value in place. Field is the name of the struct field that holds it.
func (r Redactor) value(v reflect.Value, field string) {
	switch {
	case v.Type() == reflect.TypeFor[ivoa.Time]():
	case v.Type() == reflect.TypeFor[ivoa.Raw](), field == "ParametersText": // free-form, so anything may be in it
		v.SetZero()
	case v.Kind() == reflect.String:
		v.SetString(r.field(field, v.String()))
	case v.Kind() == reflect.Pointer || v.Kind() == reflect.Interface:
		if !v.IsNil() {
			r.value(v.Elem(), field)
		}
	case v.Kind() == reflect.Slice:
		for i := range v.Len() {
			r.value(v.Index(i), field)
		}
	case v.Kind() == reflect.Struct:
		for i := range v.NumField() {
			r.value(v.Field(i), v.Type().Field(i).Name)
		}
	case v.Kind() == reflect.Map:
		values, _ := v.Interface().(map[string]string)
		for name, value := range values {
			values[name] = r.field(field, value)
		}
	}
}

var (
	hiddenWord = text.Pattern(`\(hidden\)[^\s"]*`)
	urlUser    = text.Pattern(`://[^\s/?#]*@`)
	urlQuery   = text.Pattern(`(?i)\b(?:https?|davs?|ftps?|s3|gs|vos|x?roots?)://[^\s?]*\?[^\s"<>]+`)
)

// RedactURLs hides the passwords and the queries of the URLs in a text: the query of a presigned URL is a
// credential. That of an ivo:// identifier names a dataset, and stays.
func RedactURLs(said string) string {
	if !strings.Contains(said, "://") {
		return said
	}
	said = urlUser().ReplaceAllLiteralString(said, "://"+Hidden+"@")
	return urlQuery().ReplaceAllStringFunc(said, func(url string) string {
		plain, _, _ := strings.Cut(url, "?")
		return plain + "?" + Hidden
	})
}
