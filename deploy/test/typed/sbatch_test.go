package typed

import "testing"

// job is a directory with the script job.sh and further files, given as name and content.
func job(script string, more ...string) map[string]string {
	files := map[string]string{"job.sh": "#!/bin/sh\n" + script + "\n"}
	for i := 0; i < len(more); i += 2 {
		files[more[i]] = more[i+1]
	}
	return files
}

func TestPromise14ASlurmScriptFindsItsVariables(t *testing.T) {
	typedAt(t, processes, []line{
		{typed: `id=$(starling run --detach --workdir . job.sh) && starling wait $id >&2 && starling logs $id`,
			files: job("#SBATCH -a 1-3:2 -c2\necho $(sed -n ${SLURM_ARRAY_TASK_ID}p fields) $SLURM_CPUS_PER_TASK $SLURM_ARRAY_TASK_COUNT $((SLURM_JOB_ID - SLURM_ARRAY_JOB_ID))", "fields", "m31\nm33\nm51\n"),
			out:   exactly("1: m31 2 2 1\n3: m51 2 2 3\n")},
		{typed: `id=$(starling run --detach --array 7 job.sh) && starling wait $id >&2 && starling logs $id`, files: job("echo $SLURM_ARRAY_TASK_ID"), out: exactly("7: 7\n")},
		{typed: `starling exec job.sh`, files: job("#SBATCH -n3 --mem-per-cpu=1GB\necho $STARLING_CORES $STARLING_MEMORY_GIB $SLURM_NTASKS"), out: exactly("3 3 3\n"), err: exactly("")},
		{typed: `starling exec --cores 6 --memory 2 job.sh`, files: job("#SBATCH -n2 -c1 --mem=9G\necho $SLURM_CPUS_PER_TASK $SLURM_MEM_PER_NODE"), out: exactly("3 2048\n")},
		{typed: `starling run --download got job.sh >&2 && cat got/work/rms`, files: job("#SBATCH -t5\ncd /; cd $SLURM_SUBMIT_DIR; echo 12 >rms"), out: exactly("12\n")},
		{typed: `starling exec --workdir . job.sh`, files: job("#SBATCH -D night -i list\ncat; ls", "night/list", "a\n"), out: exactly("a\nlist\n")},
		{typed: `BAND=L SEED=4 starling exec job.sh`, files: job("#SBATCH --export=ALL,BAND,POL=I\necho $BAND $POL $SEED"), out: exactly("L I\n"), err: with("job.sh reads $SEED", "--env")},
	})
}

func TestASlurmScriptRunsInAContainer(t *testing.T) {
	typedAt(t, []*site{docker}, []line{
		{typed: `echo "cat '$PWD/a'" >>job.sh; starling exec --image "$IMAGE" --workdir . job.sh`, files: job("#SBATCH -t5", "a", "a\n"), out: exactly("a\n")},
		{typed: `starling run --image "$IMAGE" --download got job.sh && cat got/work/out`,
			files: job("#SBATCH -c2 -o out\nsrun echo $SLURM_CPUS_PER_TASK $SLURM_SUBMIT_DIR"), out: with("2 /work\n", "\n2 /work\n")},
	})
}

func TestASlurmScriptWritesItsOutputFiles(t *testing.T) {
	typedAt(t, processes, []line{
		{typed: `starling run --download got job.sh && cat "got/work/logs/my fit.txt"`, files: job("#SBATCH -J 'my fit' -o logs/%x.txt\necho a; echo b >&2"), out: exactly("a\nb\na\nb\n")},
		{typed: `starling run -q --download got job.sh && cat got/2/work/e002 got/2/work/o%`, files: job("#SBATCH -a2 -o o%% -e e%3a\necho a; echo b >&2"), out: with("b\na\n")},
		{typed: `echo in | starling exec job.sh`, files: job("#SBATCH -o out -e err\ncat; echo b >&2; sleep 600 & exit 3"), status: 3, out: exactly("in\n"), err: exactly("b\n")},
		{typed: `starling run job.sh`, files: job("#SBATCH -o /scratch/%j.out\necho a"), out: exactly("a\n"), err: with("no effect here: -o /scratch/%j.out")},
	})
}

