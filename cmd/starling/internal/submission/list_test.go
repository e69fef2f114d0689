package submission

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// A name that exists survives a remark, any name survives quotes, and no entry is made up.
// The cases for both clients are in api/python/tests/test_lists.py.
func FuzzEntryOf(f *testing.F) {
	for _, seed := range []string{"a.ms", "field #2", `"a"`, "it's # so", "https://h.example/a#size=1 #b"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		name := "x" + text + "x"
		exists, nothing := func(entry string) bool { return entry == name }, func(string) bool { return false }
		require.Equal(t, name, entryOf(name, exists))
		require.Equal(t, name, entryOf(name+"\t#good # really", exists))
		if !strings.Contains(name, `"`) {
			require.Equal(t, name, entryOf(`"`+name+`", # good`, nothing))
		}
		require.Contains(t, text, entryOf(text, nothing))
	})
}
