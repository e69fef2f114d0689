package cli

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestAReleaseIsCalledByItsTagAndAllElseByTheNextAndItsCommit(t *testing.T) {
	const commit = "db887ac7fc68d0a1b2c3d4e5f60718293a4b5c6d"
	assert.Equal(t, "v0.2.0", versionOf("v0.2.0", commit, false))
	assert.Equal(t, nextRelease+"-dev+db887ac7fc68.changes", versionOf("v0.2.0+dirty", commit, true))
	assert.Equal(t, nextRelease+"-dev+db887ac7fc68", versionOf("v0.2.1-0.20261222030222-db887ac7fc68", commit, false))
	assert.Equal(t, nextRelease+"-dev+db887ac7fc68", versionOf("v0.2.1-0.20261222030222-db887ac7fc68", "", false), "go install")
	assert.Equal(t, nextRelease+"-dev", versionOf("(devel)", "", false))
}
