package page

import (
	"encoding/json"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/client"
	"starling/deploy/test/browser"
)

// The command line, the page and Python give the same facts of what is left: after a job, an array and a rerun.
func TestWhatIsLeftHasOneAnswer(t *testing.T) {
	node := sites.Nodes[0].URL
	tab := open(t, node+"/#costs/proposal:thrift")
	// words runs a client, and returns its output on one line.
	words := func(command ...string) string {
		typed := exec.Command(command[0], command[1:]...)
		typed.Env = append(os.Environ(), "STARLING_NODE="+node, "HOME="+t.TempDir(), "PYTHONPATH=../../../api/python")
		out, err := typed.CombinedOutput()
		require.NoError(t, err, "%s", out)
		return strings.Join(strings.Fields(string(out)), " ")
	}
	atTerminal := func(line string) string {
		return words("script", "-qec", "stty cols 80; "+program+" "+line, os.DevNull)
	}
	starling(t, "allocate", "proposal:thrift", "50", "--reason", "a test")
	var budget client.Budget
	for _, line := range []string{
		"run --site a --proposal thrift --name thrift-job -- true",
		"run --site a --proposal thrift --name thrift-array --array 1-3 -- sleep 0.3", // long enough to cost something
		"rerun thrift-job",
	} {
		starling(t, strings.Fields(line)...)
		var list client.BudgetList
		require.Eventually(t, func() bool {
			err := json.Unmarshal([]byte(starling(t, "budgets", "-o", "json")), &list)
			return err == nil && list.Budgets[0].Held == "0"
		}, browser.Patience, 50*time.Millisecond)
		budget = list.Budgets[0]
		assert.Regexp(t, "^thrift has used "+budget.Round(budget.Charged)+` of 50 EUR \(0 %\), until `, list.Answer)
		assert.Regexp(t, `^\Q`+list.Answer+`\E .* 50 EUR `+budget.Round(budget.Charged)+` 0 0 50 \S+$`, atTerminal("budgets"))
		assert.Equal(t, list.Answer, words("python3", "-B", "-c", "import starling; print(starling.Client().budget())"))
		tab.See(t, browser.Reload(), until(says(".allocation dd", budget.Round(budget.Charged)+" (0\u00a0%)")))
	}
	assert.Regexp(t, "^OWNER PERIOD BUDGET LIMIT ALLOCATED CHARGED HELD (NODES )?LEFT ", words(program, "budgets"), "in a pipe")
	assert.Regexp(t, "^statement of .* core-seconds .* monetary", words(program, "statement"), "in a pipe")
	assert.Regexp(t, "^Charged: "+budget.Round(budget.Charged)+" EUR", atTerminal("statement --owner proposal:thrift"))

	tab.See(t, until(says("td a", "thrift-array")))
	rows := browser.Find[[][]string](t, tab, `[...document.querySelectorAll("tr:has([data-name=Held])")].map(r => [...r.cells].map(c => c.innerText))`)
	var ours []string
	var costs []float64
	for _, row := range rows {
		if strings.HasPrefix(row[0], "thrift") {
			ours = append(ours, row[0]+": "+row[1])
		}
		cost, err := strconv.ParseFloat(row[3], 64)
		require.NoError(t, err)
		costs = append(costs, cost)
	}
	assert.ElementsMatch(t, []string{"thrift-job: completed", "thrift-job: completed", "thrift-array: 3 completed"}, ours)
	assert.IsNonIncreasing(t, costs)
	assert.NotEqualValues(t, "0", budget.Charged)
	tab.See(t, do(`document.querySelector('.choice input[value="all"]').click()`), texts(".allocations [data-name=Used]", budget.Round(budget.Charged)))
}
