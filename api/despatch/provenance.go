package despatch

import (
	"errors"
	"fmt"
	"slices"
	"strings"
)

// Provenance is what only the executor knows about how results were made. The first three maps are by the id of an action.
type Provenance struct {
	// Inputs are the SHA-256 of what was fetched: a file, or the archive of a directory.
	Inputs map[string]string `json:"inputs,omitempty"`
	// Images are the digests of the images that ran: "sha256:" and 64 hexadecimal digits.
	Images map[string]string `json:"images,omitempty"`
	// RepoDigests are all digests by which registries know these images. An image for several architectures has that
	// of its index and that of its manifest, and engines differ in which they put first.
	RepoDigests map[string][]string `json:"repoDigests,omitempty"`
	// Packages are what was installed for the requirements of a process, each as NAME==VERSION.
	Packages []string `json:"packages,omitempty"`
	// Origins say more of some of the Packages, by these texts.
	Origins map[string]Origin `json:"origins,omitempty"`
}

// maxActionID is in bytes.
const maxActionID = 100

// MaxRepoDigests bounds those of one image, which has one or two for each index that lists it.
const MaxRepoDigests = 16

// Check says why a node would refuse it.
func (p Provenance) Check() error {
	for action, sum := range p.Inputs {
		if len(action) > maxActionID || !IsDigest("sha256:"+sum) {
			return errors.New("inputs must map the ids of actions to 64 hexadecimal digits")
		}
	}
	for action, digest := range p.Images {
		if len(action) > maxActionID || !IsDigest(digest) {
			return errors.New(`images must map the ids of actions to "sha256:" and 64 hexadecimal digits`)
		}
	}
	for action, digests := range p.RepoDigests {
		if len(action) > maxActionID || len(digests) > MaxRepoDigests || slices.ContainsFunc(digests, func(d string) bool { return !IsDigest(d) }) {
			return fmt.Errorf(`repoDigests must map the ids of actions to at most %d digests: "sha256:" and 64 hexadecimal digits`, MaxRepoDigests)
		}
	}
	return checkPackages(p.Packages, p.Origins)
}

// IsDigest reports whether a text is the digest of an image.
func IsDigest(text string) bool {
	digits, found := strings.CutPrefix(text, "sha256:")
	return found && len(digits) == 64 && strings.Trim(digits, "0123456789abcdef") == ""
}
