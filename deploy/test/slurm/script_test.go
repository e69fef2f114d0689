package slurm

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/ivoa"
)

// Slurm is the reference for what a job script means.
func TestPromise14AScriptMeansWhatItMeansToSlurm(t *testing.T) {
	s := start(t)
	t.Run("head", s.compareHeads)
	t.Run("options", s.compareOptions)
	t.Run("variables", s.compareVariables)
	t.Run("statuses", s.compareStatuses)
}

// One status differs: Slurm has 1 if a signal ends the script itself. The launcher is a shell, which can't tell that from exit 128+N.
func (s *site) compareStatuses(t *testing.T) {
	for _, args := range [][]string{
		{"--wrap", `test $SLURM_JOB_NAME = wrap && exit 3`},
		{"-a", "2,7,4", "--wrap", `exit $SLURM_ARRAY_TASK_ID`},
		{"--wrap", `sh -c 'kill -USR1 $$'; exit $?`},
		{"--wrap", "#SBATCH -J x\ntest $SLURM_JOB_NAME = wrap && exit 3"},
		{}, // the standard input
	} {
		args = append([]string{"--wait", "-t5"}, args...)
		theirs, ours := s.sbatch(args...), s.command(append([]string{"sbatch"}, args...)...)
		var said string
		for _, cmd := range []*exec.Cmd{theirs, ours} {
			cmd.Stdin = strings.NewReader("#!/bin/sh\n#SBATCH -c2\nexit $((3 + SLURM_CPUS_PER_TASK))\n")
			_, said, _ = runIn(t.TempDir(), cmd)
		}
		assert.Equal(t, theirs.ProcessState.ExitCode(), ours.ProcessState.ExitCode(), "%q: %s", args, said)
	}
}

func writeScript(t *testing.T, text string) (dir string) {
	dir = t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(dir, "job.sh"), []byte("#!/bin/sh\n"+text+"\ntrue\n"), 0o644))
	return dir
}

// runIn runs a command in a directory, and returns its two outputs.
func runIn(dir string, cmd *exec.Cmd) (out, said string, err error) {
	var stderr strings.Builder
	cmd.Dir, cmd.Stderr = dir, &stderr
	stdout, err := cmd.Output()
	return string(stdout), stderr.String(), err
}

func (s *site) sbatch(args ...string) *exec.Cmd {
	cmd := exec.CommandContext(s.t.Context(), "sbatch", args...)
	cmd.Env = []string{"PATH=" + os.Getenv("PATH"), "SLURM_CONF=" + s.Config}
	return cmd
}

// booking is what a head asks for.
type booking struct {
	Name, Array      string
	Time             time.Duration
	Cores, Mebibytes int64
}

func (s *site) compareHeads(t *testing.T) {
	for _, head := range []string{
		"#SBATCH\t-t\t2:00:00\n\t# indented\n \n#SBATCH --mem=30GB",
		"#SBATCH--time=1:30 --mem 1500K",
		"#SBATCH -t 1-2 -n3 -c 2 --mem-per-cpu=700mb",
		"#SBATCH -t 1-2:03:04 -N1 --tasks-per-node=4",
		"#SBATCH -t 5 -t 7 --job two --cpus-per-t 2 -Qc3",
		"#SBATCH -c2\n #SBATCH -c3\n##SBATCH -c4\n# SBATCH -c5\n#sbatch -c6\n:\n#SBATCH -c7",
		"#SBATCH -J a#b -c2",
		`#SBATCH -J "a # b"'c'\#\"d # comment`,
		`#SBATCH --job-name="it\"s" "" -c2`,
		"#SBATCH -J\n#SBATCH next-line",
		"#SLURM -c 2",
		"#SBATCH --exclusive --nice -a 0-20:5%2 -o %x.out --mail-type END",
		// sbatch refuses these.
		"#SBATCH -c 2 cores", "#SBATCH -c=2", "#SBATCH -c 0", "#SBATCH --time = 3", `#SBATCH -J "a`, `#SBATCH -J a\ b`, "#SBATCH -J",
		"#SBATCH --cpus=2", "#SBATCH --memory=2G", "#SBATCH --mem=lots", "#SBATCH --mem=1G --mem-per-cpu=1G", "#SBATCH \u2013c 2",
		"#SBATCH --exclusive user", "#SBATCH --hold=no", "#SBATCH -c 2 -- -n 2", "#SBATCH -c 2\r",
	} {
		dir := writeScript(t, head)
		_, verdict, refused := runIn(dir, s.sbatch("-v", "--test-only", "job.sh"))
		request, said, err := runIn(dir, s.command("run", "--print-request", "job.sh"))
		if assert.Equal(t, refused == nil, err == nil, "%q\nsbatch: %s\nstarling: %s", head, verdict, said) && err == nil {
			assert.Equal(t, slurmBooks(t, verdict), starlingBooks(t, request), head)
		}
	}
}

var definedOption = regexp.MustCompile(`(?m)^sbatch: ([a-z-]+) *: (.*)$`)

