package executortest

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"encoding/json/v2"
	"net/http"
	"net/http/httptest"
	"os"
	"path"
	"runtime"
	"testing"

	"github.com/opencontainers/go-digest"
	"github.com/stretchr/testify/require"
)

// Images are the images that Containers runs, in a registry on loopback. All have the same files.
type Images struct {
	Repository string
	Layer      []byte            // a tar archive with Debian's busybox-static
	Configs    map[string]string // what each tag says of itself, in JSON
	Digests    map[string]string // by tag
}

// ServeImages starts the registry.
func ServeImages(t *testing.T) Images {
	const media = "application/vnd.docker."
	const manifestType = media + "distribution.manifest.v2+json"
	images := Images{Layer: shellLayer(t), Digests: map[string]string{}, Configs: map[string]string{
		"bare":  `{"Env": ["PATH=/bin"]}`,
		"odd":   `{"Env": ["PATH=/bin", "of.image=1", "my.option=1"]}`,
		"app":   `{"Env": ["PATH=/bin", "LANG=images", "OMP_NUM_THREADS=1"], "WorkingDir": "/app", "Cmd": ["./run.sh"]}`,
		"entry": `{"Env": ["PATH=/bin", "HOME=/app"], "WorkingDir": "/tmp/build", "Entrypoint": ["echo", "a $A"], "Cmd": ["b"]}`,
	}}
	blobs := map[string][]byte{}
	put := func(mediaType string, content []byte) map[string]any {
		sum := digest.FromBytes(content).String()
		blobs[sum] = content
		return map[string]any{"mediaType": mediaType, "size": len(content), "digest": sum}
	}
	registry := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		content, found := blobs[path.Base(r.URL.Path)]
		if !found && r.URL.Path != "/v2/" {
			http.NotFound(w, r)
			return
		}
		w.Header().Set("Content-Type", manifestType) // clients ignore the type of a blob
		w.Header().Set("Docker-Content-Digest", digest.FromBytes(content).String())
		_, _ = w.Write(content)
	}))
	images.Repository = registry.Listener.Addr().String() + "/tiny"
	layer := put(media+"image.rootfs.diff.tar.gzip", gzipped(t, images.Layer))
	for tag, config := range images.Configs {
		// The author makes it another image than that of a second test, which removes its own.
		described := `{"os": "linux", "architecture": "` + runtime.GOARCH + `", "author": "` + images.Repository + `",
			"config": ` + config + `, "history": [{}],
			"rootfs": {"type": "layers", "diff_ids": ["` + digest.FromBytes(images.Layer).String() + `"]}}`
		manifest, err := json.Marshal(map[string]any{
			"schemaVersion": 2, "mediaType": manifestType, "layers": []any{layer},
			"config": put(media+"container.image.v1+json", []byte(described)),
		})
		require.NoError(t, err)
		images.Digests[tag] = digest.FromBytes(manifest).String()
		blobs[tag], blobs[images.Digests[tag]] = manifest, manifest
	}
	registry.Start()
	t.Cleanup(registry.Close)
	return images
}

func gzipped(t *testing.T, content []byte) []byte {
	var packed bytes.Buffer
	w, err := gzip.NewWriterLevel(&packed, gzip.NoCompression) // compression takes long with the race detector
	require.NoError(t, err)
	_, err = w.Write(content)
	require.NoError(t, err)
	require.NoError(t, w.Close())
	return packed.Bytes()
}

func shellLayer(t *testing.T) []byte {
	busybox, err := os.ReadFile("/bin/busybox")
	require.NoError(t, err)
	var layer bytes.Buffer
	archive := tar.NewWriter(&layer)
	for _, dir := range []string{"app", "bin", "dev", "etc", "proc", "root", "sys", "tmp", "tmp/build", "var", "var/tmp"} {
		require.NoError(t, archive.WriteHeader(&tar.Header{Typeflag: tar.TypeDir, Name: dir, Mode: 0o755}))
	}
	for name, text := range map[string]string{
		"bin/busybox": string(busybox), "app/run.sh": "#!/bin/sh\necho by the image\n", "app/plain.sh": "echo plain\n",
		"etc/passwd": "root:x:0:0::/root:/bin/sh\n", "etc/group": "", // ch-run needs both
	} {
		require.NoError(t, archive.WriteHeader(&tar.Header{Name: name, Mode: 0o755, Size: int64(len(text))}))
		_, err = archive.Write([]byte(text))
		require.NoError(t, err)
	}
	for _, name := range []string{"cat", "dd", "echo", "env", "mkdir", "seq", "setsid", "sh", "sleep"} {
		require.NoError(t, archive.WriteHeader(&tar.Header{Typeflag: tar.TypeSymlink, Name: "bin/" + name, Linkname: "busybox"}))
	}
	require.NoError(t, archive.Close())
	return layer.Bytes()
}
