package documents

import (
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
	redactValue(reflect.ValueOf(view), "")
}

// redactValue redacts a value in place. Field is the name of the struct field that holds it.
func redactValue(v reflect.Value, field string) {
	switch {
	case v.Type() == reflect.TypeFor[ivoa.Time]():
	case v.Type() == reflect.TypeFor[ivoa.Raw](), field == "ParametersText": // free-form, so anything may be in it
		v.SetZero()
	case v.Kind() == reflect.String:
		v.SetString(RedactURLs(v.String()))
	case v.Kind() == reflect.Pointer || v.Kind() == reflect.Interface:
		if !v.IsNil() {
			redactValue(v.Elem(), field)
		}
	case v.Kind() == reflect.Slice:
		for i := range v.Len() {
			redactValue(v.Index(i), field)
		}
	case v.Kind() == reflect.Struct:
		for i := range v.NumField() {
			redactValue(v.Field(i), v.Type().Field(i).Name)
		}
	case v.Kind() == reflect.Map:
		values, _ := v.Interface().(map[string]string)
		for name, value := range values {
			if values[name] = RedactURLs(value); field == "Environment" || field == "EngineParameters" {
				values[name] = Hidden
			}
		}
	}
}

var (
	urlUser  = text.Pattern(`://[^\s/?#]*@`)
	urlQuery = text.Pattern(`(?i)\b(?:https?|davs?|ftps?|s3|gs|vos|x?roots?)://[^\s?]*\?[^\s"<>]+`)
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