func TestSrunRunsOrIsRefused(t *testing.T) {
	typedAt(t, processes, []line{
		{typed: `starling exec job.sh`, files: job("#SBATCH -c2\nsrun -c $SLURM_CPUS_PER_TASK --cpu-bind=cores echo -n one"), out: exactly("one"), err: exactly("")},
		{typed: `starling exec job.sh`, files: job("#SBATCH -n2\nsrun -l echo one | sort"), out: exactly("0: one\n1: one\n"), err: exactly("")},
		{typed: `starling exec job.sh`, files: job("#SBATCH -n2\nsrun sh -c 'touch $SLURM_PROCID; exec sleep 600' &\nuntil [ -e 0 -a -e 1 ]; do sleep 0.1; done; kill $!; wait; echo ended"), out: with("ended\n")},
		{typed: `starling exec job.sh`, files: job("#SBATCH -n2\no=--pty; srun $o echo one\ntrue"), status: 1, out: exactly(""), err: with("--pty isn't supported")},
		{typed: `starling run job.sh`, files: job("#SBATCH -n2\nsrun --pty echo one"), status: 2, err: with("job.sh:3: srun: --pty isn't supported")},
	})
}

// started submits job.sh, and waits until it has printed "ready" so many times.
func started(flags, times string) string {
	return `id=$(starling run --detach --workdir . ` + flags + ` job.sh) || exit; until [ "$(starling logs $id | grep -c ready)" = ` + times + ` ]; do sleep 0.3; done; `
}

func TestAShellAndTheListShowTheScript(t *testing.T) {
	typedAt(t, processes, []line{
		{typed: started("--name banded", "1") + `starling shell $id -- sh -c 'test $(cat id) = $SLURM_JOB_ID && pwd'; starling jobs | grep banded; starling cancel $id`,
			files: job("#SBATCH -D band\necho $SLURM_JOB_ID >id; echo ready; sleep 600", "band/a", ""), out: with("/work/band\n", "/bin/sh ../")},
	})
}

// solve takes longer to save its state than anything waits before it passes a signal on. A second task ends at once.
const solve = `trap 'echo term >>terms; sleep $((3 - 3 * ${SLURM_PROCID:-0})) && echo saved >>state; stop=1' TERM; (echo ready; exec sleep 600) & until [ $stop ]; do wait; done`

func stopsGracefully(flags string) []line {
	const cancel = `starling cancel $id >&2; until starling files $id 2>&1 | grep -q terms; do sleep 0.3; done; starling files $id --download got >&2; cat got/work/terms got/work/state`
	var lines []line
	for _, script := range []string{"exec sh solve", "#SBATCH -o log\nsh solve; sleep 600", "#SBATCH -t9\ntrap exit TERM; srun -l sh solve & wait"} {
		lines = append(lines, line{typed: started(flags, "1") + cancel, files: job(script, "solve", solve), out: exactly("term\nsaved\n")})
	}
	return append(lines, line{typed: started(flags, "2") + cancel, files: job("#SBATCH -n2\nsrun sh solve", "solve", solve), out: exactly("term\nterm\nsaved\nsaved\n")})
}

func TestAScriptGetsOneSIGTERMAndItsGrace(t *testing.T) { typedAt(t, processes, stopsGracefully("")) }

func TestAScriptInAContainerGetsOneSIGTERMAndItsGrace(t *testing.T) {
	typedAt(t, []*site{docker}, stopsGracefully(`--image "$IMAGE"`))
}

