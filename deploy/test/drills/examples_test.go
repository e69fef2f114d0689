package drills

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/deploy/test/launch"
	"starling/deploy/test/manual"
)

// example is the first command of a page that begins with some words, and a part of what it prints.
type example struct{ page, begins, prints string }

// examples are those of the operators' and accountants' pages that one node can answer, in their order.
func examples() []example {
	return []example{
		{"accounting.md", "starling allocate proposal:P-7 5000 EUR", "hard 5000"},
		{"accounting.md", "starling allocate proposal:P-7 50000 core-hours", "core-hours"},
		{"accounting.md", "starling allocate proposal:P-7 200 GPU-hours", "GPU-hours"},
		{"accounting.md", "starling allocate proposal:P-7 --reason", "hard 4000"},
		{"accounting.md", "starling enrol proposal:P-7", "surveys"},
		{"accounting.md", "starling rates set", "JPY"},
		{"accounting.md", "starling correct REF", ""},
		{"accounting.md", "starling refund REF", ""},
		{"accounting.md", "starling dispute REF --reason", ""},
		{"accounting.md", "starling dispute REF --answer", ""},
		{"accounting.md", "starling discount REF", ""},
		{"accounting.md", "starling charges --proposal", "uksrc"},
		{"accounting.md", "starling grantors set", "uksrc"},
		{"reports.md", "starling pledge --period", "1,500,000 core-hours"},
		{"reports.md", "starling report --period 2026B", "1,500,000"},
		{"reports.md", "starling report --period 2026-11", ""},
		{"configure.md", "starling config check -f", ""},
		{"configure/federation.md", "starling keygen ca --out", ""},
		{"configure/federation.md", "starling keygen node uksrc", ""},
		{"configure/federation.md", "starling keygen gossip --out", ""},
		{"configure/machines.md", "starling keygen executor", "lab-7"},
		{"configure/policy.md", "starling policy check -f request.yaml --as alice --groups", "YES"},
		{"configure/policy.md", "starling policy check -f request.yaml --as alice --config", "YES"},
		{"configure/stores.md", "starling audit --action stage-in", ""},
		{"reference/http-options.md", "curl -H 'Content-Type: application/json'", "held"},
		{"accounting.md", "starling grantors require on", "need a grant"},
	}
}

const examplesNeed = `echo 'executable: {kind: process, command: ["true"]}' >request.yaml
starling init --dir etc --name uksrc --url localhost --issuer https://127.0.0.1:1/ >&2; cp etc/site.yaml starling.yaml
starling run --proposal P-7 -- true >&2
starling history -o json | jq -r '.. | .historyRef? // empty' | head -1
starling run --detach --start now+1h/P1D -- true
starling report -o json | jq -r '.period.name? // .period'`

func TestPromise27TheOperatorsExamplesWork(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	require.NoError(t, errors.Join(os.Mkdir(dir+"/bin", 0o755), launch.Build(t.Context(), dir+"/bin/starling")))
	node, err := launch.NewNode(dir+"/bin/starling", "uksrc", dir+"/node")
	require.NoError(t, err)
	require.NoError(t, errors.Join(node.Start(), node.Ready(t.Context())))
	defer func() { assert.NoError(t, node.Stop(timeout)) }()
	shell := func(line string) *exec.Cmd {
		ctx, cancel := context.WithTimeout(t.Context(), timeout)
		t.Cleanup(cancel)
		command := exec.CommandContext(ctx, "bash", "-ec", line)
		command.Dir, command.Env = dir, []string{"HOME=" + dir, "PATH=" + dir + "/bin:/usr/bin:/bin", "STARLING_NODE=" + node.URL}
		return command
	}
	printed, err := shell(examplesNeed).Output()
	require.NoError(t, err)
	made := strings.Fields(string(printed))
	require.Len(t, made, 3)
	here := strings.NewReplacer("REF", made[0], "UUID", made[1], "2026B", made[2], "http://127.0.0.1:7733", node.URL, "/etc/starling", "etc", "uksrc jpsrc", "uksrc")
	for _, e := range examples() {
		typed, err := manual.Command(e.page, e.begins)
		require.NoError(t, err)
		said, err := shell(here.Replace(typed)).CombinedOutput()
		assert.NoError(t, err, "%s: %s\n%s", e.page, typed, said)
		assert.Contains(t, strings.Join(strings.Fields(string(said)), " "), e.prints, "%s: %s", e.page, typed)
	}
}
