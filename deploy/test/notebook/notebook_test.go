package notebook

import (
	"bufio"
	"context"
	"encoding/json"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/deploy/test/browser"
	"starling/deploy/test/launch"
	"starling/node/executor/slurm/slurmtest"
)

// sum is a notebook with one cell, which nobody has run.
const sum = `{"cells": [{"cell_type": "code", "execution_count": null, "metadata": {}, "outputs": [], "source": ["2 + 2"]}],
"metadata": {"kernelspec": {"display_name": "Python 3", "language": "python", "name": "python3"}}, "nbformat": 4, "nbformat_minor": 4}`

// command is starling as its user types it, in a directory of hers, at one of the nodes.
func command(t *testing.T, dir string, node *launch.Member, args ...string) *exec.Cmd {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	t.Cleanup(cancel)
	c := exec.CommandContext(ctx, program, args...)
	c.Dir, c.Env = dir, append(os.Environ(), "STARLING_NODE="+node.URL, "HOME="+dir, "XDG_CONFIG_HOME="+dir)
	return c
}

// opened is `starling run --notebook` or the like while it runs.
type opened struct {
	*exec.Cmd
	id, link string
	said     chan string // the rest, once it has ended
}

var (
	acceptedLine = regexp.MustCompile(`accepted ([0-9a-f-]{36})`)
	linkLine     = regexp.MustCompile(`^ *(http://\S+)$`)
)

// open starts a command, and waits for the link that it prints.
func open(t *testing.T, node *launch.Member, c *exec.Cmd) *opened {
	t.Helper()
	said, output := io.Pipe()
	c.Stdout, c.Stderr = output, output
	require.NoError(t, c.Start())
	o := &opened{Cmd: c, said: make(chan string, 1)}
	go func() { // nothing more comes
		<-t.Context().Done()
		output.Close()
	}()
	lines := bufio.NewScanner(said)
	var all strings.Builder
	for o.link == "" && lines.Scan() {
		all.WriteString(lines.Text() + "\n")
		if found := acceptedLine.FindStringSubmatch(lines.Text()); found != nil {
			o.id = found[1]
		}
		if found := linkLine.FindStringSubmatch(lines.Text()); found != nil {
			o.link = found[1]
		}
	}
	require.NotEmpty(t, o.link, all.String())
	if o.id != "" { // programs outlive their node
		t.Cleanup(func() { _ = exec.Command(program, "--node", node.URL, "cancel", o.id).Run() })
	}
	go func() {
		for lines.Scan() {
			all.WriteString(lines.Text() + "\n")
		}
		o.said <- all.String()
	}()
	return o
}

// end waits for a command's own end, and returns all that it has said.
func (o *opened) end(t *testing.T) string {
	t.Helper()
	err := o.Wait()
	o.Stdout.(*io.PipeWriter).Close()
	said := <-o.said
	assert.NoError(t, err, said)
	return said
}

const (
	runCell  = `button[data-jupyter-action="jupyter-notebook:run-cell-and-select-next"]`
	saveFile = `button[data-jupyter-action="jupyter-notebook:save-notebook"]`
	// ready is true when the notebook's kernel has a way to the page.
	ready = `window.Jupyter && Jupyter.notebook && Jupyter.notebook.kernel && Jupyter.notebook.kernel.is_connected()`
	// saved is true when nothing is left to be saved.
	saved = `!Jupyter.notebook.dirty`
	// nearlyUp has the page hear from its node that the session's time is.
	nearlyUp = `window.fetch = async () => new Response("", { headers: { Sunset: "Tue, 22 Dec 2026 12:00:00 GMT" } }); dispatchEvent(new Event("focus"))`
	// four is true when the first cell shows 4.
	four = `(document.querySelector(".output_text") || {innerText: ""}).innerText.trim() == "4"`
)

func TestANotebookOpensWorksAndIsKept(t *testing.T) {
	if absent != "" {
		t.Skipf("%s is not installed; .ci/run installs it", absent)
	}
	use(t, sites.Nodes[0], sites.Nodes[1])
}

