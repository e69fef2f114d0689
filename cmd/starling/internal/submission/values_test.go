package submission

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/ivoa"
)

func TestAListOfValuesHasTextsAndRanges(t *testing.T) {
	for list, want := range map[string][]string{
		"COSMOS":                    {"COSMOS"},
		"NGC 1275, M31 ,1-3":        {"NGC 1275", "M31", "1-3"},
		`"a,b","1..3","say ""hi"""`: {"a,b", "1..3", `say "hi"`},
		"1..3,7":                    {"1", "2", "3", "7"},
		"08..10":                    {"08", "09", "10"},
		"0..25..10":                 {"0", "10", "20"},
	} {
		got, err := readValues([]string{list}, "")
		require.NoError(t, err, list)
		assert.Equal(t, want, got, list)
	}
	for list, why := range map[string]string{"": "empty", "a,,b": "empty", "3..1": "1..20", "-5..5": "no range", "0.1..0.5": "no range", "1..3..0": "1..20", "1..999999999": "at most", "a\nb": "one line"} {
		_, err := readValues([]string{list}, "")
		assert.ErrorContains(t, err, why, list)
	}
}

func TestAFileOfValuesIsTakenAsPeopleSaveIt(t *testing.T) {
	for name, content := range map[string]string{
		"plain":       "COSMOS\nNGC 1275, core\n",
		"Windows":     "\ufeffCOSMOS\r\nNGC 1275, core",
		"UTF-16":      "\xff\xfe" + strings.Join(strings.Split("COSMOS\r\nNGC 1275, core\r\n", ""), "\x00") + "\x00",
		"spreadsheet": "COSMOS\n\"NGC 1275, core\"\n\n",
		"comments":    "# fields\n\n  COSMOS\t\nNGC 1275, core\n",
	} {
		file := filepath.Join(t.TempDir(), "fields.txt")
		require.NoError(t, os.WriteFile(file, []byte(content), 0o600))
		got, err := readValues([]string{"@" + file}, "")
		require.NoError(t, err, name)
		assert.Equal(t, []string{"COSMOS", "NGC 1275, core"}, got, name)
	}
}

// Any list is refused, or gives values that a node takes. Any such value can be written in quotes.
func FuzzSplitValues(f *testing.F) {
	f.Add(`a, "b,c",1..3`)
	f.Fuzz(func(t *testing.T, list string) {
		values, _ := splitValues(list)
		for _, value := range values[:min(len(values), 10)] {
			require.NoError(t, ivoa.CheckValue(value))
			again, err := splitValues(`"` + strings.ReplaceAll(value, `"`, `""`) + `"`)
			require.NoError(t, err)
			require.Equal(t, []string{value}, again)
		}
	})
}
