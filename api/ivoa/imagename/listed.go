package imagename

import (
	"errors"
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

// ErrOtherDigest refuses a location that Contradicts. A site's rules have judged one digest, and the user expects the other.
var ErrOtherDigest = errors.New("the image's location names another digest than image.digest; remove one of the two")

// Contradicts reports whether a location names another digest than the one beside it.
func Contradicts(location, digest string) bool {
	_, own, found := strings.Cut(location, "@")
	return found && digest != "" && own != digest
}

// WithDigest is a location that names its digest, if there is one.
func WithDigest(location, digest string) string {
	if digest == "" || strings.Contains(location, "@") {
		return location
	}
	return location + "@" + digest
}
