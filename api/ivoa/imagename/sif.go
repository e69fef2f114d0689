package imagename

import (
	"fmt"
	"net/url"
	"path"
	"slices"
	"strings"
	"unicode"
)

// IsSIF reports whether a location is the URL of an image for Apptainer, and no name that a
// registry of Docker's knows. Of checks the rest of it.
func IsSIF(location string) bool {
	scheme, _, is := strings.Cut(location, "://")
	return is && slices.Contains([]string{"oras", "library", "https", "file"}, scheme)
}

// Check says, for users, why a location is neither the name of an image nor such a URL.
func Check(location string) (err error) {
	if IsSIF(location) {
		_, err = ofURL(location)
	} else {
		_, err = Parse(location)
	}
	return err
}

// File is the path that a file URL names. It is absolute, and doesn't lead upwards.
func File(location string) (file string, is bool) {
	u, err := url.Parse(location)
	if err != nil || !strings.HasPrefix(location, "file:///") || strings.ContainsFunc(location, unicode.IsSpace) || strings.ContainsAny(location, "?#") {
		return "", false
	}
	return u.Path, u.Path == path.Clean(u.Path) && !strings.ContainsFunc(u.Path, unicode.IsControl)
}

// Within reports whether a clean path lies below one of some directories.
func Within(file string, directories ...string) bool {
	return slices.ContainsFunc(directories, func(dir string) bool { return strings.HasPrefix(file, strings.TrimSuffix(dir, "/")+"/") })
}

func ofFile(location string) (Name, error) {
	file, is := File(location)
	if !is || len(location) > MaxLocation {
		return Name{}, fmt.Errorf("the image's location %.100q is not file:// and an absolute path without . or .. in it", location)
	}
	return Name{Location: location, Registry: "file://", Repository: strings.TrimPrefix(file, "/")}, nil
}
