package provenance

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/node/broker/request"
	"starling/node/store"
)

func TestAProgramHasAllDigestsOfItsImageUnlessItsRequestNamesOne(t *testing.T) {
	reported := []string{"sha256:11", "sha256:22"}
	for named, want := range map[string][]string{"": reported, "sha256:22": nil} {
		e := &ivoa.DockerContainer{Image: &ivoa.DockerImage{Locations: []string{"debian"}, Digest: named}}
		action := request.RunAction(e, 0)
		measured := despatch.Provenance{Images: map[string]string{action: reported[0]}, RepoDigests: map[string][]string{action: reported}}
		assert.Equal(t, want, programsOf(&store.Session{}, e, measured)[0].RepoDigests)
	}
}
