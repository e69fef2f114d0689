package docker

import (
	"archive/tar"
	"bytes"
	"encoding/json/jsontext"
	"io"
	"os"
	"testing"

	"github.com/moby/moby/client"
	"github.com/stretchr/testify/require"

	"starling/node/executor"
	"starling/node/executor/executortest"
)

// shellImage makes an image of Debian's busybox-static.
func shellImage(t *testing.T) string {
	l, name := engineOf(t), theImage()+"-"+short(t.Name())
	busybox, err := os.ReadFile("/bin/busybox")
	require.NoError(t, err)
	var layer bytes.Buffer
	w := tar.NewWriter(&layer)
	require.NoError(t, w.WriteHeader(&tar.Header{Name: "bin/busybox", Mode: 0o755, Size: int64(len(busybox))}))
	_, err = w.Write(busybox)
	require.NoError(t, err)
	for _, program := range []string{"sh", "sleep", "setsid"} {
		link := &tar.Header{Typeflag: tar.TypeSymlink, Name: "bin/" + program, Linkname: "busybox"}
		require.NoError(t, w.WriteHeader(link))
	}
	require.NoError(t, w.Close())
	source := client.ImageImportSource{Source: &layer, SourceName: "-"}
	answer, err := l.ImageImport(t.Context(), source, name, client.ImageImportOptions{})
	require.NoError(t, err)
	defer answer.Close()
	_, err = io.Copy(io.Discard, answer)
	require.NoError(t, err)
	t.Cleanup(func() { l.forget(t, name) })
	return name
}

func TestPromise24AStopIsAStop(t *testing.T) {
	t.Parallel()
	image := shellImage(t)
	executortest.Stops(t, executortest.OnBackend(
		func(t *testing.T) executor.Backend { return newBackend(t, t.TempDir()) },
		func(argv ...string) jsontext.Value { return executable(image, nil, argv...) },
	))
}
