package transfer

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

func TestAURLWhoseSignatureIsOverIsToBeSignedAgain(t *testing.T) {
	const signed = "https://s3.example.org/b/k?X-Amz-Date=20261221T120000Z&X-Amz-Expires=3600&X-Amz-Signature=00"
	noon := time.Date(2026, 12, 21, 12, 0, 0, 0, time.UTC)
	assert.False(t, signatureOver(signed, noon.Add(59*time.Minute)))
	assert.True(t, signatureOver(signed, noon.Add(time.Hour)))
	assert.False(t, signatureOver("https://s3.example.org/b/k", noon))
	assert.False(t, signatureOver("https://s3.example.org/b/k?X-Amz-Date=soon&X-Amz-Expires=1", noon))
}
