package sbatch

import (
	"bufio"
	"io"
	"os/exec"
	"strings"
	"syscall"
	"testing"
	"time"
	"unicode/utf8"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"mvdan.cc/sh/v3/syntax"

	"starling/cmd/starling/internal/request"
)

func apply(w request.Wish, directives string) (request.Wish, error) {
	w.Now = time.Date(2030, 1, 20, 15, 0, 0, 0, time.FixedZone("", 3600))
	_, err := Apply("#!/bin/sh\n#SBATCH "+directives+"\n", &w, nil, nil)
	w.Env, w.Launcher, w.Now = nil, nil, time.Time{}
	return w, err
}

func TestDirectivesBecomeFlags(t *testing.T) {
	for directives, want := range map[string]request.Wish{
		"-n4 -c2 --mem-per-cpu=1500":                     {Cores: "8", Memory: "12000M"},
		"-N1-4 --tasks-per-node 3 --mem=30gb":            {Cores: "3", Memory: "30"},
		"-N2":                                            {Machines: "2", Ranks: "1", Steps: true},
		"-n8 --ntasks-per-node=4 -c2":                    {Machines: "2", Ranks: "4", Steps: true, Cores: "8"},
		"-N3-5 -n7 -G3 --mem-per-cpu=1G":                 {Machines: "3", Ranks: "3", Steps: true, Cores: "3", GPUs: "1", Memory: "3"},
		"-N2 -n1":                                        {Cores: "1"},
		"--gres=gpu --cpus-per-gpu=4":                    {Cores: "4", GPUs: "1"},
		"--gres=gpu:a100":                                {GPUs: "a100:1"},
		"--gres=gpu:3090:2":                              {GPUs: "2", GPUModel: "3090"},
		"-n2 --gpus-per-task=a100:2 --mem-per-gpu=8G":    {Cores: "2", GPUs: "a100:4", Memory: "32"},
		"-G2 --ntasks-per-gpu=3":                         {Cores: "6", GPUs: "2"},
		"-t 10\n  # or rather\n\n#SBATCH\t-t 1:01 # ok":  {For: "2m"},
		"-Q\necho 'a; srun --x'; srun $o -x; srun a --x": {},
		"-t 2h":                                 {For: "2h"},
		"-c2\ntrue\n#SBATCH -c3":                {Cores: "2"},
		"-a 1-2 -d aftercorr:a":                 {Array: "1-2", AfterEach: []string{"a"}},
		"-d aftercorr:a":                        {After: []string{"a"}},
		"-d afterany:a:b,afterok:c":             {AfterAny: []string{"a", "b"}, After: []string{"c"}},
		"-a [1-5]%2 -d afterok:a:b,afterok:c":   {Array: "1-5%2", After: []string{"a", "b", "c"}},
		"--begin=now+2hours":                    {Start: "2030-01-20T16:00:00Z/P7D"},
		"-b 16:00 -d afterok:a":                 {Start: "2030-01-20T15:00:00Z/P365D", NotBefore: true, After: []string{"a"}},
		"--begin=08:00":                         {Start: "2030-01-21T07:00:00Z/P7D"},
		"--begin=2029-01-01 --exclusive -p big": {},
	} {
		got, err := apply(request.Wish{}, directives)
		require.NoError(t, err, directives)
		assert.Equal(t, want, got, directives)
	}
}

