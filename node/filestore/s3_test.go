package filestore

import (
	"encoding/pem"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"starling/federation/catalogue/s3/s3test"
	"starling/node/config"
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
	place, err := storeOf(c)
	require.NoError(t, err)
	return place.(*Bucket), s
}
