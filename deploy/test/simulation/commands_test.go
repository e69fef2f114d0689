package simulation

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/cobra"
	"github.com/stretchr/testify/assert"

	"starling/cmd/starling/commands"
)

// jobCommand is a command line that names a job, and what it must do to any job in a phase.
//
// In line, JOB is the job's id or its name, SPARE the id of a second job with the same past, and DIR an empty directory.
// In the answers, ID and SITE are the job's, and RESULT is what it has printed and written.
type jobCommand struct {
	phase, line string
	want        answer
	lost        answer // in place of want, if the job's site is lost
	pending     answer // in place of want, if the job is a run before its turn
	byOperator  bool
	once        bool // it can't be repeated, so it isn't tried with the job's name too
	// copied says that c can answer when the job's site is lost, since a job there has read its results.
	copied bool
}

// answer is an exit status, and a pattern for the output.
type answer struct {
	status  int
	pattern string
}

func prints(pattern string) answer  { return answer{0, pattern} }
func refuses(pattern string) answer { return answer{1, pattern} }

var (
	resultsLost  = refuses("results.* SITE")
	notSubmitted = refuses("can only be held, released or cancelled")
	siteLost     = refuses("SITE")
)

// jobCommands are typed in this order. The jobs that they submit are checked by their tags.
var jobCommands = []jobCommand{
	{phase: "WAITING", line: "jobs JOB", want: prints("WAITING")},
	{phase: "WAITING", line: "explain JOB", want: prints("job ID at SITE: WAITING")},
	{phase: "WAITING", line: "logs JOB", want: prints("^(!.*)?$")},
	{phase: "WAITING", line: "provenance JOB", want: refuses("has not ended|has never started")},
	{phase: "WAITING", line: "history JOB", want: refuses("no attempt at job ID")},
	{phase: "WAITING", line: "rerun --detach JOB", want: refuses("ID is WAITING")},
	{phase: "WAITING", line: "hold JOB", want: prints("held")},
	{phase: "WAITING", line: "jobs JOB -o json", want: prints(`"reason": ?"held"`)},
	{phase: "WAITING", line: "change SPARE --memory 2", once: true, want: prints("memory 2 GiB"), pending: notSubmitted},
	{phase: "WAITING", line: "release JOB", want: prints("released")},
	{phase: "WAITING", line: "front JOB", want: refuses("only operators"), pending: notSubmitted},
	{phase: "WAITING", line: "front JOB", byOperator: true, want: prints("front"), pending: notSubmitted},
	{phase: "WAITING", line: "change JOB --memory 9999", want: refuses("no site would"), pending: notSubmitted},
	{phase: "WAITING", line: "extend JOB 1m", want: prints(""), pending: notSubmitted},
	{phase: "WAITING", line: "reject JOB", want: refuses("WAITING")},
	{phase: "WAITING", line: "share JOB", want: prints("P-1"), pending: notSubmitted},
	{phase: "WAITING", line: "run --detach --site c --after JOB -- sim follower 1s", want: prints("")},
	{phase: "WAITING", line: "run --detach --site c --data session:JOB -- sim reader 1s", want: prints("")},
	{phase: "WAITING", line: "cancel SPARE", once: true, want: prints("CANCELLED")},
	{phase: "WAITING", line: "wait SPARE", once: true, want: refuses("CANCELLED")},

	{phase: "RUNNING", line: "jobs JOB -o json", want: prints(`"sharedWith": ?"P-1"`)},
	{phase: "RUNNING", line: "unshare JOB", want: prints("")},
	{phase: "RUNNING", line: "explain JOB", want: prints("job ID at SITE: RUNNING")},
	{phase: "RUNNING", line: "extend JOB 1m", want: prints("")},
	{phase: "RUNNING", line: "change JOB --memory 2", want: refuses("only a job that waits")},
	{phase: "RUNNING", line: "hold JOB", want: refuses("only a waiting job")},
	{phase: "RUNNING", line: "connect JOB", want: refuses("ID is RUNNING and has no connector")},
	{phase: "RUNNING", line: "shell JOB -- true", want: answer{125, "executor"}}, // the simulated one has none
	{phase: "RUNNING", line: "run --detach --site c --after-any JOB -- sim follower 1s", want: prints("")},
	{phase: "RUNNING", line: "wait JOB", want: prints("COMPLETED")},

	{phase: "COMPLETED", line: "wait JOB -o json", want: prints(`"exitCode": ?0`)},
	{phase: "COMPLETED", line: "jobs JOB", want: prints("COMPLETED"), lost: prints("COMPLETED.*results.* SITE")},
	{phase: "COMPLETED", line: "watch JOB", want: prints("COMPLETED"), lost: prints("results.* SITE")},
	{phase: "COMPLETED", line: "explain JOB", want: prints("job ID at SITE: COMPLETED")},
	{phase: "COMPLETED", line: "history JOB", want: prints("ID")},
	{phase: "COMPLETED", line: "history --session JOB", want: prints("COMPLETED")},
	{phase: "COMPLETED", line: "logs JOB", want: prints("RESULT"), lost: resultsLost},
	{phase: "COMPLETED", line: "logs --follow JOB", want: prints("RESULT"), lost: resultsLost},
	{phase: "COMPLETED", line: "files JOB", want: prints("result"), lost: resultsLost},
	{phase: "COMPLETED", line: "provenance JOB", want: prints("urn:uuid:ID"), lost: resultsLost, copied: true},
	{phase: "COMPLETED", line: "sync JOB", want: prints("has the changes of 1 job"), lost: resultsLost},
	{phase: "COMPLETED", line: "ls session:JOB/", want: prints("result|output"), lost: resultsLost},
	{phase: "COMPLETED", line: "cp -r session:JOB/ DIR", want: prints(""), lost: resultsLost},
	{phase: "COMPLETED", line: "send JOB", want: refuses("results"), lost: siteLost},
	{phase: "COMPLETED", line: "share JOB", want: prints("P-1"), lost: siteLost},
	{phase: "COMPLETED", line: "cancel JOB", want: refuses("COMPLETED")},
	{phase: "COMPLETED", line: "accept JOB", want: refuses("COMPLETED")},
	{phase: "COMPLETED", line: "dispute JOB --reason slow", once: true, want: prints("")},
	{phase: "COMPLETED", line: "correct JOB core-seconds=1 --reason slow", want: refuses("operator")},
	{phase: "COMPLETED", line: "refund JOB --all --reason slow", want: refuses("operator")},
	{phase: "COMPLETED", line: "discount JOB --all --reason slow", want: refuses("operator")},
	{phase: "COMPLETED", line: "run --resume JOB", want: refuses("ID is not a workflow")},
	{phase: "COMPLETED", line: "run --detach --site c --after JOB -- sim follower 1s", want: prints("")},
	{phase: "COMPLETED", line: "run --detach --site c --after SPARE -- sim follower 1s", once: true, want: refuses("CANCELLED")},
	{phase: "COMPLETED", line: "run --detach --site c --data session:JOB -- sim reader 1s", want: prints(""), lost: resultsLost},
	{phase: "COMPLETED", line: "rerun --detach --failed JOB", want: refuses("nothing of it has failed"), lost: prints("."), once: true},
	{phase: "COMPLETED", line: "rerun --detach JOB", once: true, want: prints("")},
}

// An offer and an attempt can be named by their job, too.
func TestEveryCommandThatTakesAJobHasARow(t *testing.T) {
	takesJob := regexp.MustCompile(`\b(JOB|OFFER|ATTEMPT)\b`)
	found := 0
	var visit func(*cobra.Command)
	visit = func(cmd *cobra.Command) {
		if name := strings.TrimPrefix(cmd.CommandPath(), "starling "); takesJob.MatchString(cmd.Use) {
			found++
			hasRow := slices.ContainsFunc(jobCommands, func(c jobCommand) bool { return strings.HasPrefix(c.line, name+" ") })
			assert.True(t, hasRow, "add a row for `starling %s` to jobCommands", name)
		}
		for _, sub := range cmd.Commands() {
			visit(sub)
		}
	}
	visit(commands.Tree())
	assert.NotZero(t, found)
}
