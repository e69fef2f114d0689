package ivoa

import (
	"net/url"
	"strings"
)

// URL is a location in the parts of RFC 3986, to be edited. Unlike url.URL it keeps every byte that isn't edited:
// a signature covers the URL as it was written, and placeholders such as {index} must stay unescaped.
type URL struct {
	Base     string // scheme, host and path
	Query    string // with its ?; "": none
	Fragment string // with its #; "": none
}

// SplitURL takes a location apart.
func SplitURL(location string) URL {
	u := URL{Base: location}
	if at := strings.IndexByte(u.Base, '#'); at >= 0 {
		u.Base, u.Fragment = u.Base[:at], u.Base[at:]
	}
	if at := strings.IndexByte(u.Base, '?'); at >= 0 {
		u.Base, u.Query = u.Base[:at], u.Base[at:]
	}
	return u
}

// String joins the parts.
func (u URL) String() string { return u.Base + u.Query + u.Fragment }

// AsDirectory ends the path with a slash.
func (u URL) AsDirectory() URL {
	u.Base = strings.TrimSuffix(u.Base, "/") + "/"
	return u
}

// Below is the URL of a file in a directory. The file's path is not escaped yet; that of a directory ends with a slash.
func (u URL) Below(path string) URL {
	u.Base = strings.TrimRight(u.Base, "/") + "/" + EscapePath(path)
	return u
}

// With adds an option to the fragment, such as a name or a checksum: see ParseContent.
func (u URL) With(option, value string) URL {
	separator := "&"
	if u.Fragment == "" {
		separator = "#"
	}
	u.Fragment += separator + option + "=" + strings.ReplaceAll(url.PathEscape(value), "&", "%26")
	return u
}

// EscapePath writes a path as in a URL.
func EscapePath(path string) string {
	names := strings.Split(path, "/")
	for i, name := range names {
		names[i] = url.PathEscape(name)
	}
	return strings.Join(names, "/")
}
