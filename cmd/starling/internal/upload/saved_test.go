package upload

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestAFileThatIsSavedBeforeItsTurnIsSentWhole(t *testing.T) {
	file := filepath.Join(t.TempDir(), "parset")
	require.NoError(t, os.WriteFile(file, []byte("gain=1\n"), 0o600))
	listed, err := Directory(filepath.Dir(file))
	require.NoError(t, err)
	parcel := listed.Parcels("", ".")[0]

	require.NoError(t, os.WriteFile(file, []byte("gain=1250\n"), 0o600))
	archive, err := parcel.Open()
	require.NoError(t, err)
	defer archive.Close()
	content, err := io.ReadAll(archive)
	require.NoError(t, err)
	assert.Contains(t, strings.ReplaceAll(string(content), "\x00", ""), "gain=1250\n")
}
