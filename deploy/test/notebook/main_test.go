package notebook

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"testing"
	"time"

	"starling/deploy/test/browser"
	"starling/deploy/test/launch"
)

// program is starling itself, home the directory of all that the tests make.
var program, home string

// sites are two nodes that belong together, and tab is that of the browser that all tests
// share.
var (
	sites *launch.Federation
	tab   browser.Tab
)

// absent is a program of Debian that the tests need and this machine doesn't have; "": none.
var absent string

const patience = browser.Patience

func TestMain(m *testing.M) {
	status, err := run(m)
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		status = 1
	}
	os.Exit(status)
}

func run(m *testing.M) (status int, err error) {
	if absent = browser.Absent("chromium", "jupyter-notebook"); absent != "" {
		return m.Run(), nil
	}
	if home, err = os.MkdirTemp("", "starling-notebook-"); err != nil {
		return 1, err
	}
	defer os.RemoveAll(home)
	// What is read here `go test` looks at before it repeats an old result: the program is
	// built where it doesn't see it.
	for _, source := range []string{"api", "accounting", "cmd", "consensus", "federation", "node", "scheduling"} {
		_ = filepath.WalkDir(filepath.Join("../../..", source), func(string, fs.DirEntry, error) error { return nil })
	}
	program = filepath.Join(home, "starling")
	if err := launch.Build(context.Background(), program); err != nil {
		return 1, err
	}
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	if sites, err = launch.NewFederation(program, home, 2); err != nil {
		return 1, err
	}
	for _, site := range sites.Nodes {
		if err := errors.Join(site.Start(), site.Ready(ctx)); err != nil {
			return 1, err
		}
		defer func() { err = errors.Join(err, site.Stop(time.Minute)) }()
	}
	var closeBrowser func()
	if tab, closeBrowser, err = browser.Open(filepath.Join(home, "browser")); err != nil {
		return 1, err
	}
	defer closeBrowser()
	return m.Run(), nil
}
