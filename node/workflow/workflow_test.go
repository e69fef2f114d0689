package workflow

import (
	"context"
	"os/exec"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"starling/api/ivoa"
	"starling/federation/identity"
)

func TestKnownEnginesAreWellDescribed(t *testing.T) {
	for _, e := range Complete(nil) {
		member, err := e.Check()
		assert.NoError(t, err, "%s: %s", e.Name, member)
	}
}

func TestASiteSaysOnlyWhatDiffers(t *testing.T) {
	engines := Complete([]Engine{
		{Name: "nextflow", Type: "NFL", Command: []string{"nextflow", "run", "{workflow}"}},
		{Name: "snakemake", Environment: map[string]string{"PYTHONPATH": "/opt/py-tes"}},
	})
	require.Len(t, engines, 5)
	assert.Equal(t, "nextflow", engines[0].Name)
	assert.Equal(t, "SMK", engines[1].Type)
	assert.Equal(t, map[string]string{"PYTHONPATH": "/opt/py-tes", "TES_TOKEN": "{token}"}, engines[1].Environment)
	assert.True(t, engines[1].SendsSteps())
	assert.False(t, engines[2].SendsSteps(), "cwltool runs the steps itself")
}

func TestADescriptionIsChecked(t *testing.T) {
	good := Engine{Name: "x", Type: "X", Command: []string{"x", "{workflow}"}}
	for want, spoil := range map[string]func(*Engine){
		"no name for an engine":           func(e *Engine) { e.Name = "my engine" },
		"say which language":              func(e *Engine) { e.Type = "" },
		"say how it is started":           func(e *Engine) { e.Command = nil },
		"can only stand in environment":   func(e *Engine) { e.Command = []string{"x", "{workflow}", "--token={token}"} },
		"{work} means nothing here":       func(e *Engine) { e.Command = []string{"x", "{workflow}", "{work}"} },
		"these go from 1 to 255":          func(e *Engine) { e.Exits = map[string]string{"1) rm": "x"} },
		"wouldn't know what to run":       func(e *Engine) { e.Command = []string{"x"} },
		"must be a word by itself":        func(e *Engine) { e.Command = []string{"x", "{workflow}", "a{options}"} },
		"is no name for an environment v": func(e *Engine) { e.Environment = map[string]string{"A=B": "c"} },
	} {
		e := good
		spoil(&e)
		_, err := e.Check()
		assert.ErrorContains(t, err, want)
	}
}

func TestTheFirstEngineThatFitsRunsAWorkflow(t *testing.T) {
	engines := Complete(nil)
	for _, c := range []struct {
		asked ivoa.Workflow
		name  string
		why   string
	}{
		{ivoa.Workflow{Type: "cwl"}, "cwltool", ""},
		{ivoa.Workflow{Type: "CWL", TypeVersion: "1.1"}, "cwltool", ""},
		{ivoa.Workflow{Type: "CWL", Containers: ivoa.ContainersHinted}, "cwltool", ""},
		{ivoa.Workflow{Type: "CWL", Containers: ivoa.ContainersRequired}, "cwltool-tes", ""},
		{ivoa.Workflow{Engine: "toil-cwl-runner", Containers: ivoa.ContainersRequired}, "", "toil-cwl-runner runs no containers"},
		{ivoa.Workflow{Engine: "toil-cwl-runner"}, "toil-cwl-runner", ""},
		{ivoa.Workflow{Type: "SMK", TypeVersion: "7.21"}, "snakemake", ""},
		{ivoa.Workflow{Type: "CWL", TypeVersion: "v9"}, "", "cwltool takes the versions v1.0, v1.1, v1.2 of CWL here"},
		{ivoa.Workflow{Type: "WDL"}, "", "no engine for WDL; it has cwltool (CWL), cwltool-tes (CWL), toil-cwl-runner (CWL), snakemake (SMK)"},
		{ivoa.Workflow{Engine: "snakemake", Type: "CWL"}, "", "no engine snakemake for CWL"},
	} {
		e, err := Choose(engines, &c.asked)
		assert.Equal(t, c.name, e.Name)
		if c.why != "" {
			assert.ErrorContains(t, err, c.why)
		}
	}
	_, err := Choose(nil, &ivoa.Workflow{Type: "CWL"})
	assert.ErrorContains(t, err, "has no engine for workflows")
}

