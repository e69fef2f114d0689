//go:build linux

package rootless

import (
	"errors"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"
)

// age makes all that is in a store older.
func age(t *testing.T, s store, by time.Duration) {
	files, err := filepath.Glob(string(s) + "/*")
	require.NoError(t, err)
	then := unix.NsecToTimeval(time.Now().Add(-by).UnixNano())
	for _, file := range files {
		require.NoError(t, unix.Lutimes(file, []unix.Timeval{then, then}))
	}
}

func TestAnImageIsPulledOnceAndATagAgainLater(t *testing.T) {
	s := store(t.TempDir())
	var pulls atomic.Int64
	obtain := func(location, content string) string {
		image, err := s.obtain(location, func(file string) error {
			if pulls.Add(1); content == "" {
				return errors.New("the registry is down")
			}
			return os.WriteFile(file, []byte(content), 0o600)
		})
		assert.NoError(t, err)
		return image
	}
	var jobs sync.WaitGroup
	for range 10 {
		jobs.Go(func() { obtain("docker://a:1", "old") })
	}
	jobs.Wait()
	old, pinned := obtain("docker://a:1", "new"), obtain("docker://b@sha256:1", "b")
	assert.EqualValues(t, 2, pulls.Load())

	age(t, s, 2*tagTTL)
	assert.Equal(t, pinned, obtain("docker://b@sha256:1", "other"))
	assert.Equal(t, old, obtain("docker://a:1", ""), "an old image is better than none")
	assert.NotEqual(t, old, obtain("docker://a:1", "new"))
	assert.FileExists(t, old, "jobs may be running it")

	age(t, s, 2*keptFor)
	obtain("docker://c:1", "c")
	assert.NoFileExists(t, old)
	assert.FileExists(t, obtain("docker://b@sha256:1", "b"), "it is pulled again")
}

func TestImageFilesLieWhereTheSiteAllowsThem(t *testing.T) {
	site, sent, other := t.TempDir(), t.TempDir(), t.TempDir()
	for _, dir := range []string{site, sent, other} {
		require.NoError(t, os.WriteFile(dir+"/a.sif", nil, 0o600))
		require.NoError(t, os.Symlink(other, dir+"/out"))
		require.NoError(t, os.Mkdir(dir+"/unpacked", 0o700))
	}
	c := &Container{Directories: []string{site}, Binds: []Bind{{From: sent, To: "/starling-image"}}}
	for file, want := range map[string]string{
		site + "/a.sif": site + "/a.sif", site + "/unpacked": site + "/unpacked", "/starling-image/a.sif": sent + "/a.sif",
		other + "/a.sif": "", site + "/out/a.sif": "", site + "/out": "", site + "/unpacked/../a.sif": "", site + "/none.sif": "",
		"/starling-image/out/a.sif": "", "/starling-image/unpacked": "",
	} {
		image, err := apptainer("apptainer").obtain(c, "file://"+file)
		assert.Equal(t, want, image, file)
		assert.Equal(t, want == "", err != nil, file)
	}
}
