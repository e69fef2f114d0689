package workflows

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"testing"
	"time"

	"starling/deploy/test/launch"
)

// program is starling itself, home the directory of all that the tests make, and modules that
// of the Python modules.
var program, home, modules string

// patience bounds whatever a test waits for.
const patience = 8 * time.Minute

// seen is a directory that engines see, but in which only root can write.
const seen = "/opt"

func TestMain(m *testing.M) {
	status, err := run(m)
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		status = 1
	}
	os.Exit(status)
}

func run(m *testing.M) (status int, err error) {
	if home, err = os.MkdirTemp("", "starling-workflows-"); err != nil {
		return 1, err
	}
	defer os.RemoveAll(home)
	if modules, err = filepath.Abs("python"); err != nil {
		return 1, err
	}
	// Engines in bubblewrap see /opt, and no other directory that isn't the system's.
	if shown, err := os.MkdirTemp(seen, "starling-workflows-"); err == nil {
		defer os.RemoveAll(shown)
		if err := errors.Join(os.Chmod(shown, 0o755), os.CopyFS(shown, os.DirFS(modules))); err != nil {
			return 1, err
		}
		modules = shown
	}
	// What is read here `go test` looks at before it repeats an old result: the program is
	// built where it doesn't see it.
	for _, source := range []string{"api", "accounting", "cmd", "consensus", "federation", "node", "scheduling"} {
		_ = filepath.WalkDir(filepath.Join("../../..", source), func(string, fs.DirEntry, error) error { return nil })
	}
	program = filepath.Join(home, "starling")
	if err := launch.Build(context.Background(), program); err != nil {
		return 1, err
	}
	for _, federation := range federations {
		defer func() { err = errors.Join(err, federation.stop()) }()
	}
	return m.Run(), nil
}
