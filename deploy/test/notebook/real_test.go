//go:build real

package notebook

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/chromedp"
	"github.com/stretchr/testify/require"

	"starling/deploy/test/browser"
	"starling/deploy/test/upstream"
)

// jupyterLab is the page of JupyterLab, and of Notebook 7, which is made of the same parts.
func jupyterLab() frontEnd {
	const document = `jupyterapp.shell.currentWidget.context`
	// Each command waits for the last: a cell shows its result before it has finished changing the notebook.
	command := func(name string) browser.Action {
		return browser.Do(`void (window.last = Promise.resolve(window.last).then(() => jupyterapp.commands.execute("` + name + `")))`)
	}
	return frontEnd{
		ready: document + `.sessionContext.kernelDisplayStatus == "idle"`,
		four:  `document.querySelector(".jp-OutputArea-output")?.innerText.trim() == "4"`,
		saved: `!` + document + `.model.dirty`,
		run:   command("notebook:run-all-cells"),
		clear: command("notebook:clear-all-cell-outputs"),
		save:  command("docmanager:save"),
		quit:  []browser.Action{command("filemenu:shutdown"), browser.Click(".jp-Dialog .jp-mod-accept")},
	}
}

func TestRealJupyter(t *testing.T) {
	require.Empty(t, absent, "a program is not installed")
	// Without the focus, JupyterLab has no current document.
	_, err := chromedp.Call(tab, emulation.SetFocusEmulationEnabled, emulation.SetFocusEmulationEnabledParams{Enabled: true})
	require.NoError(t, err)
	directory := upstream.Directory(t, "jupyterlab")
	for _, name := range []string{"jupyter-lab", "jupyter-notebook"} {
		t.Run(name, func(t *testing.T) {
			path, err := os.MkdirTemp(directory, "path-") // with only this program, since JupyterLab is preferred
			require.NoError(t, err)
			t.Cleanup(func() { os.RemoveAll(path) })
			require.NoError(t, os.Symlink(filepath.Join(directory, "bin", name), filepath.Join(path, name)))
			site, other := twoSites(t, "--set", "notebooks.path="+path, "--set", "executor.process.visible="+directory)
			use(t, jupyterLab(), path, site, other)
		})
	}
}
