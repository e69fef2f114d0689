package request

import (
	"errors"
	"net/url"
	"strconv"
	"strings"

	"starling/api/ivoa"
)

var (
	errNoURL    = errors.New("it is not a URL such as https://example.org/table.fits")
	errPort     = errors.New("the port of a URL must be a number from 1 to 65535")
	ErrPassword = errors.New("a URL must not contain a user name or password, which would be stored with the job: leave them out")
)

// CheckURL reads a URL from which data are fetched. Its errors repeat nothing of it, which
// may be secret.
func CheckURL(location string) (*url.URL, error) {
	u, err := url.Parse(location)
	switch {
	case err != nil && strings.Contains(err.Error(), "invalid port"):
		return nil, errPort
	case err != nil || u.Scheme == "" || u.Host == "" && u.Opaque == "" && u.Path == "":
		return nil, errNoURL
	case u.User != nil:
		return nil, ErrPassword
	}
	if scheme := strings.ToLower(u.Scheme); (scheme == "http" || scheme == "https") && u.Hostname() == "" {
		return nil, errors.New("the URL names no host")
	}
	if port, err := strconv.ParseInt(u.Port(), 10, 64); u.Port() != "" && (err != nil || port < 1 || port > 65535) {
		return nil, errPort
	}
	return u, nil
}

// URLHost is the host of a URL, or a bare host.
func URLHost(at string) string {
	if !strings.Contains(at, "://") {
		at = "//" + at
	}
	u, err := url.Parse(at)
	if err != nil {
		return ""
	}
	return strings.ToLower(u.Hostname())
}

// AccessURL is where the IVOA's metadata say that data are; "": nowhere.
func AccessURL(i *ivoa.Ivoa) string {
	switch {
	case i == nil:
		return ""
	case i.DataLink != nil && i.DataLink.AccessURL != "":
		return i.DataLink.AccessURL
	case i.ObsCore != nil:
		return i.ObsCore.AccessURL
	}
	return ""
}

// URLBelow is the URL of an object below a base. A name that would lead elsewhere has
// none.
func URLBelow(base string, names ...string) string {
	at := strings.TrimRight(base, "/")
	for name := range strings.SplitSeq(strings.Trim(strings.Join(names, "/"), "/"), "/") {
		if name == "" || name == "." || name == ".." {
			return ""
		}
		at += "/" + url.PathEscape(name)
	}
	return at
}
