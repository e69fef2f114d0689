package xrootd

import (
	"crypto/md5"
	"crypto/sha256"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/node/data/catalogue/ruciotest"
)

func TestWithARealXRootD(t *testing.T) {
	s := start(t)
	t.Run("a sparse file of 10 TB is read in place", s.readInPlace)
	t.Run("promise 8: a file that the server refuses is not mounted", s.refuse)
	t.Run("a download resumes behind a redirector", s.resume)
	t.Run("a result of 30 MB passes a redirector", s.upload)
	t.Run("each run reads and writes its own files", s.each)
}

func (s *site) readInPlace(t *testing.T) {
	const size = 10_000_000_000_000
	file, err := os.OpenFile(s.put("ada/cube.fits", nil), os.O_WRONLY, 0)
	require.NoError(t, err)
	_, err = file.WriteAt([]byte("the end\n"), size-8)
	require.NoError(t, err)
	require.NoError(t, file.Close())
	s.put("ada/empty", nil)
	s.put("ada/other.fits", []byte("not asked for"))

	out, said, err := s.starling(t, "ada", "run", "--verbose", "--data", server+"/ska/ada/cube.fits", "--data", server+"/ska/ada/empty", "--",
		"sh", "-c", "ls /input; stat -c %s /input/cube.fits; tail -c 8 /input/cube.fits; echo x 2>/dev/null >>/input/empty || echo read-only")
	require.NoError(t, err, said)
	assert.Equal(t, fmt.Sprintf("cube.fits\nempty\n%d\nthe end\nread-only\n", size), out)
	assert.Contains(t, strings.Join(strings.Fields(said), " "), "9.1 TiB are read in place from HERE")
}

// The issuer gives a token for a path of ada's, and the server alone knows that this is closed.
func (s *site) refuse(t *testing.T) {
	require.NoError(t, os.Chmod(s.put("ada/withdrawn.fits", []byte("secret")), 0))
	s.put("bob/private.fits", []byte("secret"))
	for _, name := range []string{"ada/withdrawn.fits", "bob/private.fits"} {
		out, said, err := s.starling(t, "ada", "run", "--data", server+"/ska/"+name, "--", "sh", "-c", "cat /input/*")
		assert.Error(t, err, said)
		assert.Empty(t, out)
		assert.Regexp(t, "403 Forbidden|may not have the scope|may not be read", strings.Join(strings.Fields(said), " "))
	}
}

func noise(bytes int) []byte {
	content := make([]byte, bytes)
	_, _ = rand.NewChaCha8([32]byte{}).Read(content)
	return content
}

// XRootD names no version of a file, so that only its checksum makes it safe to go on.
func (s *site) resume(t *testing.T) {
	content := noise(30 << 20)
	s.put("ada/map.fits", content)
	before := s.link.carried.Load()
	s.link.breakAfter.Store(12 << 20)
	defer s.link.breakAfter.Store(0)

	out, said, err := s.starling(t, "ada", "run", "--data", redirector+"/ska/ada/map.fits", "--", "sh", "-c", "sha256sum </input/map.fits")
	require.NoError(t, err, said)
	assert.Equal(t, fmt.Sprintf("%x  -\n", sha256.Sum256(content)), out)
	assert.GreaterOrEqual(t, s.link.broken.Load(), int64(2))
	assert.Less(t, s.link.carried.Load()-before, int64(40<<20), "no part is fetched twice")
}

func (s *site) upload(t *testing.T) {
	out, said, err := s.starling(t, "ada", "run", "--output", "/output="+redirector+"/ska/ada/results/", "--",
		"sh", "-c", "mkdir /output/deep; head -c 30000000 /dev/urandom | tee /output/deep/fit.dat | sha256sum")
	require.NoError(t, err, said)
	content, err := os.ReadFile(filepath.Join(s.storage, "ada/results/deep/fit.dat"))
	require.NoError(t, err)
	assert.Equal(t, fmt.Sprintf("%x  -\n", sha256.Sum256(content)), out)
}

func (s *site) each(t *testing.T) {
	stems := []string{"m31", "m33"}
	for _, stem := range stems {
		id := ruciotest.ID{Scope: "ada", Name: stem + ".fits"}
		hash := md5.Sum([]byte("ada:" + id.Name))
		s.put(fmt.Sprintf("ada/%02x/%02x/%s", hash[0], hash[1], id.Name), []byte(stem))
		s.put("ada/weights/"+stem+".w", []byte(" weight of "+stem))
		s.rucio.Put(ruciotest.File{ID: id, Bytes: int64(len(stem)), Copies: map[string]string{"HERE": ""}})
		s.rucio.Collect(ruciotest.ID{Scope: "ada", Name: "obs"}, id)
	}
	_, said, err := s.starling(t, "ada", "run", "--each", "ada:obs/*.fits", "--data", redirector+"/ska/ada/weights/{stem}.w",
		"--output", "/output="+redirector+"/ska/ada/fits/{stem}/", "--", "sh", "-c", "cat /input/* > /output/both")
	require.NoError(t, err, said)
	for _, stem := range stems {
		content, err := os.ReadFile(filepath.Join(s.storage, "ada/fits", stem, "both"))
		require.NoError(t, err)
		assert.Equal(t, stem+" weight of "+stem, string(content))
	}
}
