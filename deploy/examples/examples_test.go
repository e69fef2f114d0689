// Package examples holds no code, only the tests that keep the examples true.
package examples

import (
	"bytes"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	core "k8s.io/api/core/v1"
	"sigs.k8s.io/yaml"

	"starling/accounting"
	"starling/api/ivoa"
	"starling/deploy/test/launch"
	"starling/node/config"
	"starling/scheduling"
)

// Nothing in an example is misspelt: an unknown property would be a notice.
func TestEveryExampleRequestIsUnderstoodWhole(t *testing.T) {
	var found []string
	for _, pattern := range []string{"*.yaml", "*/*.yaml"} {
		paths, err := filepath.Glob(pattern)
		require.NoError(t, err)
		found = append(found, paths...)
	}
	require.Contains(t, found, "hubble/request.yaml")
	for _, path := range found {
		if path == "starling.yaml" || filepath.Dir(path) == "sites" {
			continue
		}
		body, err := os.ReadFile(path)
		require.NoError(t, err)
		understoodWhole(t, path, body)
	}
}

// The requests of the astronomers' pages are examples, too. Some show only what they read.
func TestTheRequestsOfTheAstronomersPagesAreUnderstoodWhole(t *testing.T) {
	for _, page := range []string{"docs/use/requests.md", "docs/reference/catalogues.md", "docs/reference/several-machines.md"} {
		text, err := os.ReadFile("../../" + page)
		require.NoError(t, err)
		requests := regexp.MustCompile("(?s)```yaml\n(.*?)```").FindAllSubmatch(text, -1)
		require.NotEmpty(t, requests, "%s has no request", page)
		for _, request := range requests {
			if bytes.HasPrefix(request[1], []byte("data:")) || bytes.HasPrefix(request[1], []byte("compute:")) {
				request[1] = append([]byte("executable: {kind: process, command: [wc]}\n"), request[1]...)
			}
			understoodWhole(t, page, request[1])
		}
	}
}

// sitesManual returns the pages on installing, configuring and operating a node, and the given ones.
func sitesManual(t *testing.T, others ...string) []string {
	pages := append(others, "configure.md", "install.md")
	for _, folder := range []string{"configure", "operate"} {
		found, err := fs.Glob(os.DirFS("../../docs"), folder+"/*.md")
		require.NoError(t, err)
		pages = append(pages, found...)
	}
	return pages
}

// Whatever the manual for sites shows in YAML is a part of a configuration, but for the files of others.
func TestEveryExampleOfTheSitesManualLoads(t *testing.T) {
	loaded := 0
	for _, page := range sitesManual(t, "executor.md", "accounting.md", "archive.md", "brokers.md", "trust.md") {
		text, err := os.ReadFile("../../docs/" + page)
		require.NoError(t, err)
		for _, example := range regexp.MustCompile("(?s)```yaml\n(.*?)```").FindAllSubmatch(text, -1) {
			switch {
			case bytes.HasPrefix(example[1], []byte("- hosts:")):
				var playbook []map[string]any
				require.NoError(t, yaml.Unmarshal(example[1], &playbook), page)
			case bytes.HasPrefix(example[1], []byte("nodeSelector:")):
				require.NoError(t, yaml.UnmarshalStrict(example[1], new(core.PodSpec)), page)
			default:
				c := configured(t, example[1])
				assert.Empty(t, c.Warnings(), "%s", example[1])
			}
			loaded++
		}
	}
	assert.Greater(t, loaded, 30)
}

// The commands that operators copy from the manual have the flags that they are given.
func TestTheCommandsOfTheSitesManualAreThere(t *testing.T) {
	program, typed := filepath.Join(t.TempDir(), "starling"), 0
	require.NoError(t, launch.Build(t.Context(), program))
	for _, page := range sitesManual(t, "alerts.md", "telescope.md") {
		text, err := os.ReadFile("../../docs/" + page)
		require.NoError(t, err)
		lines := strings.ReplaceAll(string(text), "\\\n", " ")
		for _, line := range regexp.MustCompile(`(?m)^ *(?:\$ )?(starling [a-z].*)$`).FindAllStringSubmatch(lines, -1) {
			command, _, _ := strings.Cut(line[1], " -- ")
			command, _, _ = strings.Cut(command, "  #")
			command, _, _ = strings.Cut(command, " > ")
			// After a script's name, --help would be an argument of the script.
			words := regexp.MustCompile(`^starling((?: [a-z][a-z-]*)+) (.*)`).FindStringSubmatch(strings.TrimSuffix(strings.TrimSpace(command), "&") + " ")
			require.NotNil(t, words, "%s: %s", page, command)
			said, err := exec.CommandContext(t.Context(), "sh", "-c", program+words[1]+" --help "+words[2]).CombinedOutput()
			assert.NoError(t, err, "%s: %s\n%s", page, command, said)
			typed++
		}
	}
	assert.Greater(t, typed, 20)
}

