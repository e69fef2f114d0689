package ivoa

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

// Without its scheme and host, nobody could tell afterwards that the text is part of a signed URL.
func TestPromise8TheSummaryOfANotebookHasNoSignature(t *testing.T) {
	assert.Equal(t, "notebook fit.ipynb", Summary(&JupyterNotebook{Location: "https://example.org/fit.ipynb?signature=SEC/RET"}))
}
