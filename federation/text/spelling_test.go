package text

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestNearestIsWhatWasProbablyMeant(t *testing.T) {
	known := []string{"executable", "compute", "schedule", "cores", "hold-time"}
	for name, want := range map[string]string{
		"schedul": "schedule", "shedule": "schedule", "Cores": "cores", "core": "cores", "holdTime": "hold-time", "exceutable": "executable",
		"resources": "", "x": "", "": "", strings.Repeat("schedule", 1000): "",
	} {
		assert.Equal(t, want, Nearest(name, known), name)
	}
	assert.Equal(t, "; did you mean cores?", DidYouMean("coers", known))
	assert.Empty(t, DidYouMean("nothing", known))
}

func TestNearerNamesComeFirst(t *testing.T) {
	names := []string{"process", "singularity-container", "docker-container", "abc"}
	SortByNearness(names, "docker-contaner")
	assert.Equal(t, "docker-container", names[0])
	SortByNearness(names, strings.Repeat("x", 1000))
	assert.Len(t, names, 4)
}
