package workflows

import (
	"fmt"
	"strings"
	"testing"

	"starling/deploy/test/upstream"
)

// installation says where the engines are, for sites and for users alike.
type installation struct {
	name, directory, pythonPath string
}

// enginesOf returns the engines from PyPI for a test below TestReal, and Debian's for any other.
func enginesOf(t *testing.T) installation {
	t.Helper()
	loopback := modules + "/loopback"
	if strings.HasPrefix(t.Name(), "TestReal") {
		return installation{"pypi", upstream.Directory(t, "engines"), loopback}
	}
	return installation{"debian", "/usr", loopback + ":" + modules}
}

func (i installation) path() string { return i.directory + "/bin:/usr/bin:/bin" }

// processKeys are the keys of executor.process with which jobs find the engines.
func (i installation) processKeys() string {
	return fmt.Sprintf("visible: [%q, %q], environment: {PATH: %q, PYTHONPATH: %q}", i.directory, modules, i.path(), i.pythonPath)
}
