package documents

import (
	"path"
	"reflect"
	"slices"
	"strings"

	"starling/api/ivoa"
	"starling/federation/text"
)

// redact removes from a view what the members of a proposal must not learn or use: credentials, and the
// means to change the session or to connect to it. It looks at every field, so that one which is added
// later is covered too.
func redact(view *ivoa.Session) {
	*view = *ivoa.Clone(view) // its messages are the stored session's
	view.Meta.Options = nil
	view.Connectors = slices.DeleteFunc(view.Connectors, func(c ivoa.Connector) bool {
		return c.Kind != ivoa.KindDockerStdout && c.Kind != ivoa.KindDockerStderr
	})
	NewRedactor(&view.Components).value(reflect.ValueOf(view), "")
}

// RedactRequest hides the same in a request, for a crate. The names of files and the variables that Starling
// sets stay, since a rerun needs them.
func RedactRequest(req *ivoa.ExecutionRequest) Redactor {
	names := map[*ivoa.SimpleDataResource]string{}
	for _, d := range req.Data {
		if simple, is := d.(*ivoa.SimpleDataResource); is {
			names[simple] = simple.Location.Name()
		}
	}
	r := NewRedactor(&req.Components)
	r.showsOwnVariables, req.Notify = true, nil
	r.value(reflect.ValueOf(req), "")
	for d, name := range names {
		if name != "" && !d.Location.HasOptions() {
			d.Location = d.Location.WithName(r.Text(name))
		}
	}
	return r
}

func isOwnVariable(name string) bool {
	return name == "STARLING_ARRAY_INDEX" || name == "STARLING_FILE" || name == ivoa.FilesVariable || strings.HasPrefix(name, "SLURM_") && name != "SLURM_JWT"
}

// A Redactor hides credentials in the texts about one session.
type Redactor struct {
	names             *strings.Replacer
	showsOwnVariables bool
}

// secretPrefix is by how many bytes a piece of a credential is recognised: messages cut long names.
const secretPrefix = 8

// NewRedactor takes the session's files, whose queries messages may repeat. Earlier clients also name data after the
// end of their URL, query and all.
func NewRedactor(job *ivoa.Components) Redactor {
	var pairs []string
	for _, f := range job.Files() {
		location := ivoa.LocationOf(f.Data)
		if location.IsZero() {
			continue
		}
		u := ivoa.SplitURL(location.Unredacted())
		url := u.Base + u.Query
		if hasSecretQuery(u) {
			pairs = append(pairs, url, u.Base+"?"+ivoa.Hidden)
		}
		end := path.Base(url)
		if strings.HasSuffix(strings.TrimRight(redactLocation(url), "/"), end) || !strings.Contains(f.Data.Base().Name(), end) {
			continue
		}
		if at := strings.Index(end, "?"); at >= 0 && !strings.Contains(end[:at], "@") {
			pairs = append(pairs, end[at:min(len(end), at+secretPrefix)], "?"+ivoa.Hidden)
		} else if len(end) >= secretPrefix {
			pairs = append(pairs, end[:secretPrefix], ivoa.Hidden)
		}
	}
	if pairs == nil {
		return Redactor{}
	}
	return Redactor{names: strings.NewReplacer(pairs...)}
}

// Text redacts a name or a message.
func (r Redactor) Text(said string) string {
	if r.names != nil {
		said = hiddenWord().ReplaceAllLiteralString(r.names.Replace(said), ivoa.Hidden)
	}
	return RedactURLs(said)
}

// field redacts the text of a struct field.
func (r Redactor) field(name, value string) string {
	switch name {
	case "Environment", "EngineParameters":
		return ivoa.Hidden
	case "Name", "Text", "Template", "Values":
		return r.Text(value)
	case "Requirements", "Constraints": // their first line may be a URL
		return RedactURLs(value)
	}
	return redactLocation(value)
}

// value redacts a value in place. Field is the name of the struct field that holds it.
func (r Redactor) value(v reflect.Value, field string) {
	switch {
	case v.Type() == reflect.TypeFor[ivoa.Time]():
	case v.Type() == reflect.TypeFor[ivoa.Raw](), field == "ParametersText": // free-form, so anything may be in it
		v.SetZero()
	case v.Type() == reflect.TypeFor[ivoa.Location]():
		location, _ := reflect.TypeAssert[ivoa.Location](v)
		v.Set(reflect.ValueOf(location.Rewrite(redactLocation)))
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
			if values[name] = r.field(field, value); r.showsOwnVariables && isOwnVariable(name) {
				values[name] = r.Text(value)
			}
		}
	}
}

var (
	hiddenWord = text.Pattern(`\(hidden\)[^\s"]*`)
	urlUser    = text.Pattern(`://[^\s/?#]*@`)
	// signable finds the URLs whose query may be a credential. That of an ivo:// identifier names a dataset.
	signable = text.Pattern(`(?i)\b(?:https?|davs?|ftps?|s3|gs|vos|x?roots?)://`)
)

// hasSecretQuery reports whether a text is such a URL with a query, and doesn't only mention one.
func hasSecretQuery(u ivoa.URL) bool {
	scheme, _, _ := strings.Cut(u.Base, "://")
	isWord := !strings.ContainsAny(scheme, " \t\n'\"")
	return len(u.Query) > 1 && isWord && signable().MatchString(scheme+"://")
}

// redactLocation redacts a value that may be one URL, in which any character can occur.
func redactLocation(value string) string {
	if u := ivoa.SplitURL(value); hasSecretQuery(u) {
		value = u.Base + "?" + ivoa.Hidden
	}
	return RedactURLs(value)
}

// RedactURLs hides the passwords and the queries of the URLs in a text: the query of a presigned URL is a credential.
func RedactURLs(said string) string {
	if !strings.Contains(said, "://") {
		return said
	}
	return text.ReplaceURLs(urlUser().ReplaceAllLiteralString(said, "://"+ivoa.Hidden+"@"), hideQuery)
}

// hideQuery also hides a query behind a #, where some services put their tokens, and that of a URL within a query.
func hideQuery(url string) string {
	scheme := signable().FindStringIndex(url)
	if scheme == nil {
		return url
	}
	plain, query, _ := strings.Cut(url[scheme[1]:], "?")
	if query == "" {
		return url
	}
	return url[:scheme[1]] + plain + "?" + ivoa.Hidden
}
