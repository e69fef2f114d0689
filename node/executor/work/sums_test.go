package work

import (
	"archive/tar"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"

	"starling/api/despatch"
	"starling/node/data/transfer"
)

func TestPromise14AChangeThroughAMemoryMapIsAResultOnATmpfs(t *testing.T) {
	t.Setenv("TMPDIR", "/dev/shm")
	t.Setenv("GOTMPDIR", "/dev/shm")
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		archive := tar.NewWriter(w)
		defer archive.Close()
		for _, name := range []string{"mapped", "untouched"} {
			assert.NoError(t, archive.WriteHeader(&tar.Header{Name: name, Mode: 0o644, Size: 1}))
			_, _ = archive.Write([]byte("1"))
		}
	}))
	defer server.Close()
	stager := transfer.New(transfer.Options{AllowPrivate: true})
	defer stager.Close()
	for _, isCopy := range []bool{false, true} {
		d := staging(server.URL+"/archive.tar", nil)
		d.Sequence[0].Stage.Unpack, d.Sequence[1].Run.Volumes = true, []despatch.Volume{{Path: "/in", Mode: despatch.ReadWrite, Copy: isCopy}}
		done := perform(t, newArea(t, func(o *Options) { o.Stager = stager }), d, func(a *Attempt) {
			file, err := os.OpenFile(filepath.Join(a.Dir.Work(), "in/mapped"), os.O_RDWR, 0)
			require.NoError(t, err)
			defer file.Close()
			content, err := unix.Mmap(int(file.Fd()), 0, 1, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_SHARED)
			require.NoError(t, err)
			require.Equal(t, "1", string(content))
			content[0] = '2'
			require.NoError(t, unix.Munmap(content))
		})
		assert.Contains(t, names(done), "in/mapped")
		assert.NotContains(t, names(done), "in/untouched")
	}
}
