package archives

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/accounting/archive"
)

// testdata/2026B was written and signed by two nodes. Archives are kept for years, so it must verify for ever.
func TestPromise13AnArchiveOfFormat1Verifies(t *testing.T) {
	ca := filepath.Join("testdata", "ca.pem")
	for _, path := range []string{"testdata/2026B/", "testdata/2026B/" + archive.AttemptsFile} {
		verdict, err := verify(path, ca)
		require.NoError(t, err)
		assert.EqualValues(t, 2, verdict.Seal.Attempts)
		assert.Len(t, verdict.Signers, 2)
		assert.Empty(t, verdict.Unsigned)
	}
	_, err := verify("testdata", ca)
	assert.ErrorContains(t, err, "is no archive")
	_, err = verify("testdata/2026B", "verify.go")
	assert.Error(t, err)
}

func TestNoChangedByteOfAnArchiveGoesUnnoticed(t *testing.T) {
	dir := t.TempDir()
	require.NoError(t, os.CopyFS(dir, os.DirFS("testdata/2026B")))
	path := filepath.Join(dir, archive.AttemptsFile)
	file, err := os.ReadFile(path)
	require.NoError(t, err)
	for at := 0; at < len(file); at += 61 {
		file[at] ^= 1
		require.NoError(t, os.WriteFile(path, file, 0o600))
		_, err := verify(dir, "")
		assert.Error(t, err, "byte %d", at)
		file[at] ^= 1
	}
}

func TestASemesterIsReadInEitherCase(t *testing.T) {
	for typed, want := range map[string]string{"2026a": "2026A", "commissioning": "commissioning", "last year": "", "../x": ""} {
		period, err := periodOf(typed)
		assert.EqualValues(t, want, period)
		assert.Equal(t, want == "", err != nil, typed)
	}
}
