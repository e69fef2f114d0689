package policy

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/ivoa/imagename"
)

func TestImageFilesAreAdmittedByTheirDirectories(t *testing.T) {
	images := Images{Registries: []string{"ghcr.io", "file:///apps/images"}}
	require.NoError(t, images.check())
	for location, admitted := range map[string]bool{
		"file:///apps/images/a.sif": true, "file:///starling-image/a.sif": false, "file:///ghcr.io/a.sif": false, "oras://ghcr.io/a:1": false,
	} {
		name, err := imagename.Of(location)
		require.NoError(t, err)
		assert.Equal(t, admitted, images.judge(name) == nil, location)
	}
}
