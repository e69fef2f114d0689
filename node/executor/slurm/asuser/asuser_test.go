//go:build linux

package asuser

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
)

func TestItImportsLittle(t *testing.T) {
	out, err := exec.Command("go", "list", "-deps", "-f", "{{if or (not .Standard) (eq .Name \"net\")}}{{.ImportPath}}{{end}}", "starling/cmd/starling-as-user").Output()
	require.NoError(t, err)
	assert.ElementsMatch(t, []string{
		"golang.org/x/sys/unix", "starling/node/data/atomicfile", "starling/node/data/tree",
		"starling/node/executor/slurm/jobscript", "starling/node/executor/slurm/asuser", "starling/cmd/starling-as-user",
	}, strings.Fields(string(out)))
}

func refusedRequests() []Request {
	return []Request{
		{Verb: Remove}, {Verb: Remove, Name: ".."}, {Verb: Put, Name: "a/b"}, {Verb: Signal, ID: "1"},
		{Verb: Get, Name: "a", File: "../b"}, {Verb: Get, Name: "a", File: ".."}, {Verb: Get, Name: "a", File: "b", Offset: -1},
		{Verb: Signal, Cancel: true, ID: "--user=ben"}, {Verb: Signal, Cancel: true}, {Verb: Attach, Name: "a", ID: "1 2"},
		{Verb: Submit, Name: "a", Comment: "a\nb"}, {Verb: Submit, Name: "a", Machines: 1 << 30},
		{Verb: Submit, Name: "a", Options: []string{"--wrap=id"}}, {Verb: Submit, Name: "a", Options: []string{"/tmp/script"}},
		{Verb: Submit, Name: "a", Options: []string{"--output=.profile"}}, {Verb: Estimate, Options: []string{"--mem=1\n--uid=0"}},
		{Verb: Submit, Name: "a", Options: []string{"--nice=2"}}, {Verb: Use, Name: "a"}, {Verb: Use, Name: "a", File: "../.ssh"},
	}
}

func TestARequestHasNoPathAndNoCommand(t *testing.T) {
	parse := func(r Request) error {
		text, err := json.Marshal(r)
		require.NoError(t, err)
		_, err = parseRequest(text, Settings{Arguments: []string{"--nice=1"}})
		return err
	}
	for _, r := range refusedRequests() {
		assert.Error(t, parse(r), "%+v", r)
	}
	assert.NoError(t, parse(Request{Verb: Submit, Name: "a", Options: []string{"--nice=1", "--gres=gpu:a100:2", "--constraint=[a|b]"}}))
}

// Property: a request that is taken names nothing outside its own copy, and gives sbatch nothing but options.
func FuzzParseRequest(f *testing.F) {
	for _, r := range append(refusedRequests(), Request{Verb: Get, Name: "a", File: "stdout", Options: []string{"--mem=1M"}}) {
		text, err := json.Marshal(r)
		require.NoError(f, err)
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		r, err := parseRequest(text, Settings{})
		if err != nil {
			return
		}
		for _, name := range []string{r.Name, r.File, r.ID} {
			assert.True(t, name == "" || filepath.IsLocal(name) && name == filepath.Base(name) && name != "." && name[0] != '-', name)
		}
		assert.True(t, r.Name != "" || r.Verb == Estimate || r.Verb == Signal)
		for _, o := range r.Options {
			assert.True(t, strings.HasPrefix(o, "--") && !strings.ContainsAny(o, "/ \n"), o)
		}
	})
}

func TestADirectoryThatOthersCanEnterIsRefused(t *testing.T) {
	top := t.TempDir()
	check := func(verb Verb, name string) error {
		return (&call{server: &server{Settings: Settings{Directory: filepath.Join(top, name)}}, Request: Request{Verb: verb}}).checkDirectory()
	}
	assert.Error(t, check(Get, "own"), "it may not be mounted")
	require.NoError(t, check(Put, "own"))
	require.NoError(t, os.Symlink("own", filepath.Join(top, "link")))
	assert.Error(t, check(Put, "link"))
	require.NoError(t, os.Chmod(filepath.Join(top, "own"), 0o750))
	assert.Error(t, check(Put, "own"))
}

func TestPromise9OnlyAPersonsLoginRunsJobs(t *testing.T) {
	for login, uid := range map[string]int{"root": 0, "daemon": 1, "munge": 999, "nobody": 65534, "starling": 5000, "starling-slurm": 5001} {
		assert.Error(t, CheckUser(login, uid), login)
	}
	assert.NoError(t, CheckUser("ada", 1000))

	commands := t.TempDir()
	for uid, isRefused := range map[int]bool{os.Getuid(): true, os.Getuid() + 1: false} {
		require.NoError(t, os.WriteFile(commands+"/scontrol", fmt.Appendf(nil, "#!/bin/sh\necho 'SlurmUser   = slurm(%d)'", uid), 0o755))
		c := &call{server: &server{Settings: Settings{Commands: commands}}}
		assert.Equal(t, isRefused, c.refuseSlurmUser(t.Context()).IsFinal)
	}
}

func TestSettingsAreReadAsTheyAreTyped(t *testing.T) {
	s, err := parseSettings("\ufeff# for jobs\r\nDirectory = /scratch/{login}/.starling/\r\n\r\nprogram=/apps/starling\nargument=--nice=1\nvariable=A=b c")
	require.NoError(t, err)
	assert.Equal(t, Settings{
		Directory: "/scratch/{login}/.starling", Program: "/apps/starling", Commands: "/usr/bin", Arguments: []string{"--nice=1"}, Variables: []string{"A=b c"},
	}, s)
	for text, complaint := range map[string]string{
		"program=/a": "needs the lines", "program=/a\ndirectory=/scratch": "{login}", "\ndirectory: /a": "line 2", `program="/a"`: "without quotes",
	} {
		_, err := parseSettings(text)
		assert.ErrorContains(t, err, complaint)
	}
}

func TestSettingsThatAnotherUserCanChangeAreRefused(t *testing.T) {
	file := filepath.Join(t.TempDir(), "as-user.conf")
	require.NoError(t, os.WriteFile(file, []byte("directory=/{login}\nprogram=/a"), 0o644))
	require.NoError(t, os.Chmod(file, 0o664))
	_, err := ReadSettings(file)
	assert.ErrorContains(t, err, "only root may change")
}
