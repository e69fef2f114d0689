package request

import (
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/ivoa"
)

func TestOutputsAreSentToURLs(t *testing.T) {
	for typed, want := range map[string][2]string{ // where the data are, and where they are mounted
		"/output=https://x/d/":                         {"https://x/d/", "/output"},
		"/output=https://x/d?sig=a=b":                  {"https://x/d/?sig=a=b", "/output"},
		"/output/fit.csv=https://x/fit.csv?sig=1":      {"https://x/fit.csv?sig=1", "/output"},
		"/output/my fit.csv=starling://a/home/b.csv":   {"starling://a/home/b.csv#name=my%20fit.csv", "/output"},
		"/output/R&D.txt=https://x/b.txt":              {"https://x/b.txt#name=R%26D.txt", "/output"},
		"fit.csv=https://x/fit.csv":                    {"https://x/fit.csv", "/work"},
		"results/=vos://example.org~vospace/home/ada/": {"vos://example.org~vospace/home/ada/", "/work/results"},
	} {
		built, err := Wish{Command: []string{"true"}, Outputs: []string{typed}, Storage: "2"}.Build(t.Context())
		require.NoError(t, err, typed)
		var r ivoa.ExecutionRequest
		_, err = ivoa.Decode(ivoa.YAML, built.Body, ivoa.Limits{}, &r)
		require.NoError(t, err)
		require.Len(t, r.Data, 1, typed)
		volumes := r.Compute.Mounted().Volumes
		last := volumes[len(volumes)-1].(*ivoa.SimpleVolumeMount)
		assert.Equal(t, want, [2]string{r.Data[0].(*ivoa.SimpleDataResource).Location.Unredacted(), last.Path}, typed)
		assert.Equal(t, ivoa.WriteOnly, last.Mode)
		assert.Equal(t, r.Data[0].Base().Name(), last.Resource)
		at := slices.IndexFunc(volumes, func(v ivoa.VolumeMount) bool { return v.(*ivoa.SimpleVolumeMount).Path == last.Path })
		kept := volumes[at].(*ivoa.SimpleVolumeMount)
		assert.Equal(t, []any{last.Path, ivoa.ReadWrite, r.Data[0].Place().Storage}, []any{kept.Path, kept.Mode, kept.Resource}, "it is kept, too")
	}
}

func TestSeveralOutputsShareADirectory(t *testing.T) {
	built, err := Wish{Command: []string{"true"}, Outputs: []string{"/output", "/output/a=https://x/a", "/output/b=https://x/b"}}.Build(t.Context())
	require.NoError(t, err)
	var r ivoa.ExecutionRequest
	_, err = ivoa.Decode(ivoa.YAML, built.Body, ivoa.Limits{}, &r)
	require.NoError(t, err)
	assert.Len(t, r.Storage, 1)
	assert.Len(t, r.Data, 2)
	assert.Len(t, r.Compute.Mounted().Volumes, 3)
}
