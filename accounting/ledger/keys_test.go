package ledger_test

import (
	"os"
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"
)

// The compiler doesn't notice two constants with one value.
func TestEachKindOfRowHasATagOfItsOwn(t *testing.T) {
	source, err := os.ReadFile("keys.go")
	require.NoError(t, err)
	names := map[string]string{}
	for _, tag := range regexp.MustCompile(`(tag\w+) += '(.+?)'`).FindAllStringSubmatch(string(source), -1) {
		require.Empty(t, names[tag[2]], "%s has the same tag", tag[1])
		names[tag[2]] = tag[1]
	}
	require.Contains(t, names, "h")
}
