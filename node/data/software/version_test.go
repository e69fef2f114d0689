package software

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
	"pgregory.net/rapid"
)

func TestVersionsAreOrderedAsPeopleNumberThem(t *testing.T) {
	ordered := []string{
		"latest", "0.9", "1", "1.0", "3.9", "3.10-dev", "3.10-alpha", "3.10-beta2", "3.10rc1", "3.10-rc.2", "3.10", "3.10.1", "3.10.2", "v3.11", "3.11.0", "2026.01", "2026.12",
	}
	mixed := slices.Clone(ordered)
	rand.New(rand.NewPCG(1, 1)).Shuffle(len(mixed), func(i, j int) { mixed[i], mixed[j] = mixed[j], mixed[i] })
	slices.SortFunc(mixed, CompareVersions)
	assert.Equal(t, ordered, mixed)
	for _, same := range [][2]string{{"3.4", "v3.4"}, {"3.04", "3.4"}, {"3.4-RC1", "3.4rc1"}, {"", ""}} {
		assert.Zero(t, CompareVersions(same[0], same[1]), same)
	}
}

// Whatever versions are called, they can be sorted.
func TestVersionsHaveOneOrder(t *testing.T) {
	version := rapid.StringMatching(`v?([0-9]{1,3}|rc|a|beta|x|-|\.|\+|é){0,6}`)
	rapid.Check(t, func(t *rapid.T) {
		a, b, c := version.Draw(t, "a"), version.Draw(t, "b"), version.Draw(t, "c")
		assert.Equal(t, CompareVersions(a, b), -CompareVersions(b, a))
		if CompareVersions(a, b) <= 0 && CompareVersions(b, c) <= 0 {
			assert.LessOrEqual(t, CompareVersions(a, c), 0)
		}
	})
}
