package ivoa

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestOnlyTheNamesThatASiteHasAreRestored(t *testing.T) {
	const dir = LocalFilesDir
	local := LocalFiles{Names: []string{"./fit", "fit 2"}, Scripts: []string{"fit.py"}}
	command := []string{"python3", dir + "fit.py", dir + "fit", "--in=[" + dir + "fit," + dir + "fit 2]"}
	want := []string{"python3", dir + "fit.py", "./fit", "--in=[./fit," + dir + "fit 2]"}
	assert.Equal(t, want, local.Restore(command, []string{"./fit"}))
}
