package upload

import (
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/client"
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

func nodeWithEveryUpload(t *testing.T) (connect func() (*client.Client, error)) {
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		_, _ = io.WriteString(w, `{"largestBytes": 100000}`)
	}))
	t.Cleanup(node.Close)
	return func() (*client.Client, error) { return client.New(node.URL, time.Minute) }
}

func TestAFileThatIsSavedWhileItsArchiveIsReadIsSentWhole(t *testing.T) {
	file := filepath.Join(t.TempDir(), "parset")
	require.NoError(t, os.WriteFile(file, []byte("gain=1\n"), 0o600))
	listed, err := Directory(filepath.Dir(file))
	require.NoError(t, err)
	parcel := listed.Parcels("", ".")[0]
	var told string
	sendWhileSaving := func(text func() string) string {
		edited := parcel
		edited.Open = func() (io.ReadSeekCloser, error) {
			archive, err := parcel.Open()
			assert.NoError(t, os.WriteFile(file, []byte(text()), 0o600))
			return archive, err
		}
		sender := Sender{Connect: nodeWithEveryUpload(t)}
		sender.Warn = func(what string) { told += what }
		locations, err := sender.Send(t.Context(), []Parcel{edited})
		require.NoError(t, err)
		return locations[0].Unredacted()
	}

	location := sendWhileSaving(func() string { return "gain=1250\n" })
	whole, err := parcel.SHA256(t.Context())
	require.NoError(t, err)
	assert.Contains(t, location, whole)
	assert.Empty(t, told)

	log := "gain=1250\n"
	assert.NotEmpty(t, sendWhileSaving(func() string {
		log += "one more line\n"
		return log
	}), "a file that keeps growing is sent too")
	assert.Contains(t, told, "parset keeps changing")
}

// growingFile gets longer whenever it is read.
type growingFile struct{ *os.File }

func (f growingFile) Read(p []byte) (int, error) {
	_, err := f.WriteAt([]byte{'\n'}, int64(len(p)))
	if err != nil {
		return 0, err
	}
	return f.File.Read(p)
}

func TestASingleFileThatKeepsGrowingIsWarnedOf(t *testing.T) {
	path := filepath.Join(t.TempDir(), "cube.fits")
	require.NoError(t, os.WriteFile(path, []byte("SIMPLE"), 0o600))
	parcel := File(path, "cube.fits", 6)
	parcel.Open = func() (io.ReadSeekCloser, error) {
		file, err := os.OpenFile(path, os.O_RDWR, 0)
		return growingFile{file}, err
	}
	var told string
	sender := Sender{Connect: nodeWithEveryUpload(t), Warn: func(what string) { told += what }}
	_, err := sender.Send(t.Context(), []Parcel{parcel})
	require.NoError(t, err)
	assert.Contains(t, told, "cube.fits keeps changing")
}
