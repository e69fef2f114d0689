package submission

import (
	"encoding/json/v2"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"

	"starling/api/ivoa"
	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/display"
	"starling/federation/text"
)

// Secrets are values that a crate hides, as the user has typed them.
type Secrets struct {
	Variables []string // NAME=VALUE
	URLs      []string // each fills the next hidden URL with its host and path
}

// filler puts secrets back into a request.
type filler struct {
	Secrets
	used    map[string]bool
	missing []string // the flags that the user has to add
}

// fill replaces what a request hides by the typed secrets, or else by the values of the original, which may be nil.
func (s Secrets) fill(request, original []byte) ([]byte, error) {
	var hidden, whole any
	if err := json.Unmarshal(request, &hidden); err != nil {
		return nil, err
	}
	_ = json.Unmarshal(original, &whole)
	f := &filler{Secrets: s, used: map[string]bool{}}
	hidden = f.value("", hidden, whole)
	for _, typed := range slices.Concat(s.Variables, s.URLs) {
		if !f.used[typed] {
			name, _, _ := strings.Cut(ivoa.SplitURL(typed).Redacted(), "=")
			return nil, cli.Usage("the crate has no hidden value for %s; use -e NAME=VALUE or --url URL only for hidden values", name)
		}
	}
	if len(f.missing) > 0 {
		return nil, fmt.Errorf("the crate hides values that may be secrets; add %s", display.Clean(display.Some(f.missing, 20)))
	}
	return json.Marshal(hidden, json.Deterministic(true))
}

func (f *filler) value(name string, v, original any) any {
	switch v := v.(type) {
	case map[string]any:
		members, _ := original.(map[string]any)
		for _, name := range slices.Sorted(maps.Keys(v)) {
			if name != "meta" && name != "pins" { // which have only names
				v[name] = f.value(name, v[name], members[name])
			}
		}
	case []any:
		elements, _ := original.([]any)
		byKey := map[any]any{}
		for i, e := range elements {
			byKey[keyOf(i, e)] = e
		}
		for i, e := range v {
			v[i] = f.value("", e, byKey[keyOf(i, e)])
		}
	case string:
		return f.text(name, v, original)
	}
	return v
}

// keyOf matches the elements of two lists: components by their names, since a crate leaves some out.
func keyOf(position int, element any) any {
	component, _ := element.(map[string]any)
	meta, _ := component["meta"].(map[string]any)
	if name, named := meta["name"].(string); named {
		return name
	}
	return position
}

func (f *filler) text(name, v string, original any) string {
	if !strings.Contains(v, ivoa.Hidden) {
		return v
	}
	if whole, known := original.(string); known && (name == "requirements" || name == "constraints") { // whose pins must stay
		v, original = withSecretsOf(whole, v), nil
	}
	var missing []string
	if v == ivoa.Hidden && name != "" {
		for _, typed := range f.Variables {
			if value, found := strings.CutPrefix(typed, name+"="); found {
				f.used[typed] = true
				return value
			}
		}
		missing = []string{"-e " + name + "=VALUE"}
	}
	v = text.ReplaceURLs(v, func(url string) string {
		if !strings.Contains(url, ivoa.Hidden) {
			return url
		}
		u := ivoa.SplitURL(url)
		hidden := u.Base + u.Query
		found := ""
		for _, typed := range f.URLs {
			if sameFile(ivoa.SplitURL(typed), u) && (found == "" || f.used[found]) {
				found = typed
			}
		}
		if f.used[found] = true; found == "" {
			missing = append(missing, "--url '"+hidden+"'")
		}
		return found + u.Fragment
	})
	if whole, known := original.(string); known && len(missing) > 0 {
		return whole
	}
	f.missing = append(f.missing, missing...)
	return v
}

var (
	anyURL  = text.Pattern(`://\S+`)
	urlUser = text.Pattern(`^://[^/?#]*@`)
)

// withSecretsOf gives the URLs of pinned requirements the logins and queries that those of the original have, one by one.
func withSecretsOf(original, pinned string) string {
	urls := anyURL().FindAllString(original, -1)
	if len(urls) != len(anyURL().FindAllString(pinned, -1)) {
		return pinned
	}
	return anyURL().ReplaceAllStringFunc(pinned, func(hidden string) string {
		whole := urls[0]
		urls = urls[1:]
		address, pin, hasQuery := strings.Cut(urlUser().ReplaceAllLiteralString(hidden, urlUser().FindString(whole)), "?"+ivoa.Hidden)
		_, query, _ := strings.Cut(whole, "?")
		switch {
		case !hasQuery:
			return address
		case pin == "" || strings.Contains(query, "sha256="):
			return address + "?" + query
		case strings.Contains(query, "#"):
			return address + "?" + query + "&" + pin[1:]
		}
		return address + "?" + query + pin
	})
}

// sameFile reports whether two URLs differ only in their secrets, and in what they escape.
func sameFile(a, b ivoa.URL) bool {
	one, err := url.Parse(a.Redacted())
	other, otherErr := url.Parse(b.Redacted())
	if err != nil || otherErr != nil {
		return a.Redacted() == b.Redacted()
	}
	return one.Scheme == other.Scheme && one.Host == other.Host && one.Path == other.Path
}
