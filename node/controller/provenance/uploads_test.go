package provenance

import (
	"archive/tar"
	"bytes"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/crate"
)

// emptyFiles returns an archive of files whose names are a prefix and a number.
func emptyFiles(t *testing.T, files int, prefix string, records map[string]string) []byte {
	var archive bytes.Buffer
	out := tar.NewWriter(&archive)
	for i := range files {
		require.NoError(t, out.WriteHeader(&tar.Header{Name: prefix + strconv.Itoa(i), PAXRecords: records}))
	}
	require.NoError(t, out.Close())
	return archive.Bytes()
}

func listOf(t *testing.T, upload []byte) *crate.Archive {
	path := filepath.Join(t.TempDir(), "upload")
	require.NoError(t, os.WriteFile(path, upload, 0o600))
	file, err := os.Open(path)
	require.NoError(t, err)
	defer file.Close()
	archive, err := listArchive(t.Context(), file)
	require.NoError(t, err)
	return archive
}

func TestAnArchiveIsListedWholeOrNotAtAll(t *testing.T) {
	for files, listed := range map[int]int{0: 0, maxMembers: maxMembers, maxMembers + 1: 0} {
		archive := listOf(t, emptyFiles(t, files, "", nil))
		assert.Equal(t, listed, len(archive.Members))
		assert.Equal(t, listed < files, archive.Unlisted != "")
	}
}

func TestAnArchiveWithTooManyLongNamesIsNotListed(t *testing.T) {
	deep := strings.Repeat("directory/", 300)
	assert.Contains(t, listOf(t, emptyFiles(t, maxListBytes/len(deep), deep, nil)).Unlisted, "too long")
}

func TestTheHolesOfASparseFileAreNotHashed(t *testing.T) {
	// The tar package writes no records of sparse files under their real names.
	upload := emptyFiles(t, 1, "", map[string]string{"GNU_sparse.size": "1000000", "GNU_sparse.numblocks": "1", "GNU_sparse.map": "0,0"})
	assert.Contains(t, listOf(t, bytes.ReplaceAll(upload, []byte("GNU_"), []byte("GNU."))).Unlisted, "sparse")
}
