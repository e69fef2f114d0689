package main

import (
	"os/exec"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// Each of these takes longer to get ready than a whole command may last.
func TestTheSmallProgramTakesNoHeavyPackages(t *testing.T) {
	out, err := exec.Command("go", "list", "-tags", "client", "-deps", ".").Output()
	require.NoError(t, err)
	deps := strings.Fields(string(out))
	require.Contains(t, deps, "starling/cmd/starling/sessions")
	for _, dep := range deps {
		for _, heavy := range []string{"cel.dev/", "google.golang.org/protobuf", "github.com/prometheus", "github.com/hashicorp", "github.com/minio", "github.com/distribution", "github.com/go-jose", "k8s.io/", "github.com/xuri"} {
			assert.False(t, strings.HasPrefix(dep, heavy), dep)
		}
	}
}
