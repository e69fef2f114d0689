package provenance

import (
	"archive/tar"
	"os"
	"path/filepath"
	"strconv"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestAnArchiveIsListedWholeOrNotAtAll(t *testing.T) {
	for files, listed := range map[int]int{0: 0, maxMembers: maxMembers, maxMembers + 1: 0} {
		file, err := os.Create(filepath.Join(t.TempDir(), "upload"))
		require.NoError(t, err)
		defer file.Close()
		out := tar.NewWriter(file)
		for i := range files {
			require.NoError(t, out.WriteHeader(&tar.Header{Name: strconv.Itoa(i)}))
		}
		require.NoError(t, out.Close())
		_, err = file.Seek(0, 0)
		require.NoError(t, err)

		archive, err := listArchive(t.Context(), file)
		require.NoError(t, err)
		assert.Equal(t, listed, len(archive.Members))
		assert.Equal(t, listed < files, archive.Unlisted != "")
	}
}
