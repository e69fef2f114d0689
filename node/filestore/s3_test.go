package filestore

import (
	"encoding/pem"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"starling/federation/outbound"
	"starling/node/config"
	"starling/node/data/catalogue/s3/s3test"
)

// newBucket returns a store in a bucket of a new service, in a directory of it.
func newBucket(t *testing.T, edit ...func(*config.Store)) (*Bucket, *s3test.Service) {
	s := s3test.New(t)
	dir := t.TempDir()
	write := func(name string, text []byte) string {
		path := filepath.Join(dir, name)
		require.NoError(t, os.WriteFile(path, text, 0o600))
		return path
	}
	c := config.Store{Name: "data", S3: config.Bucket{
		Endpoint: s.URL, Bucket: s3test.Bucket, Prefix: "below", AccessKey: s3test.AccessKey, SecretFile: write("secret", []byte(s3test.SecretKey+"\n")),
		CA: write("ca.pem", pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: s.Certificate().Raw})),
	}}
	for _, e := range edit {
		e(&c)
	}
	place, err := storeOf(c, outbound.Proxy{})
	require.NoError(t, err)
	return place.(*Bucket), s
}

func TestLargeFilesReachAPublicBucketInOnePiece(t *testing.T) {
	s := s3test.New(t)
	s.Open = true
	b, err := OpenPublic(s.URL, s3test.Bucket, s.Client().Transport)
	require.NoError(t, err)
	cube := strings.Repeat("voxel", 4<<20)
	_, err = b.Write(t.Context(), "cube.fits", strings.NewReader(cube), int64(len(cube)))
	require.NoError(t, err)
	require.Equal(t, s3test.ETag(cube), s3test.ETag(s.Objects["cube.fits"]))

	_, err = b.Write(t.Context(), "short.fits", strings.NewReader(cube), int64(len(cube))+1)
	require.ErrorContains(t, err, "bytes were announced")
	_, err = b.Write(t.Context(), "huge.fits", strings.NewReader(cube), 6<<30)
	require.ErrorContains(t, err, "no file over 5 GiB")
	require.Equal(t, []string{"cube.fits"}, s.Keys())
}
