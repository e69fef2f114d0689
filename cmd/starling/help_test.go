package main

import (
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/cmd/starling/commands"
)

func TestHelpFitsAScreenAndLeadsToAllCommands(t *testing.T) {
	help := starling(t, "http://127.0.0.1:1", "--help").out
	assert.LessOrEqual(t, strings.Count(help, "\n"), 24)
	assert.Len(t, regexp.MustCompile(`(?m)^  [a-z]+  +[A-Z]`).FindAllString(help, -1), 12, help)
	assert.Contains(t, help, "`starling commands`")

	all := starling(t, "http://127.0.0.1:1", "commands").out
	for _, cmd := range commands.Tree().Commands() {
		assert.Equal(t, !cmd.Hidden, strings.Contains(all, "\n  "+cmd.Name()+" "), cmd.Name())
	}
}

func TestTheCommonFlagsOfAJobFitOneScreen(t *testing.T) {
	for _, command := range []string{"run", "offers", "exec"} {
		help := starling(t, "http://127.0.0.1:1", command, "--help").out
		assert.Less(t, strings.Count(help, "\n"), 24, command)
		assert.NotRegexp(t, `.{81}`, help)
		assert.Regexp(t, `--memory SIZE .*default: 1 GiB`, help)
		assert.Contains(t, help, "`starling help "+command+"`")
	}
}

func TestTheHelpCommandAndAPipeGetAllFlagsByTopic(t *testing.T) {
	help := starling(t, "http://127.0.0.1:1", "help", "run").out
	assert.Contains(t, help, "\nArrays and dependencies:\n      --array ")
	a, piped, _ := testApp(t, "http://127.0.0.1:1")
	a.OutWidth = 0
	require.Zero(t, execute(t.Context(), a, []string{"run", "--help"}))
	assert.Equal(t, help, piped.String())
}

func TestGlobalFlagsTakeOneLine(t *testing.T) {
	assert.Regexp(t, "\nGlobal Flags: .*`starling commands`.*\n$", starling(t, "http://127.0.0.1:1", "logs", "--help").out)
	assert.Contains(t, starling(t, "http://127.0.0.1:1", "commands").out, "--token-file")
	assert.Contains(t, starling(t, "http://127.0.0.1:1", "issuer", "keys", "--help").out, "--data string", "a parent's flag is not global")
}

func TestSynonymsSendTheSameRequest(t *testing.T) {
	requests := func(line string) (sent []string) {
		var mu sync.Mutex
		node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			mu.Lock()
			defer mu.Unlock()
			sent = append(sent, r.URL.String())
			w.WriteHeader(http.StatusBadRequest)
		}))
		got := starling(t, node.URL, strings.Fields(line)...)
		node.Close()
		require.NotEmpty(t, sent, got.err)
		return sent
	}
	for line, synonym := range map[string]string{
		"jobs --user bob":                      "sessions --owner bob",
		"jobs --phase COMPLETED,waiting":       "jobs --phase done,Queued",
		"jobs --phase waiting":                 "jobs --phase despatched",
		"cancel --user bob --phase waiting":    "cancel --user bob --phase queued",
		"history --site dev --phase completed": "history --at dev --phase done",
		"history --job fit":                    "history --session fit",
		"statement --jobs":                     "statement --sessions",
	} {
		assert.Equal(t, requests(line), requests(synonym), synonym)
	}
}
