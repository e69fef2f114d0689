//go:build linux

package rootless

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"starling/api/ivoa/imagename"
)

// The site's policy has allowed the location's digest.
func TestTheDigestBesideALocationDoesNotReplaceItsOwn(t *testing.T) {
	_, err := nameOf("example.org/a@sha256:"+strings.Repeat("a", 64), "sha256:"+strings.Repeat("b", 64))
	assert.ErrorIs(t, err, imagename.ErrOtherDigest)
}
