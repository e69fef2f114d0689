package web

import (
	"encoding/json/v2"
	"testing"

	"github.com/stretchr/testify/assert"

	"starling/api/ivoa"
)

// shapeOf measures a decoded document.
func shapeOf(value any) (depth, width, values int) {
	var entries []any
	switch value := value.(type) {
	case []any:
		entries = value
	case map[string]any:
		for _, entry := range value {
			entries = append(entries, entry)
		}
	default:
		return 0, 0, 1
	}
	width = len(entries)
	for _, entry := range entries {
		d, w, v := shapeOf(entry)
		depth, width, values = max(depth, d), max(width, w), values+v
	}
	return depth + 1, width, values + 1
}

// A valid document is refused exactly if its decoded form is over a limit, and no input panics.
func FuzzCheckJSON(f *testing.F) {
	for _, seed := range []string{
		`[1,2,3]`, `[1,2,3,4]`, `{"a":",,,,[[[[","b\",,,":[ ]}`, `[[[[]]]]`, `[[[{}]]]`, `[[1,2,3],[1,2,3]]`, `[[1,2],[1,2,3]]`, `]],[`, `"\`,
	} {
		f.Add([]byte(seed))
	}
	limits := ivoa.Limits{Depth: 3, Entries: 3, Values: 8}
	f.Fuzz(func(t *testing.T, body []byte) {
		err := CheckJSON(body, limits)
		var value any
		if json.Unmarshal(body, &value) != nil {
			return
		}
		depth, width, values := shapeOf(value)
		assert.Equal(t, depth > limits.Depth || width > limits.Entries || values > limits.Values, err != nil, "%s: %v", body, err)
	})
}
