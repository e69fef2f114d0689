package consensustest

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestAllDirectoriesOfATestLastAsLongAsItsFirst(t *testing.T) {
	var first, later string
	t.Run("with a node that joins", func(t *testing.T) {
		first = Dir(t)
		t.Cleanup(func() { assert.DirExists(t, later, "while the nodes stop") })
		later = Dir(t)
	})
	assert.NotEqual(t, first, later)
	assert.NoDirExists(t, first)
	assert.NoDirExists(t, later)
}
