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

// frontEnd says how a user works one kind of Jupyter's pages.
type frontEnd struct {
	// Conditions: the kernel has a way to the page, the first cell shows 4, and nothing is left to be saved.
	ready, four, saved string
	run, clear, save   browser.Action
	quit               []browser.Action
}

// classic is the page of Debian's Notebook 6.
func classic() frontEnd {
	const listens = `$._data($("#shutdown")[0], "events").click` // the button shows before Jupyter's scripts have run
	return frontEnd{
		ready: `window.Jupyter && Jupyter.notebook && Jupyter.notebook.kernel && Jupyter.notebook.kernel.is_connected()`,
		four:  `(document.querySelector(".output_text") || {innerText: ""}).innerText.trim() == "4"`,
		saved: `!Jupyter.notebook.dirty`,
		run:   browser.Click(`button[data-jupyter-action="jupyter-notebook:run-cell-and-select-next"]`),
		clear: browser.Do(`Jupyter.notebook.clear_all_output()`),
		save:  browser.Click(`button[data-jupyter-action="jupyter-notebook:save-notebook"]`),
		quit:  []browser.Action{browser.Do(`location.href = "../tree"`), browser.Until(listens), browser.Click("#shutdown")},
	}
}

const (
	// nearlyUp has the page hear from its node that the session's time is.
	nearlyUp = `{
		const fetch = window.fetch;
		window.fetch = async () => new Response("", { headers: { Sunset: "Tue, 22 Dec 2026 12:00:00 GMT" } });
		dispatchEvent(new Event("focus"));
		window.fetch = fetch;
	}`
	// askTerminal opens a terminal, and collects in window.printed which shell it has, and the start of its PATH.
	askTerminal = `void (async () => {
		const base = location.href.match(/.*\/8888\//)[0];
		const terminal = await (await fetch(base + "api/terminals", { method: "POST" })).json();
		const socket = new WebSocket(base.replace("http", "ws") + "terminals/websocket/" + terminal.name);
		window.printed = "";
		socket.onmessage = (message) => {
			const [kind, text] = JSON.parse(message.data);
			if (kind == "setup") socket.send(JSON.stringify(["stdin", "echo ${BASH:+bash} ${PATH%%:*} $((6 * 7))end\r"]));
			if (kind == "stdout") window.printed += text;
		};
	})()`
)

func TestANotebookOpensWorksAndIsKept(t *testing.T) {
	if absent != "" {
		t.Skipf("%s is not installed; make verify installs it", absent)
	}
	use(t, classic(), "/usr/local/bin", sites.Nodes[0], sites.Nodes[1])
}

// A notebook that is a job of a Slurm cluster is the same to its user.
func TestANotebookOpensInACluster(t *testing.T) {
	if absent != "" {
		t.Skipf("%s is not installed; make verify installs it", absent)
	}
	cluster := slurmtest.Start(t)
	site, other := twoSites(t, "--executors", "slurm", "--set", "executor.slurm.directory="+filepath.Join(t.TempDir(), "shared"),
		"--set", "executor.slurm.config="+cluster.Config, "--set", "executor.slurm.networks=127.0.0.0/8",
		"--set", "executor.slurm.jupyter=true", "--set", "notebooks.path=/usr/bin")
	cluster.Await("Slurm has said what it has", func() bool {
		out, _ := exec.Command(program, "executors", "--node", site.URL, "-o", "json").Output()
		return regexp.MustCompile(`"cores":\s*[1-9]`).Match(out)
	})
	use(t, classic(), "/usr/bin", site, other)
}

// twoSites starts a site with the flags, and another that runs nothing.
func twoSites(t *testing.T, flags ...string) (site, other *launch.Member) {
	dir, federation := t.TempDir(), &launch.Federation{}
	for _, flags := range [][]string{flags, {"--executors", ""}} {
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
	return federation.Nodes[0], federation.Nodes[1]
}

// use opens a notebook of hers at the site that runs it, and through another one: it runs, and is
// kept. Quitting Jupyter ends the session. The site's PATH for notebooks begins with path.
func use(t *testing.T, page frontEnd, path string, site, other *launch.Member) {
	t.Helper()
	dir := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(dir, "sum.ipynb"), []byte(sum), 0o600))
	here := open(t, site, command(t, dir, site, "run", "--download", "back", "--notebook", "sum.ipynb"))
	tab.See(t, chromedp.Navigate(here.link), browser.Until(page.ready), page.run, browser.Until(page.four),
		page.save, browser.Until(page.saved),
		browser.Do(nearlyUp), browser.Until(`document.querySelector("#starling-ends").innerText.includes("starling extend `+here.id+` 1h")`),
		chromedp.Reload(), browser.Until(page.ready), browser.Until(page.four))

	// From the node's page, which opens it in a window of its own.
	tab.See(t, browser.Go(site.URL+"/#session/"+here.id), browser.Until(browser.Says(".actions button", "Open")),
		browser.Do(`window.open = to => { location.href = to }; document.querySelector(".actions button").click()`), browser.Until(page.ready), browser.Until(page.four))

	// Through another site it is the same: by way of this machine, and by a link.
	for _, args := range [][]string{{"connect", "--forward", here.id}, {"connect", here.id}} {
		there := open(t, other, command(t, dir, other, args...))
		tab.See(t, chromedp.Navigate(there.link), browser.Until(page.ready), browser.Until(page.four),
			page.clear, browser.Until(`!(`+page.four+`)`),
			page.run, browser.Until(page.four), page.save, browser.Until(page.saved)) // or the browser would ask before it leaves
		_ = there.Process.Signal(os.Interrupt)
		_ = there.Wait()
	}

	tab.See(t, browser.Do(askTerminal), browser.Until(`printed.includes("42end")`))
	assert.Contains(t, browser.Find[string](t, tab, "printed"), "bash "+path+" 42end")

	tab.See(t, page.quit...)
	assert.Contains(t, here.end(t), "COMPLETED")
	log, err := command(t, dir, site, "logs", "--stderr", here.id).Output()
	require.NoError(t, err)
	assert.NotContains(t, string(log), "has moved from NotebookApp")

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
