// Package stages holds the scripts that run the stages of .ci/run, `make verify` and `make test-long`, and their tests.
package stages

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// makefile has stages that note in bin/made that they have run.
const makefile = `
green:
	@echo $@ >>bin/made
red scarlet:
	@echo $@ >>bin/made; echo "--- FAIL: Test_$@"; false
flaky:
	@echo $@ >>bin/made; test -e bin/mended
skipping:
	@printf '%s\n' "=== RUN   TestFlush" "    a_test.go:1: this machine doesn't tell what is flushed" \
		"    a_test.go:2: this machine doesn't tell what is flushed" "--- SKIP: TestFlush (0.00s)" \
		"=== RUN   TestSlurm" "    b_test.go:1: sbatch is not installed" "no newline--- SKIP: TestSlurm (0.00s)"
editing:
	@touch new.go
packages:
	@for n in $$(seq 12); do printf 'ok  \tstarling/p%s\t%s.2s\n' $$n $$n; done; printf 'FAIL\tstarling/broken\t99.0s\n'; false
`

// A checkout has that Makefile.
type checkout struct {
	t   *testing.T
	dir string
}

func newCheckout(t *testing.T) checkout {
	c := checkout{t, t.TempDir()}
	require.NoError(t, os.Mkdir(filepath.Join(c.dir, "bin"), 0o755))
	c.write("Makefile", makefile)
	c.write(".gitignore", "/bin/\n")
	return c
}

func (c checkout) write(name, text string) {
	require.NoError(c.t, os.WriteFile(filepath.Join(c.dir, name), []byte(text), 0o644))
}

// commit commits all files, and returns the commit as a line.
func (c checkout) commit() string {
	git := exec.Command("sh", "-ec", "git init -q; git add .; git -c user.name=t -c user.email=t@example.org commit -q --allow-empty -m t; git rev-parse HEAD")
	git.Dir, git.Env = c.dir, c.environment()
	commit, err := git.Output()
	require.NoError(c.t, err)
	return string(commit)
}

// environment lacks the developer's settings of git.
func (c checkout) environment() []string {
	return []string{"PATH=" + os.Getenv("PATH"), "HOME=" + filepath.Join(c.dir, "bin")}
}

// run returns the script's output, and the stages that it has made.
func (c checkout) run(arguments ...string) (output string, made []string, err error) {
	script, err := filepath.Abs("run.sh")
	require.NoError(c.t, err)
	c.write("bin/made", "")
	command := exec.CommandContext(c.t.Context(), script, arguments...)
	command.Dir, command.Env = c.dir, c.environment()
	printed, err := command.CombinedOutput()
	return string(printed), strings.Fields(c.read("bin/made")), err
}

func (c checkout) read(name string) string {
	text, _ := os.ReadFile(filepath.Join(c.dir, name))
	return string(text)
}

func TestEveryRedStageIsReportedAndNoneIsRetried(t *testing.T) {
	output, made, err := newCheckout(t).run("red", "green", "scarlet")
	require.Error(t, err)
	assert.Equal(t, []string{"red", "green", "scarlet"}, made)
	assert.Regexp(t, `(?s)--- FAIL: Test_red.*--- FAIL: Test_scarlet.*\ngreen +passed .*\nFAILED: red scarlet\n$`, output)
}

func TestATestThatSkipsItselfFailsItsStage(t *testing.T) {
	output, _, err := newCheckout(t).run("skipping")
	require.Error(t, err)
	assert.Contains(t, output, "--- SKIP: TestSlurm\n    b_test.go:1: sbatch is not installed\nthese tests have not run")
	assert.NotContains(t, output, "TestFlush")
}

func TestTheTenDearestPackagesAreListed(t *testing.T) {
	output, _, _ := newCheckout(t).run("packages")
	want := "== the dearest packages\n    99 s  starling/broken in packages\n"
	for n := 12; n > 3; n-- {
		want += fmt.Sprintf("%6d s  starling/p%d in packages\n", n, n)
	}
	assert.Contains(t, output, want+"== all stages")
}

func TestOnlyStagesThatHaveNotPassedOnThisCommitAreRepeated(t *testing.T) {
	c := newCheckout(t)
	commit := c.commit()
	verify := func(want ...string) error {
		t.Helper()
		output, made, err := c.run("--record", "bin/verify", "flaky", "green")
		assert.ElementsMatch(t, want, made, output)
		return err
	}
	require.Error(t, verify("flaky", "green"))
	assert.Equal(t, commit, c.read("bin/verify/green"))
	assert.NoFileExists(t, filepath.Join(c.dir, "bin/verify/flaky"))

	c.write("bin/mended", "")
	require.NoError(t, verify("flaky"))
	require.NoError(t, verify())

	commit = c.commit()
	require.NoError(t, verify("flaky", "green"))
	assert.Equal(t, commit, c.read("bin/verify/flaky"))
}

func TestNoCommitGetsCreditForUncommittedChanges(t *testing.T) {
	c := newCheckout(t)
	c.commit()
	output, _, err := c.run("--record", "bin/verify", "editing")
	require.Error(t, err)
	assert.Contains(t, output, "the checkout has changed")
	assert.NoFileExists(t, filepath.Join(c.dir, "bin/verify/editing"))

	output, made, err := c.run("--record", "bin/verify", "green")
	require.Error(t, err)
	assert.Empty(t, made)
	assert.Regexp(t, `(?s)new\.go.*commit them`, output)
}
