package main

import (
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestCpSavesTheRemediesOfTheFailuresThatItHasPrinted(t *testing.T) {
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		io.WriteString(w, `{"location": "starling://a/home/x/"}`)
	}))
	defer node.Close()
	file := filepath.Join(t.TempDir(), "remedies.json")
	environment := map[string]string{"STARLING_NODE": node.URL, "STARLING_REMEDIES": file}
	a, _, errs := testApp(t, node.URL)
	a.Getenv = func(name string) string { return environment[name] }
	assert.Equal(t, 1, execute(t.Context(), a, []string{"cp", t.TempDir(), "home@a:x/"}))
	assert.Contains(t, errs.String(), "it is a directory; -r")
	saved, err := os.ReadFile(file)
	require.NoError(t, err)
	assert.Contains(t, string(saved), `"recursive"`)
}
