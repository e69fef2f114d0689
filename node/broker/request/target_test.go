package request

import (
	"testing"

	"starling/api/ivoa"

	"github.com/stretchr/testify/assert"
)

func TestPromise11ResultsForAnImpossibleBucketAreRefused(t *testing.T) {
	assert.ErrorContains(t, CheckTargetURL(ivoa.ParseLocation("s3+https://s3.example.org/bk/"), true), `"bk" is no name of a bucket`)
	for _, bucket := range []string{"data", "ska:data", "night-{index}"} {
		assert.NoError(t, CheckTargetURL(ivoa.ParseLocation("s3+https://s3.example.org/"+bucket+"/out/"), true))
	}
}