func TestAScriptGoesOnOverItsTimeLimit(t *testing.T) {
	const head = "#SBATCH -o log --open-mode=append\ncd $STARLING_CHECKPOINT; [ ! -e state ] || exec echo second $SLURM_RESTART_COUNT\n"
	// The 10 s until the signal last until the script is ready, however busy the machine is.
	const sleep = "#!/bin/sh\n[ $1 = 10 ] || exec /bin/sleep $1\nuntil [ -e /work/ready ]; do /bin/sleep 0.1; done"
	const withSleep = " --workdir . --env PATH=/work:/usr/bin:/bin job.sh"
	const run = `chmod +x sleep; id=$(starling run --detach` + withSleep + `) && starling wait $id >&2 && starling files $id --download got >&2 && cat got/work/log && starling logs $id && starling logs --all-attempts $id`
	const both = "first\nsecond 1\nsecond 1\nfirst\nsecond 1\n"
	typedAt(t, processes, []line{
		{typed: run, files: job("#SBATCH -t10 --signal=B:USR1@590\n"+head+"trap 'scontrol requeue $SLURM_JOB_ID' USR1\n(trap 'sleep 1; touch state; echo first' TERM; (touch /work/ready; exec sleep 600) & wait) & wait", "sleep", sleep),
			out: exactly(both), err: with("earlier attempts: 1")},
		{typed: `chmod +x sleep; starling exec` + withSleep, files: job("#SBATCH -t10 --signal=USR2@590\nsrun sh -c 'trap \"echo warned; exit\" USR2; touch ready; sleep 600 & wait'; echo on", "sleep", sleep), out: exactly("warned\non\n")},
		{typed: `starling run --detach -o json job.sh`, files: job("#SBATCH --no-requeue"), out: with(`"noRestart"`)},
	})
}

func TestASlurmScriptWaitsForItsDependency(t *testing.T) {
	typedAt(t, []*site{bare}, []line{
		{typed: `id=$(starling run --detach --name first-of-two -- true) && starling run --print-request job.sh | grep -c $id`, files: job("#SBATCH -d afterok:first-of-two"), out: exactly("1\n")},
		{typed: `starling run job.sh`, files: job("#SBATCH -d afterok:4711"), status: 2, err: with(`job.sh:2: -d: no job has the id or the name "4711"`)},
		{typed: `starling exec job.sh`, files: job("#SBATCH --array=1-2"), status: 125, err: with("job.sh:2: --array: ", "use `starling run`")},
		{typed: `starling run job.sh`, files: job("true\n#SBATCH -c 2"), err: with("job.sh:3: this #SBATCH line is not read")},
		{typed: `starling run -- sh job.sh`, files: job("#SBATCH -c 2"), err: with("the #SBATCH lines of job.sh are not read")},
	})
}

func TestAScriptThatItsEncodingWouldBreakIsRefused(t *testing.T) {
	windows := map[string]string{"job.sh": "#!/bin/sh\r\necho 1 >result\r\n"}
	typedAt(t, []*site{bare}, []line{
		{typed: `starling run job.sh`, files: windows, status: 2, err: all(with("job.sh:1", "CRLF"), without("accepted"))},
		{typed: `starling run -- sh -e job.sh`, files: windows, status: 2, err: with("CRLF")},
		{typed: `starling run --workdir . -- ./job.sh`, files: windows, status: 2, err: with("CRLF")},
		{typed: `starling run job.sh`, files: job("true\necho 1 >result\r"), status: 2, err: with("job.sh:3", "CRLF")},
		{typed: `starling run job.sh`, files: map[string]string{"job.sh": "#!/bin/sh\recho 1\r"}, status: 2, err: with("old Mac line ends")},
		{typed: `starling run job.sh`, files: map[string]string{"job.sh": "\xff\xfe#\x00!\x00/\x00"}, status: 2, err: with("UTF-16")},
		{typed: `starling run job.slurm`, files: map[string]string{"job.slurm": "\n#!/bin/sh\n#SBATCH -c 2\n"}, status: 2, err: with("no #! line")},
		{typed: `starling exec text`, files: map[string]string{"text": "#!/bin/cat\r\n#SBATCH -c 2\r\n"}, out: exactly("#!/bin/cat\r\n#SBATCH -c 2\r\n")},
	})
}

func TestAScriptIsSentWhereverItLies(t *testing.T) {
	files := job("echo outer $1; ls", "run/job.sh", "#!/bin/sh\necho inner\n", "run/a.txt", "")
	typedAt(t, processes, []line{
		{typed: `cd run; starling run ../job.sh a.txt`, files: files, out: with("outer a.txt\na.txt\n"), err: without("files  ")},
		{typed: `cd run; starling exec --workdir . ../job.sh`, files: files, out: exactly("outer\na.txt\njob.sh\nscript-job.sh\n"), err: exactly("")},
		{typed: `starling exec "$PWD/run/job.sh"`, files: files, out: exactly("inner\n"), err: exactly("")},
		{typed: `starling exec --workdir run run/job.sh`, files: files, out: exactly("inner\n"), err: exactly("")},
		{typed: `starling run --print-request --image debian job.sh`, files: files, out: with("/uploads/", "workdir: /work"), err: exactly("")},
	})
}

