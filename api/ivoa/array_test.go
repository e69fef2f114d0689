package ivoa

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestIndicesAreReadAsBatchSystemsHaveThem(t *testing.T) {
	for text, want := range map[string]struct {
		atOnce  int
		indices []int
	}{
		"1-4":        {0, []int{1, 2, 3, 4}},
		"0-25:10":    {0, []int{0, 10, 20}},
		"1,5,9":      {0, []int{1, 5, 9}},
		"7":          {0, []int{7}},
		"3, 1-2%2":   {2, []int{3, 1, 2}},
		"5-5%100000": {100000, []int{5}},
	} {
		i, err := ParseIndices(text)
		require.NoError(t, err, text)
		var got []int
		for n := range i.Count {
			got = append(got, i.At(n))
		}
		assert.Equal(t, want.indices, got, text)
		assert.Equal(t, want.atOnce, i.AtOnce, text)
	}
	all, err := ParseIndices("0-999999")
	require.NoError(t, err)
	assert.Equal(t, MaxRuns, all.Count)
}

func TestIndicesThatAreNoneAreRefused(t *testing.T) {
	for text, why := range map[string]string{
		"": "want indices", "a": "want indices", "1-": "want indices", "-1": "want indices", "1-5:0": "want indices", "1%0": "want indices", "1%": "want indices",
		"+1": "want indices", "1:2": "want indices", "1,,2": "want indices", "1-3000000000": "want indices", "5-1": "ends before it begins",
		"1-3,2": "index 2 twice", "1-3,3": "index 3 twice", "0-1000000": "at most 1000000 runs", strings.Repeat("1,", 1000) + "1": "at most 1000 ranges", "0-2000000000,0-2000000000": "at most 1000000 runs",
	} {
		_, err := ParseIndices(text)
		assert.ErrorContains(t, err, why, text)
	}
}