// slurmBooks reads the options that sbatch -v lists.
func slurmBooks(t *testing.T, said string) booking {
	defined := map[string]string{}
	for _, found := range definedOption.FindAllStringSubmatch(said, -1) {
		defined[found[1]] = found[2]
	}
	number := func(name string, absent int64) int64 {
		if defined[name] == "" {
			return absent
		}
		digits, inGiB := strings.CutSuffix(strings.TrimSuffix(defined[name], "M"), "G")
		n, err := strconv.ParseInt(digits, 10, 64)
		require.NoError(t, err, said)
		if inGiB {
			return n << 10
		}
		return n
	}
	b := booking{Name: defined["job-name"], Array: defined["array"], Cores: number("cpus-per-task", 1) * number("ntasks", number("ntasks-per-node", 1))}
	b.Mebibytes = (number("mem", b.Cores*number("mem-per-cpu", 0)) + 1023) &^ 1023 // Starling books whole GiB
	if limit := defined["time"]; limit != "" {
		if !strings.Contains(limit, "-") {
			limit = "0-" + limit
		}
		var days, hours, minutes, seconds time.Duration
		_, err := fmt.Sscanf(limit, "%d-%d:%d:%d", &days, &hours, &minutes, &seconds)
		require.NoError(t, err, said)
		b.Time = (days*24+hours)*time.Hour + minutes*time.Minute + seconds*time.Second
	}
	return b
}

func starlingBooks(t *testing.T, printed string) booking {
	var r ivoa.ExecutionRequest
	_, err := ivoa.Decode(ivoa.YAML, []byte(printed), ivoa.Limits{}, &r)
	require.NoError(t, err)
	b, compute := booking{Name: r.Executable.Base().Name(), Cores: 1}, r.Compute.(*ivoa.SimpleComputeResource)
	if compute.Cores != nil {
		b.Cores = *compute.Cores.Min
	}
	if compute.Memory != nil {
		b.Mebibytes = *compute.Memory.Min << 10
	}
	if r.Schedule == nil {
		return b
	}
	if array, is := r.Schedule.Timing.(*ivoa.ArrayTiming); is {
		b.Array = array.Indices
	}
	if r.Schedule.Requested != nil {
		b.Time, err = ivoa.ParseDuration(r.Schedule.Requested.Duration)
		require.NoError(t, err)
	}
	return b
}

var helpOption = regexp.MustCompile(`(?m)^ +(?:-(\w), +)?--([a-z-]+)`)

// compareOptions checks that Starling knows every option in sbatch's help, in both spellings.
func (s *site) compareOptions(t *testing.T) {
	options := helpOption.FindAllStringSubmatch(s.Run("sbatch", "--help"), -1)
	require.Greater(t, len(options), 50)
	for _, found := range options {
		for _, option := range []string{"-" + found[1], "--" + found[2]} {
			if option != "-" {
				_, said, _ := runIn(writeScript(t, "#SBATCH "+option), s.command("run", "--print-request", "job.sh"))
				assert.NotRegexp(t, "not an option|ambiguous", said)
			}
		}
	}
}

// compareVariables runs scripts under Slurm, and as sessions. Those are jobs of the same Slurm, with
// one task and variables of their own, which the scripts must not see.
func (s *site) compareVariables(t *testing.T) {
	const body = `
cd "$SLURM_SUBMIT_DIR" && test -e job.sh && test "$SLURM_JOB_ID" = "$SLURM_JOBID" -a "$SLURM_JOB_ID" -gt 0 || exit
env | grep -E '^SLURM_(ARRAY_TASK_|CPUS_|JOB_(NAME|NUM_NODES|CPUS)|MEM_PER|N(TASKS|PROCS|NODES)|TASKS_PER|PROCID|LOCALID)' | sort`
	for head, file := range map[string]string{
		"#SBATCH -t5 -o %x.out":                                            "job.sh.out",
		"#SBATCH -t5 -o out -J fit -n3 -c2 --mem-per-cpu=512":              "out",
		"#SBATCH -t5 -o out -N1 --ntasks-per-node=2 --mem=2GB":             "out",
		"#SBATCH -t5 -o night-%3a-%%-%t.out -a 2-8:3 --cpus-per-task=2 -Q": "night-005-%-0.out",
	} {
		dir := writeScript(t, head+body)
		for _, cmd := range []*exec.Cmd{s.sbatch("--wait", "job.sh"), s.command("run", "--download", "got", "job.sh")} {
			_, said, err := runIn(dir, cmd)
			require.NoError(t, err, said)
		}
		want, err := os.ReadFile(filepath.Join(dir, file))
		require.NoError(t, err)
		require.Contains(t, string(want), "SLURM_JOB_NAME")
		results := "got/work"
		if strings.Contains(head, " -a ") {
			results = "got/5/work"
		}
		got, err := os.ReadFile(filepath.Join(dir, results, file))
		require.NoError(t, err)
		assert.Equal(t, string(want), string(got), head)
	}
}