func TestWhatCannotBeHonouredIsRefused(t *testing.T) {
	for directives, want := range map[string]string{
		"--nodes=two":                 "2: --nodes=two: write a number of nodes",
		"-N1 -n8 --ntasks-per-node=4": "8 tasks need more nodes",
		"-N2 -G3":                     "the same number of GPUs",
		"-d afternotok:a":             "write afterok:JOB",
		"-d afterok:a?afterok:b":      "write afterok:JOB",
		"-d singleton":                "write afterok:JOB",
		"--mem=0":                     "all of a machine's memory",
		"--mem=1G --mem-per-cpu=1G":   "only one of",
		"-t UNLIMITED":                "every job must have a time limit",
		"--gres=gpu:1,scratch:50":     "only GPUs",
		"-c1\n#SBATCH hetjob":         "3: heterogeneous jobs",
		"--hold":                      "only `starling sbatch`",
		"-d afterok:a:":               "a job id is empty",
		"-d afterok:":                 "a job id is empty",
		"--container=/bundles/casa":   "--image",
		"-D /":                        "--workdir",
		"-i /data/list":               "outside the working directory",
		"--begin=teatime":             "--start",
		"--cpus=2":                    "ambiguous",
		"--container-image=casa.sqsh": "not an option of sbatch",
		"--signal=USR3":               "B:USR1@120",
		"-n2\nif a; then B=1 srun -lK1 \\\n--multi-prog x; fi": "4: srun: --multi-prog isn't supported",
		"-n2\nsrun a && srun --export NONE b":                  "must begin with ALL",
		"-N2\nsrun -m cyclic sh -c 'a":                         "in blocks",
		"-N2\nsrun -n $n -N3 a":                                "needs 3 nodes",
		"-c two":                                               "whole number",
		"-t":                                                   "-t needs a value",
	} {
		_, err := apply(request.Wish{}, directives)
		assert.ErrorContains(t, err, want, directives)
	}
}

func TestFlagsOverrideDirectives(t *testing.T) {
	typed := request.Wish{For: "1h", Memory: "4", After: []string{"a"}}
	got, err := apply(typed, "-t 0 --mem=0 -d singleton")
	require.NoError(t, err)
	assert.Equal(t, typed, got)

	got, err = apply(request.Wish{Cores: "2:6"}, "-c1 --mem-per-cpu=1G")
	require.NoError(t, err)
	assert.Equal(t, request.Wish{Cores: "2:6", Memory: "6"}, got, "memory for as many cores as may be booked")
}

// Container engines signal only the first process, which is the launcher.
func TestTheLauncherPassesSIGTERMOn(t *testing.T) {
	command := append(launcher{output: "out", contained: true}.command(), "sh", "-c", "trap 'echo saved; exit 7' TERM; echo ready; read never")
	cmd := exec.CommandContext(t.Context(), command[0], command[1:]...)
	cmd.Dir = t.TempDir()
	stdin, err := cmd.StdinPipe()
	require.NoError(t, err)
	defer stdin.Close()
	stdout, err := cmd.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, cmd.Start())
	printed := bufio.NewReader(stdout)
	_, err = printed.ReadString('\n')
	require.NoError(t, err)
	require.NoError(t, cmd.Process.Signal(syscall.SIGTERM))
	rest, err := io.ReadAll(printed)
	require.NoError(t, err)
	assert.Equal(t, "saved\n", string(rest))
	assert.EqualError(t, cmd.Wait(), "exit status 7")
}

// Whatever a head says, it is refused with a line number, or its launcher is valid shell code.
func FuzzApply(f *testing.F) {
	for _, seed := range []string{"-n2 -c 3 --mem=1.5G", `-o "it's %5j%x%%" -e a\\%j`, "-a 1-9:2%3 -t 1-2:3", "--gres=gpu:a:1 -Qi in\nsrun a", "-b now+9weeks --export=A=b", "--signal=B:10@5 --open-mode=a\nsrun -lKn1 -N 1 --export=ALL a; scontrol requeue 1"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, directives string) {
		var w request.Wish
		_, err := Apply("#!/bin/sh\n#SBATCH "+directives, &w, []string{"A=1"}, nil)
		if err != nil {
			var located *Error
			require.ErrorAs(t, err, &located)
			require.GreaterOrEqual(t, located.Line, 2)
			return
		}
		if utf8.ValidString(directives) && !strings.ContainsAny(directives, "\x00\ufffd") { // which the parser refuses
			_, err = syntax.NewParser(syntax.Variant(syntax.LangPOSIX)).Parse(strings.NewReader(w.Launcher[2]), "")
			require.NoError(t, err, w.Launcher[2])
		}
	})
}

