// Package upstream finds the programs that install.sh has installed from PyPI, conda-forge and Maven Central.
//
// The tests of Python take ChosenPython. Any other test that needs such a program is in a file with the build tag "real",
// and its name begins with TestReal. It calls the same function as the test of the program's stand-in, or of Debian's version.
package upstream

import (
	"os"
	"path/filepath"
	"testing"
)

// Directory returns where the recipe programs/NAME.sh has installed its program. The test fails if it is missing.
func Directory(t testing.TB, name string) string {
	t.Helper()
	directory := filepath.Join(os.Getenv("REAL_PROGRAMS"), name)
	if _, err := os.Stat(filepath.Join(directory, ".installed")); err != nil {
		t.Fatalf("%s is not installed in $REAL_PROGRAMS: run this test by `make test-real` (%v)", name, err)
	}
	return directory
}
