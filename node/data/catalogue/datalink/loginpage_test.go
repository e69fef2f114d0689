package datalink

import (
	"fmt"
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestALoginPageDoesNotGiveAFileItsSize(t *testing.T) {
	archive := http.NewServeMux()
	archive.Handle("/links", answers(http.StatusOK, cells("x", "HOST/sync", "", "", "#this", "application/fits", "5760"), ""))
	archive.HandleFunc("/sync", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, "<html>Log in</html>") })
	c, _ := serve(t, archive)
	files, err := find(t, c, nil)
	require.NoError(t, err)
	require.EqualValues(t, 5760, files[0].Size)
}