func TestTasksNeedNotFillTheLastNodes(t *testing.T) {
	for directives, want := range map[string]string{"-N2 -n5": "3,2", "-N5 -n7": "2(x2),1(x3)", "-N3": "1(x3)"} {
		var w request.Wish
		_, err := Apply("#!/bin/sh\n#SBATCH "+directives, &w, nil, nil)
		require.NoError(t, err)
		assert.Contains(t, w.Env, "SLURM_TASKS_PER_NODE="+want)
	}
}

func TestAnArrayWhoseRunsWriteOneLogIsWarnedOf(t *testing.T) {
	for directives, warned := range map[string]bool{
		"-a 1-2 -o split-%A.out": true, "-a 1-2 -o %a.out -e %x.err": true,
		`-a 1-2 -o '\\%a.out'`: true, "-a 1-2 -o 5%%a": true,
		"-a 1-2 -o split-%A_%3a.out": false, "-a 1-2 -o %j.out": false,
		"-a 1-2 -o all.log": false, "-o split.out": false,
	} {
		for _, site := range []*request.SiteDirectory{nil, {}} {
			w := &request.Wish{Workdir: ".", Site: site}
			result, err := Apply("#!/bin/sh\n#SBATCH "+directives+"\n", w, nil, nil)
			require.NoError(t, err)
			warnings := strings.Join(result.Warnings, " ")
			assert.Equal(t, warned && site == nil, strings.Contains(warnings, "add %a"), directives)
		}
	}
}

func TestTypedOptionsAreNotSilentlyOverridden(t *testing.T) {
	typed, _, err := CommandLine(strings.Fields("-a 7 -d afterok:b --export=A=typed --mem=0"))
	require.NoError(t, err)
	w := request.Wish{Array: "1-2", After: []string{"a"}, Env: []string{"A=script"}, Memory: "4"} // from #STARLING lines
	result, err := Apply("#!/bin/sh\n", &w, nil, typed)
	require.NoError(t, err)
	assert.Equal(t, []any{"7", []string{"a", "b"}, "A=typed", "4"}, []any{w.Array, w.After, w.Env[len(w.Env)-1], w.Memory})
	assert.Equal(t, []string{"has a #STARLING line that overrides --mem=0: remove that line to use the option"}, result.Warnings)
}

func TestRunsWithoutTypedIndicesHaveTheirOwnNumbers(t *testing.T) {
	for _, w := range []request.Wish{{Each: []string{"*.ms"}}, {AfterEach: []string{"a"}, Array: "%4"}} {
		_, err := Apply("#!/bin/sh\n", &w, nil, nil)
		require.NoError(t, err)
		args := Beside(append(w.Launcher, "true"), []string{"sh", "-c", "echo $SLURM_ARRAY_TASK_ID $((SLURM_JOB_ID - SLURM_ARRAY_JOB_ID))"})
		cmd := exec.CommandContext(t.Context(), args[0], args[1:]...)
		cmd.Env = append(w.Env, "PATH=/usr/bin:/bin", "STARLING_ARRAY_INDEX=3")
		out, err := cmd.Output()
		require.NoError(t, err)
		assert.Equal(t, "3 3\n", string(out))
	}
}

func TestAQuotedExportKeepsItsCommas(t *testing.T) {
	var w request.Wish
	_, err := Apply(`#SBATCH --export="A='1,2',B=it's,C=it's"`, &w, nil, nil)
	require.NoError(t, err)
	assert.Subset(t, w.Env, []string{"A='1,2'", "B=it's", "C=it's"})
}

func TestTypedMemoryOverridesAnyFormInTheScript(t *testing.T) {
	var w request.Wish
	_, err := Apply("#SBATCH --mem-per-cpu=1G", &w, nil, []Directive{{Name: "mem", Value: "2G"}})
	require.NoError(t, err)
	assert.Equal(t, "2", w.Memory)
}

func TestTwoDashesEndTheOptions(t *testing.T) {
	for _, line := range []string{"-J fit -- job.sh -- -x", "-J -- job.sh -- -x"} {
		options, command, err := CommandLine(strings.Fields(line))
		require.NoError(t, err, line)
		assert.Len(t, options, 1, line)
		assert.Equal(t, []string{"job.sh", "--", "-x"}, command, line)
	}
}
