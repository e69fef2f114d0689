package transfer

import (
	"errors"
	"net/url"
	"path"
	"strings"
	"unicode"
)

// maxName is what file systems take, in bytes.
const maxName = 255

// NameOf is what a request's file is called: the very name that was asked for, or else one
// that is made of its URL.
func NameOf(r Request) (string, error) {
	if r.Name != "" {
		return r.Name, nil
	}
	u, err := url.Parse(r.URL)
	if err != nil {
		return "", errors.New("the location of the data is not a URL")
	}
	return Sanitise(path.Base(u.Path)), nil
}

// Sanitise makes a harmless file name of any text: one path element, not
// hidden, without control characters, no longer than file systems take.
func Sanitise(name string) string {
	name = strings.Map(func(r rune) rune {
		if r == '/' || r == '\\' || r == unicode.ReplacementChar || !unicode.IsPrint(r) {
			return '_'
		}
		return r
	}, strings.ToValidUTF8(name, "_"))
	for len(name) > maxName {
		name = strings.ToValidUTF8(name[:maxName], "")
	}
	name = strings.TrimSpace(name)
	if strings.HasPrefix(name, ".") {
		name = "_" + strings.TrimLeft(name, ".")
	}
	if name == "" || name == "_" {
		return "data"
	}
	return name
}
