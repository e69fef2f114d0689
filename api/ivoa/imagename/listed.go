package imagename

import (
	"strings"

	"github.com/distribution/reference"
)

// Listed finds an image in a list of full names with their digests, "host/a/b:1@sha256:…", and
// returns its name there without the digest. A location that has a digest is found by that,
// under any tag of its repository.
func Listed(list []string, location string) (tagged string, found bool) {
	name, err := Parse(location)
	if err != nil {
		return "", false
	}
	full, repository, wanted := name.String(), name.Name()+":", ""
	if digested, is := name.(reference.Digested); is {
		wanted = digested.Digest().String()
	}
	for _, entry := range list {
		tagged, digest, _ := strings.Cut(entry, "@")
		if tagged == full || wanted != "" && digest == wanted && strings.HasPrefix(tagged, repository) {
			return tagged, true
		}
	}
	return "", false
}

// WithDigest is a location that names its digest, if there is one.
func WithDigest(location, digest string) string {
	if digest == "" || strings.Contains(location, "@") {
		return location
	}
	return location + "@" + digest
}
