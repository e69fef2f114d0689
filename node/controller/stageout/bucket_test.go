package stageout

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"starling/api/ivoa"
)

func TestAnErrorAboutABucketHasNoSignature(t *testing.T) {
	err := new(sender).toBucket(t.Context(), ivoa.ParseLocation("s3://bucket/a?signature=SECRET"), source{})
	assert.ErrorContains(t, err, "s3://bucket/a: this site has no store")
}
