package page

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

// sites are two nodes that belong together, and first the browser's first tab.
var (
	sites *launch.Federation
	first browser.Tab
)

// absent is a program of Debian that the tests need and this machine doesn't have; "": none.
var absent = browser.Absent("chromium")

func TestMain(m *testing.M) {
	status, err := run(m)
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		status = 1
	}
	os.Exit(status)
}

func run(m *testing.M) (status int, err error) {
	if absent != "" {
		return m.Run(), nil
	}
	if home, err = os.MkdirTemp("", "starling-page-"); err != nil {
		return 1, err
	}
	defer os.RemoveAll(home)
	// What is read here `go test` looks at before it repeats an old result: the program is
	// built where it doesn't see it.
	for _, source := range []string{"api", "accounting", "cmd", "consensus", "federation", "node", "scheduling"} {
		_ = filepath.WalkDir(filepath.Join("../../..", source), func(string, fs.DirEntry, error) error { return nil })
	}
	program = filepath.Join(home, "starling")
	ctx, cancel := context.WithTimeout(context.Background(), browser.Patience)
	defer cancel()
	if err := launch.Build(ctx, program); err != nil {
		return 1, err
	}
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
	if first, closeBrowser, err = browser.Open(filepath.Join(home, "browser")); err != nil {
		return 1, err
	}
	defer closeBrowser()
	return m.Run(), nil
}

// open shows a part of a node's page in a tab of its own.
func open(t *testing.T, url string) browser.Tab {
	t.Helper()
	if absent != "" {
		t.Skipf("%s is not installed; make verify installs it", absent)
	}
	tab := first.New(t)
	tab.See(t, browser.Go(url))
	return tab
}
