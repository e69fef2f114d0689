package node

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"starling/api/despatch"
	"starling/api/ivoa"
)

// refusalOf is why a container gets no offer; "" if it gets one.
func (w *world) refusalOf(t *testing.T, image string) string {
	r, _ := written(t, "executable: {kind: docker-container, command: [a], image: {"+image+"}}")
	if set := w.ask(alice, r); set.Result == ivoa.No {
		return set.Meta.Messages[0].Text
	}
	return ""
}

func TestAPlatformRunsOnlyTheImagesThatItLists(t *testing.T) {
	w := onlyLentNow(t)
	listed, other := "sha256:"+strings.Repeat("1", 64), "sha256:"+strings.Repeat("2", 64)
	w.lend(func(r *despatch.Registration) {
		r.Kinds, r.Images, r.ListedImages = []string{ivoa.KindTask}, []string{"example.org/*"}, []string{"example.org/a/b:1@" + listed, "example.org/c/d:1@" + other}
	})
	assert.Empty(t, w.refusalOf(t, "locations: ['example.org/a/b:1']"))
	assert.Empty(t, w.refusalOf(t, "locations: ['example.org/a/b@"+listed+"']"))
	assert.Empty(t, w.refusalOf(t, "locations: ['example.org/a/b:1'], digest: '"+listed+"'"))
	assert.NotEmpty(t, w.refusalOf(t, "locations: ['example.org/a/b:1'], digest: '"+other+"'"))
	assert.Equal(t, "test runs only the images that its platform lists, which don't include example.org/c/d:2; the closest matches are example.org/c/d:1, example.org/a/b:1",
		w.refusalOf(t, "locations: ['example.org/c/d:2']"))

	w.lend(func(r *despatch.Registration) { r.Kinds, r.Images = []string{ivoa.KindTask}, []string{"example.org/*"} })
	assert.Contains(t, w.refusalOf(t, "locations: ['example.org/a/b@"+listed+"']"), "has no container engine", "a pattern says nothing of digests")
}

func TestSIFImagesGoWhereApptainerAndTheirFilesAre(t *testing.T) {
	w := onlyLentNow(t)
	w.lend(func(r *despatch.Registration) { r.Kinds = []string{ivoa.KindDockerContainer} })
	assert.Contains(t, w.refusalOf(t, "locations: ['oras://example.org/a:1']"), "runs no SIF images")
	w.lend(func(r *despatch.Registration) {
		r.Kinds, r.ImageDirectories = []string{ivoa.KindDockerContainer, despatch.KindSIF}, []string{"/apps/images"}
	})
	for _, location := range []string{"oras://example.org/a:1", "library://a/b/c:1", "https://example.org/a.sif", "file:///apps/images/a%20b.sif", "file:///starling-image/a.sif"} {
		assert.Empty(t, w.refusalOf(t, "locations: ['"+location+"']"), location)
	}
	assert.Contains(t, w.refusalOf(t, "locations: ['file:///apps/imagesque/a.sif']"), "its image directories are /apps/images")
	assert.Contains(t, w.refusalOf(t, "locations: ['file:///apps/images/%2e%2e/a.sif']"), "without . or ..")
	assert.Contains(t, w.refusalOf(t, "locations: ['oras://example.org/a:1'], digest: 'sha256:"+strings.Repeat("1", 64)+"'"), "isn't checked")
}
