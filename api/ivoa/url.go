package ivoa

import (
	"net/url"
	"strings"
)

// URL is a URL in the parts of RFC 3986, to be edited. Unlike url.URL it keeps every byte that isn't edited:
// a signature covers the URL as it was written, and placeholders such as {index} must stay unescaped.
type URL struct {
	Base     string // scheme, host and path
	Query    string // with its ?; "": none
	Fragment string // with its #; "": none
}

// SplitURL takes a URL apart.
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

// Redacted returns the scheme, the host and the path. A user, a password, a query or a fragment may be a credential.
func (u URL) Redacted() string {
	scheme, rest, hasHost := strings.Cut(u.Base, "://")
	if !hasHost {
		return u.Base
	}
	if u.mayHaveUnescapedPassword() {
		return scheme + "://" + Hidden
	}
	authority, _, _ := strings.Cut(rest, "/")
	return scheme + "://" + rest[strings.LastIndexByte(authority, '@')+1:]
}

// mayHaveUnescapedPassword reports whether the "port" is no number and an @ follows, as when a password has a /, ? or #.
func (u URL) mayHaveUnescapedPassword() bool {
	scheme, rest, hasHost := strings.Cut(u.Base, "://")
	authority, _, _ := strings.Cut(rest, "/")
	host := authority[strings.LastIndexByte(authority, '@')+1:]
	if strings.HasPrefix(host, "[") { // IPv6
		_, host, _ = strings.Cut(host, "]")
	}
	_, port, _ := strings.Cut(host, ":")
	return hasHost && digits(port) != len(port) && strings.Contains(u.String()[len(scheme+"://"+authority):], "@")
}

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

// EscapePath writes a path as in a URL.
func EscapePath(path string) string {
	names := strings.Split(path, "/")
	for i, name := range names {
		names[i] = url.PathEscape(name)
	}
	return strings.Join(names, "/")
}
