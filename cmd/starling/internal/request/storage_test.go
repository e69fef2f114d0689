package request

import (
	"context"
	"fmt"
	"os"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/ivoa"
	"starling/cmd/starling/internal/upload"
)

// bookedStorage describes each storage of a wish's request: its size and its volumes, in order.
func bookedStorage(t *testing.T, w Wish) ([]string, error) {
	t.Helper()
	w.Send = pretendToSend
	built, err := w.Build(t.Context())
	if err != nil {
		return nil, err
	}
	var r ivoa.ExecutionRequest
	_, err = ivoa.Decode(built.Media, built.Body, ivoa.Limits{}, &r)
	require.NoError(t, err)
	var all []string
	for _, s := range r.Storage {
		text := "default"
		if size := s.(*ivoa.SimpleStorageResource).Size; size != nil {
			text = fmt.Sprint(*size.Min)
		}
		for _, v := range r.Compute.Mounted().Volumes {
			if v := v.(*ivoa.SimpleVolumeMount); v.Resource == s.Base().Name() {
				text += " " + v.Path
			}
		}
		all = append(all, text)
	}
	return all, nil
}

func TestStorageFlagSizesTheWorkingDirectory(t *testing.T) {
	t.Chdir(t.TempDir())
	require.NoError(t, os.WriteFile("image.sh", []byte("true\n"), 0o700))
	plain, script := []string{"true"}, []string{"sh", "image.sh"}
	for name, test := range map[string]struct {
		command, outputs, want []string
	}{
		"no volume":          {plain, nil, []string{"4"}},
		"an output":          {plain, []string{"/output"}, []string{"4 /output"}},
		"a script":           {script, nil, []string{"4 /work"}},
		"both":               {script, []string{"/output", "/more"}, []string{"5 /output /work", "default /more"}},
		"a relative output":  {script, []string{"results"}, []string{"5 /work/results /work"}},
		"an output with URL": {script, []string{"/output=https://example.org/run/"}, []string{"5 /output /work"}},
	} {
		t.Run(name, func(t *testing.T) {
			got, err := bookedStorage(t, Wish{Command: test.command, Outputs: test.outputs, Storage: "4"})
			require.NoError(t, err)
			assert.Equal(t, test.want, got)
		})
	}
}

func TestStorageFlagMustHoldTheUploadedFiles(t *testing.T) {
	t.Chdir(t.TempDir())
	require.NoError(t, os.WriteFile("cube", nil, 0o600))
	require.NoError(t, os.Truncate("cube", 3<<30))
	book := func(size string) ([]string, error) {
		return bookedStorage(t, Wish{Command: []string{"cat", "cube"}, Storage: size})
	}
	_, err := book("2")
	require.ErrorContains(t, err, "--storage: the files for the working directory alone need 3 GiB")
	for _, size := range []string{"3", "1:8"} {
		got, err := book(size)
		require.NoError(t, err)
		assert.Equal(t, []string{"3 /work"}, got)
	}
}

func pretendToSend(_ context.Context, parcels []upload.Parcel) ([]ivoa.Location, error) {
	return slices.Repeat([]ivoa.Location{ivoa.ParseLocation("https://example.org/sent")}, len(parcels)), nil
}
