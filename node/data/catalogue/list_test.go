package catalogue

import (
	"bytes"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"starling/api/ivoa"
)

// A list has every file once, can be read from each of its lines, and its groups add up to its files.
func TestAListAndItsGroupsDescribeTheSameFiles(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var files []ivoa.FoundFile
		for i := range rapid.IntRange(1, 150).Draw(t, "files") {
			f := ivoa.FoundFile{Name: fmt.Sprintf("d/%d", i), Size: rapid.Int64Range(1, 1e12).Draw(t, "size")}
			for _, e := range rapid.SliceOfNDistinct(rapid.SampledFrom([]string{"a", "b", "c"}), 1, 3, rapid.ID).Draw(t, "elements") {
				f.Copies = append(f.Copies, ivoa.FoundCopy{Element: e, Location: fmt.Sprintf("https://%s/ska/%x/%d", e, i%20, i)})
			}
			files = append(files, f)
		}
		list, groups, err := List(files)
		require.NoError(t, err)
		assert.Equal(t, (&ivoa.Found{Files: files}).Bytes(), (&ivoa.Found{List: ivoa.ParseLocation("l"), Groups: groups}).Bytes())
		counts, offset := make([]int, len(groups)), int64(0)
		for range files {
			lines, err := NewListReader(bytes.NewReader(list), offset)
			require.NoError(t, err)
			f, err := lines.Next()
			require.NoError(t, err)
			offset, counts[f.Group] = lines.Offset, counts[f.Group]+1
			assert.LessOrEqual(t, f.Size, groups[f.Group].Largest)
			for i, c := range groups[f.Group].Copies {
				assert.True(t, strings.HasPrefix(f.Copies[i].Location+"/", c.Location+"/") && strings.Contains(c.Location, "/ska"), "%v in %v", f, c)
			}
		}
		assert.EqualValues(t, len(list), offset)
		for i, g := range groups {
			assert.EqualValues(t, counts[i], g.Count)
		}
		slices.Reverse(files)
		again, _, _ := List(files)
		assert.Equal(t, list, again, "the runs of an array share one list")
	})
}

func TestFilesOfOneNameAreNotListed(t *testing.T) {
	_, _, err := List([]ivoa.FoundFile{{Name: "a"}, {Name: "a"}})
	assert.EqualError(t, err, `two of its files would both be called "a"`)
}

func FuzzListReader(f *testing.F) {
	f.Add([]byte(`{"name":"a","group":0}`+"\n"+`{"name":"b"`), int64(23))
	f.Fuzz(func(t *testing.T, list []byte, offset int64) {
		lines, err := NewListReader(bytes.NewReader(list), offset)
		for err == nil {
			before := lines.Offset
			if _, err = lines.Next(); err == nil {
				require.Greater(t, lines.Offset, before)
			}
		}
		if err == io.EOF {
			require.EqualValues(t, len(list), lines.Offset)
		}
	})
}
