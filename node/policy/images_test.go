package policy

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/ivoa/imagename"
)

func TestADeniedImageIsDeniedAtEveryHostOfDockerHub(t *testing.T) {
	images := Images{Deny: []string{"docker.io/evil", "docker.io/ubuntu", "registry-1.docker.io/bad"}}
	for location, denied := range map[string]bool{
		"registry-1.docker.io/evil/x":            true,
		"registry.hub.docker.com/library/ubuntu": true,
		"registry-1.docker.io/bad/x":             true,
		"registry-1.docker.io/good/x":            false,
		"ghcr.io/evil/x":                         false,
	} {
		name, err := imagename.Of(location)
		require.NoError(t, err)
		assert.Equal(t, denied, images.judge(name) != nil, location)
	}
}