// A notebook that is a job of a Slurm cluster is the same to its user.
func TestANotebookOpensInACluster(t *testing.T) {
	if absent != "" {
		t.Skipf("%s is not installed; .ci/run installs it", absent)
	}
	cluster := slurmtest.Start(t)
	dir, federation := t.TempDir(), &launch.Federation{}
	for _, flags := range [][]string{
		{
			"--executors", "slurm", "--set", "executor.slurm.directory=" + filepath.Join(dir, "shared"), "--set", "executor.slurm.config=" + cluster.Config,
			"--set", "executor.slurm.networks=127.0.0.0/8", "--set", "executor.slurm.jupyter=true",
		},
		{"--executors", ""},
	} {
		node, err := federation.Add(program, dir, flags...)
		require.NoError(t, err)
		require.NoError(t, node.Start())
		t.Cleanup(func() {
			assert.NoError(t, node.Stop(patience))
			if said := node.Said(); t.Failed() {
				t.Logf("%s:\n%s", node.Name, said[max(0, len(said)-20_000):])
			}
		})
		ctx, cancel := context.WithTimeout(t.Context(), patience)
		defer cancel()
		require.NoError(t, node.Ready(ctx))
	}
	cluster.Await("Slurm has said what it has", func() bool {
		out, _ := exec.Command(program, "executors", "--node", federation.Nodes[0].URL, "-o", "json").Output()
		return regexp.MustCompile(`"cores":\s*[1-9]`).Match(out)
	})
	use(t, federation.Nodes[0], federation.Nodes[1])
}

// use opens a notebook of hers at the site that runs it, and through another one: it runs, and is
// kept. Quitting Jupyter ends the session.
func use(t *testing.T, site, other *launch.Member) {
	t.Helper()
	dir := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(dir, "sum.ipynb"), []byte(sum), 0o600))
	here := open(t, site, command(t, dir, site, "run", "--download", "back", "--notebook", "sum.ipynb"))
	tab.See(t, chromedp.Navigate(here.link), browser.Until(ready), browser.Click(runCell), browser.Until(four),
		browser.Click(saveFile), browser.Until(saved),
		browser.Do(nearlyUp), browser.Until(`document.querySelector("#starling-ends").innerText.includes("starling extend `+here.id+` 1h")`),
		chromedp.Reload(), browser.Until(ready), browser.Until(four))

	// From the node's page, which opens it in a window of its own.
	tab.See(t, browser.Go(site.URL+"/#session/"+here.id), browser.Until(browser.Says(".actions button", "Open")),
		browser.Do(`window.open = to => { location.href = to }; document.querySelector(".actions button").click()`), browser.Until(ready), browser.Until(four))

	// Through another site it is the same: by way of this machine, and by a link.
	for _, args := range [][]string{{"connect", "--forward", here.id}, {"connect", here.id}} {
		there := open(t, other, command(t, dir, other, args...))
		tab.See(t, chromedp.Navigate(there.link), browser.Until(ready), browser.Until(four),
			browser.Do(`Jupyter.notebook.clear_all_output()`), browser.Until(`!(`+four+`)`),
			browser.Click(runCell), browser.Until(four), browser.Click(saveFile), browser.Until(saved)) // or the browser would ask before it leaves
		_ = there.Process.Signal(os.Interrupt)
		_ = there.Wait()
	}

	at, err := chromedp.Run(tab, chromedp.Location())
	require.NoError(t, err)
	base, _, _ := strings.Cut(at, "notebooks/")
	const listens = `$._data($("#shutdown")[0], "events").click` // the button shows before Jupyter's scripts have run
	tab.See(t, chromedp.Navigate(base+"tree"), browser.Until(listens), browser.Click("#shutdown"))
	assert.Contains(t, here.end(t), "COMPLETED")

	text, err := os.ReadFile(filepath.Join(dir, "back", "work", "sum.ipynb"))
	require.NoError(t, err)
	var kept struct {
		Cells []struct {
			Outputs []struct{ Data map[string][]string }
		}
	}
	require.NoError(t, json.Unmarshal(text, &kept))
	assert.Equal(t, "4", kept.Cells[0].Outputs[0].Data["text/plain"][0])
}