// configured loads a part of a configuration, with what a part may lack.
func configured(t *testing.T, part []byte) config.Config {
	t.Helper()
	indentation := part[:len(part)-len(bytes.TrimLeft(part, " "))] // of an example in a list
	text := strings.ReplaceAll("\n"+string(part), "\n"+string(indentation), "\n")
	has := func(key string) bool { return regexp.MustCompile(`(?m)^` + key + `:`).MatchString(text) }
	if !has("url") {
		text += "\nurl: https://broker.example.org\n"
	}
	if !has("localUsers") && strings.Contains(text, "asUser: true") {
		text += "localUsers: {map: /etc/starling/users.map}\n"
	}
	if !has("auth") && has("dataTokens") {
		text += "auth:\n  issuers: [{url: https://iam.example.org, exchange: {clientID: x, secretFile: x}}]\n"
	}
	if has("auth") && !strings.Contains(text, "\n  roles:") {
		text = strings.Replace(text, "auth:\n", "auth:\n  roles: [{role: user, user: \"*\"}]\n", 1)
	}
	path := filepath.Join(t.TempDir(), "part.yaml")
	require.NoError(t, os.WriteFile(path, []byte(text), 0o600))
	c, err := config.Load(config.Sources{File: path, Host: "elsewhere"})
	require.NoError(t, err, "%s", text)
	return c
}

func understoodWhole(t *testing.T, name string, body []byte) {
	t.Helper()
	var request ivoa.ExecutionRequest
	notices, err := ivoa.Decode(ivoa.YAML, body, ivoa.DefaultLimits(), &request)
	require.NoError(t, err, name)
	assert.Empty(t, notices, name)
	require.NotNil(t, request.Executable, name)
	for _, kind := range unknownKinds(&request) {
		assert.Fail(t, "nobody knows this kind", "%s: %s", name, kind)
	}
}

// unknownKinds lists the kinds of a request that the standard's types don't have.
func unknownKinds(r *ivoa.ExecutionRequest) []string {
	all := []any{r.Executable, r.Compute}
	if r.Compute != nil {
		for _, v := range r.Compute.Mounted().Volumes {
			all = append(all, v)
		}
	}
	for _, s := range r.Storage {
		all = append(all, s)
	}
	for _, d := range r.Data {
		all = append(all, d)
	}
	for _, c := range r.Costs {
		all = append(all, c)
	}
	var unknown []string
	for _, component := range all {
		if name := fmt.Sprintf("%T", component); strings.Contains(name, "Unknown") {
			unknown = append(unknown, fmt.Sprintf("%+v", component))
		}
	}
	return unknown
}

// Each site of the demonstration is a configuration of its own name.
func TestTheSitesOfTheDemonstrationAreGood(t *testing.T) {
	paths, err := filepath.Glob("sites/*.yaml")
	require.NoError(t, err)
	require.Len(t, paths, 3)
	for _, path := range paths {
		text, err := os.ReadFile(path)
		require.NoError(t, err)
		served := filepath.Join(t.TempDir(), filepath.Base(path))
		require.NoError(t, os.WriteFile(served, []byte(strings.ReplaceAll(string(text), "DATA", "http://127.0.0.1:1")), 0o600))
		c, err := config.Load(config.Sources{File: served, Host: "elsewhere", Flags: []config.Flag{{Name: "--dev", Key: "dev", Value: "true"}}})
		require.NoError(t, err)
		assert.Equal(t, strings.TrimSuffix(filepath.Base(path), ".yaml"), c.Name)
		assert.Len(t, c.StorageElements, 1)
	}
}

func TestTheExampleConfigurationIsGood(t *testing.T) {
	c, err := config.Load(config.Sources{File: "starling.yaml", Host: "elsewhere", Serve: true})
	require.NoError(t, err)
	assert.Equal(t, "jodrell", c.Name)

	costs, err := c.Tariff.Costs()
	require.NoError(t, err)
	tuesday := time.Date(2026, 11, 17, 0, 0, 0, 0, time.UTC)
	work := accounting.Work{
		Owners: accounting.Owners{Programme: accounting.Party{ID: "commissioning"}},
		Size:   accounting.Footprint{Resources: scheduling.Resources{Cores: 10, Memory: 100, Storage: 240}},
	}
	for hour, want := range map[int]string{2: "0.075", 12: "0.225"} { // by night, by day
		work.Start = tuesday.Add(time.Duration(hour) * time.Hour)
		work.End = work.Start.Add(time.Hour)
		work.Usage, err = work.Size.Usage(time.Hour)
		require.NoError(t, err)
		bill, err := costs.Charge(work)
		require.NoError(t, err)
		half := bill.Discounts[0].Off
		assert.Equal(t, want, string(bill.Charges[0].Amount.Format("GBP")))
		assert.Equal(t, bill.Charges[0].Amount, 2*half.Amount)
	}
}
