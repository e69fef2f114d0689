package daemon

import (
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"

	"starling/node/config"
)

func TestTheCheckReadsTheFilesOfBuckets(t *testing.T) {
	dir := t.TempDir()
	missing := filepath.Join(dir, "missing")
	check := func(b config.Bucket) error {
		return Check(Options{Config: config.Config{Data: dir, Stores: []config.Store{{Name: "survey", S3: b}}}})
	}
	assert.NoError(t, check(config.Bucket{Bucket: "survey"}))
	assert.ErrorContains(t, check(config.Bucket{Bucket: "survey", SecretFile: missing}), "stores[0].s3.secretFile")
	assert.ErrorContains(t, check(config.Bucket{Bucket: "survey", CA: missing}), "stores[0].s3.ca")
}

func TestAStoreThatContainsTheDataDirectoryIsNotReadInPlace(t *testing.T) {
	data := t.TempDir()
	stores := guardInPlace([]config.Store{{Directory: data, InPlace: true}, {Directory: t.TempDir(), InPlace: true}}, data)
	assert.False(t, stores[0].InPlace)
	assert.True(t, stores[1].InPlace)
}