func TestPromise14FilesInArgumentsAreSentOrNamed(t *testing.T) {
	files := job("cat a.txt >b.txt", "a.txt", "a\n", "b.txt", "b\n", "obs.ms/table.dat", "")
	typedAt(t, []*site{bare}, []line{
		{typed: `starling exec -- dd if=a.txt status=none`, files: files, out: exactly("a\n"), err: exactly("")},
		{typed: `starling exec -- sh -c ls - --config=a.txt of=b.txt </dev/null`, files: files, out: exactly("a.txt\n")},
		{typed: `starling exec -- sh -c ls x 'in=[a.txt, b.txt]' @job.sh`, files: files, out: exactly("a.txt\nb.txt\njob.sh\n")},
		{typed: `starling exec -- true msin=obs.ms`, files: files, err: with("obs.ms is a directory here, and isn't uploaded")},
		{typed: `starling exec -- true "msin=$PWD/obs.ms"`, files: files, err: with("write obs.ms, and --workdir .")},
		{typed: `starling exec -- sh -c 'cat a.txt >b.txt; true'`, files: files, err: all(with("a.txt is here, and isn't uploaded"), without("b.txt"))},
		{typed: `cd obs.ms; starling exec --workdir . -- true --config=../a.txt`, files: files, err: with("../a.txt isn't uploaded")},
		{typed: `cd obs.ms; starling run -- true --config="$OLDPWD/a.txt" /etc/passwd`, files: files, err: all(with("/a.txt: this isn't uploaded"), without("passwd"))},
		{typed: `starling run job.sh`, files: files, status: 1, err: with("job.sh names files here that aren't uploaded (a.txt)")},
	})
}

func TestPromise14APipeThatIsNotSentIsNamed(t *testing.T) {
	typedAt(t, []*site{bare}, []line{
		{typed: `seq 3 | starling run -- cat`, out: exactly(""), err: with("standard input is a pipe", "--stdin")},
		{typed: `seq 10 | starling run --stdin -- awk '{s += $1} END {print s}'`, out: exactly("55\n"), err: without("is a pipe")},
		{typed: `seq 3 | starling run -- cat -`, out: exactly("1\n2\n3\n"), err: without("is a pipe")},
		{typed: `seq 2 | while read n; do starling run -- echo $n; done`, out: exactly("1\n2\n")},
		{typed: `seq 1 | { cat >/dev/null; starling run -- true; }`, err: without("is a pipe")},
	})
}

func TestPromise14AbsolutePathsWorkOrAreNamed(t *testing.T) {
	const fill = `sed -i "s|HERE|$PWD|g" job.sh config; `
	writes := job("#SBATCH -o 'HERE/logs/out'\ncat 'HERE/a'; echo b >'HERE/b'; cat b", "a", "a\n", "config", "")
	typedAt(t, processes, []line{
		{typed: fill + `starling run --workdir . --download got job.sh >&2 && test ! -e b && cat got/work/logs/out`, files: writes, out: exactly("a\nb\n")},
		{typed: fill + `starling exec --workdir . job.sh`, files: job("#SBATCH -t5\n. ./config; touch $vis; ls b", "config", "vis='HERE/b'"), out: exactly("b\n"), err: exactly("")},
		{typed: fill + `starling exec --workdir . --data config:/work/in job.sh`, files: job("#SBATCH -t5\ntouch 'HERE/in/config'", "config", "x"), status: 1, err: with("Read-only")},
		{typed: fill + `starling run --print-request job.sh`, files: writes, err: with("a path on this machine: --workdir .")},
		{typed: fill + `starling run --print-request --workdir . job.sh`, files: job("HERE/step", "config", ""), err: with("write relative paths")},
		{typed: fill + `starling run --print-request --workdir . job.sh`, files: job("# HERE\nls HERE-old /mntHERE", "config", ""), err: without("a path on")},
	})
}
