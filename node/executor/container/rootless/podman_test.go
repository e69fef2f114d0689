package rootless

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestAnInspectionOutlastsAnotherJobsPull(t *testing.T) {
	const script = `#!/bin/sh
if [ -e "$0.pulled" ]; then echo described; exit; fi
: >"$0.pulled"
echo 'Error: locating item named "manifest" for image with ID "b570": file does not exist' >&2
exit 125
`
	dir := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(dir, "podman"), []byte(script), 0o755))
	t.Setenv("PATH", dir)
	described, err := podman{}.inspect("app")
	require.NoError(t, err)
	assert.Contains(t, described, "described")
}