func TestTheTokenIsInSecretsAlone(t *testing.T) {
	for _, e := range Known() {
		start := &Start{Engine: e, TES: "http://node", Token: "t0ken", Cores: 2}
		program, secrets := start.Program(&ivoa.Workflow{URL: ivoa.ParseLocation("a/wf"), Parameters: ivoa.Raw(`{"x": 1}`), EngineParameters: map[string]string{"retries": "3", "-v": "", "-k": "a b"}})
		all := strings.Join(program.Command, "\n")
		assert.NotContains(t, all, "t0ken")
		assert.Contains(t, all, "\n"+e.directory()+"/a/wf")
		assert.Contains(t, all, "\n-k\na b\n-v\n--retries=3")
		assert.Equal(t, `{"x": 1}`, program.Environment["WORKFLOW_PARAMETERS"])
		for name, value := range program.Environment {
			assert.NotContains(t, value, "t0ken", name)
		}
		assert.Equal(t, e.SendsSteps(), len(secrets) == 1)
	}
}

// The program is a shell's: run it, with an engine that fails.
func TestAnExitCodeIsExplained(t *testing.T) {
	e := Engine{Name: "x", Command: []string{"sh", "-c", "exit 33", "{workflow}"}, Exits: map[string]string{"33": "it can't; that's $all"}}
	program, _ := (&Start{Engine: e}).Program(&ivoa.Workflow{URL: ivoa.ParseLocation("wf")})
	script := strings.ReplaceAll(program.Command[2], Results, t.TempDir())
	c := exec.Command("sh", append([]string{"-c", script}, program.Command[3:]...)...)
	said, err := c.CombinedOutput()
	assert.Equal(t, "it can't; that's $all\n", string(said))
	assert.Equal(t, 33, c.ProcessState.ExitCode(), err)
}

func TestAWorkflowOnTheWebIsReadThereOrFetched(t *testing.T) {
	remote := &ivoa.Workflow{URL: ivoa.ParseLocation("https://example.org/flows/Snakefile?x#y")}
	for _, e := range Known() {
		program, _ := (&Start{Engine: e}).Program(remote)
		if e.Fetches() {
			assert.Contains(t, program.Command, e.directory()+"/Snakefile")
			continue
		}
		assert.Contains(t, program.Command, remote.URL.Unredacted())
	}
}

func TestAttachmentsStayInTheirDirectory(t *testing.T) {
	for _, name := range []string{"wf.cwl", "tools/sort.cwl", "a b/ü", "..a"} {
		assert.NoError(t, CheckName(name), name)
	}
	for _, name := range []string{"", ".", "..", "/etc/passwd", "../x", "a/../../x", "a//b", "./a", "a/", "a\x00", ".starling-begun", strings.Repeat("x", 256)} {
		assert.Error(t, CheckName(name), "%q", name)
	}
}

// Property: a token says for which attempt it was made, and no other text does.
func TestATokenIsForOneAttempt(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		key := Key{1}
		id := rapid.Custom(func(t *rapid.T) identity.UUID {
			return identity.UUID(rapid.SliceOfN(rapid.Byte(), 16, 16).Draw(t, "bytes"))
		})
		session, attempt := id.Draw(t, "session"), id.Draw(t, "attempt")
		token := key.token(session, attempt)
		s, a, ok := key.Read(token)
		if !ok || s != session || a != attempt || !IsToken(token) {
			t.Fatal("it isn't read back")
		}
		if _, _, ok := (Key{2}).Read(token); ok {
			t.Fatal("another node believes it")
		}
		at := rapid.IntRange(0, len(token)-1).Draw(t, "at")
		spoilt := []byte(token)
		spoilt[at] ^= byte(rapid.IntRange(1, 127).Draw(t, "with"))
		if _, _, ok := key.Read(string(spoilt)); ok {
			t.Fatalf("%q is believed", spoilt)
		}
	})
}

func TestEnginesAreLookedForWhereTheyAreFound(t *testing.T) {
	configured := []Engine{
		{Name: "there", Type: "A", Command: []string{"sh", "{workflow}"}, Version: []string{"echo", "this is", "1.2.3"}},
		{Name: "lacking", Type: "B", Command: []string{"sh", "{workflow}"}, Needs: []string{"sh", "-c", "echo no Java; false"}},
		{Name: "away", Type: "C", Command: []string{"no-such-engine", "{workflow}"}},
	}
	for _, known := range Known() {
		configured = append(configured, Engine{Name: known.Name, Command: []string{"/nonexistent"}})
	}
	found := Find(t.Context(), configured, noSandbox{})
	require.Len(t, found, 2)
	assert.Equal(t, "1.2.3", found[0].Release)
	require.Len(t, Usable(found), 1)
	assert.Equal(t, "there", Usable(found)[0].Name)
	assert.Equal(t, "its lacking can't be used: no Java", Unusable(found, "B"))
	assert.Empty(t, Unusable(found, "A"))
}

type noSandbox struct{}

func (noSandbox) Environment(map[string]string) map[string]string {
	return map[string]string{"PATH": "/usr/bin:/bin"}
}

func (noSandbox) Command(ctx context.Context, argv []string, _ map[string]string) *exec.Cmd {
	return exec.CommandContext(ctx, argv[0], argv[1:]...)
}
