package skaha

import (
	"encoding/json/v2"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/node/executor/batch"
	"starling/node/executor/executortest"
	"starling/node/executor/skaha/skahatest"
	"starling/node/executor/work"
)

// words are texts in which shells, YAML and Java find something.
var words = rapid.SliceOfN(rapid.Custom(func(t *rapid.T) string {
	text := rapid.OneOf(rapid.String(), rapid.StringMatching(`[ -~\t\n]*`), rapid.StringMatching("[$`\\\\\"' \n\t=-]*")).Draw(t, "text")
	return strings.ReplaceAll(text, "\x00", "")
}), 100, 200)

// A program sees the very words and variables that its user has written, whatever shell the
// image has.
func TestWordsReachTheProgramAsTheyAre(t *testing.T) {
	t.Parallel()
	for _, shell := range [][]string{{"dash"}, {"bash", "--posix"}, {"busybox", "sh"}} {
		for seed := range 5 {
			words := words.Example(seed)
			dir := t.TempDir()
			var variables []string
			for n, value := range words {
				variables = append(variables, fmt.Sprintf("%s%d=%s", []string{"a", "a.b", "A-1", "é"}[n%4], n, value))
			}
			text := script{
				there: dir, job: dir + "/job", owner: os.Getuid(), pace: 10, environment: variables,
				command: append([]string{"/bin/sh", "-c", `printf '%s\0' "$@"; cat /proc/$$/environ`, "sh"}, words...),
			}.String()
			for _, d := range []string{"work", "job/taken"} {
				require.NoError(t, os.MkdirAll(filepath.Join(dir, d), 0o777))
			}
			require.NoError(t, os.WriteFile(filepath.Join(dir, "run"), []byte(text), 0o600))
			require.NoError(t, os.WriteFile(filepath.Join(dir, "job/time"), []byte("60\n"), 0o600))
			out, err := exec.Command(shell[0], append(shell[1:], filepath.Join(dir, "run"))...).CombinedOutput()
			require.NoError(t, err, "%s", out)
			printed, err := os.ReadFile(filepath.Join(dir, work.StdoutFile))
			require.NoError(t, err)
			seen := strings.Split(string(printed), "\x00")
			require.Greater(t, len(seen), len(words))
			assert.Equal(t, words, seen[:len(words)], shell)
			assert.Subset(t, seen[len(words):], variables, shell)
		}
	}
}

func TestTheVariablesOfAnImageReachTheProgram(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	require.NoError(t, os.MkdirAll(filepath.Join(dir, "job/taken"), 0o777))
	text := script{there: dir, job: dir + "/job", start: dir, owner: os.Getuid(), pace: 1, command: []string{"env"}}.String()
	var variables []string
	for _, name := range strings.Fields("root job input start owner code all") {
		variables = append(variables, name+"=image")
	}
	shell := exec.Command("sh", "-c", text)
	shell.Env = append([]string{"PATH=" + os.Getenv("PATH")}, variables...)
	require.NoError(t, shell.Run())
	printed, err := os.ReadFile(filepath.Join(dir, work.StdoutFile))
	require.NoError(t, err)
	assert.Subset(t, strings.Fields(string(printed)), variables)
}

// None of a user's words change the Job that the platform makes of a request.
func FuzzRequests(f *testing.F) {
	s, err := New(Options{Place: Place{URL: "https://canfar.example.org"}, Directory: "/x", Seen: seen})
	require.NoError(f, err)
	f.Add("images.example.org/a:1", "sh", "$x \\ \"\n", "NAME", "value")
	f.Add(`images.example.org/a"]`, "a=b", "", "a.b", "=")
	f.Fuzz(func(t *testing.T, location, first, second, name, value string) {
		executable, err := json.Marshal(map[string]any{
			"kind": ivoa.KindDockerContainer, "image": map[string]any{"locations": []string{location}}, "command": []string{first, second}, "environment": map[string]string{name: value},
		})
		if err != nil {
			return
		}
		d := executortest.Despatch("a", executable)
		job := &batch.Job{Name: "job-1", Run: d.Sequence[0].Run, Attempt: &work.Attempt{Area: &work.Area{}, Despatch: d, State: &work.State{}, Dir: "/x/a.1"}}
		form, _, err := s.request(job, &about{choices: choices{cores: []int64{2}, memory: []int64{4}}, hosts: []string{skahatest.Host}})
		if err != nil {
			return
		}
		got, err := skahatest.Words(form.Get("image"), form.Get("cmd"), form.Get("args"))
		require.NoError(t, err)
		assert.Equal(t, []string{form.Get("image"), "sh", seen + "/a.1/job-1/run"}, got)
		assert.True(t, strings.HasPrefix(got[0], skahatest.Host+"/"), got[0])
		assert.Empty(t, form["env"])
	})
}

// Whatever the platform answers, or a program has written, is read or refused.
func FuzzAnswers(f *testing.F) {
	for _, text := range []string{
		`[{"id":"a","name":"n","type":"headless","status":"Running","startTime":"2026-12-21T10:00Z","requestedRAM":"8G","requestedCPUCores":2}]`,
		`{"cores":{"options":[1,2]},"memoryGB":{"options":[4]},"gpus":{"options":[]}}`, `{"cores":{"requestedCPUCores":310.5,"cpuCoresAvailable":1200},"ram":{"requestedRAM":"2100G","ramAvailable":"9T"}}`,
		"0m0.01s 0m0.00s\n1m2,50s 0m0.50s\nkilled 1\nexit 137\n", "TYPE   REASON   MESSAGE\nWarning   Failed   Failed to pull image: not found   x   y",
		`<capabilities><capability standardID="http://www.opencadc.org/std/platform#session-1"><interface><accessURL>https://x/v1/session</accessURL><securityMethod standardID="ivo://ivoa.net/sso#token"/></interface></capability></capabilities>`,
	} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		all, _ := recordsOf(text)
		for _, r := range all {
			_, _, _ = r.phase(), r.started(), amountOf(string(r.Memory))
		}
		if c, err := choicesOf(text); err == nil {
			cores, memory, _, err := c.hold(despatch.Capacity{Cores: 2, Memory: 3})
			assert.True(t, err != nil || cores >= 2 && memory >= 3)
		}
		if l, err := loadOf(text); err == nil {
			all, free := l.cores.within(0)
			assert.True(t, all >= 0 && free >= 0 && free <= all, "%+v", l)
		}
		if r, whole := resultOf(text); whole {
			assert.True(t, r.code >= 0 && r.code <= 255)
		}
		if at, err := serviceOf(text); err == nil {
			assert.NotEmpty(t, at.sessions)
		}
		reason, hopeless := whyWaiting(eventsOf(text))
		assert.True(t, !hopeless || reason != "")
		assert.NotContains(t, reason, "\n")
		_, _ = whyKilled(eventsOf(text))
		_ = lookUp(text, "x")
	})
}
