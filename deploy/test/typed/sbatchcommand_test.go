package typed

import "testing"

// logsOf defines logs, which submits a job with sbatch and prints its output.
const logsOf = `logs() { id=$(starling sbatch --parsable --wait "$@") && starling logs $id; }; `

func TestSbatchTakesACommandOrAScriptFromAnywhere(t *testing.T) {
	files := job("#SBATCH -c2\necho $SLURM_JOB_NAME $SLURM_CPUS_PER_TASK $(cat band) $1", "band", "L\n")
	typedAt(t, []*site{bare}, []line{
		{typed: logsOf + `logs -c3 --wrap 'echo $SLURM_JOB_NAME $SLURM_CPUS_PER_TASK; srun cat band'`, files: files, out: exactly("wrap 3\nL\n")},
		{typed: logsOf + `logs <job.sh && starling sync $id && ls`, files: files, out: exactly("sbatch 2 L\nband\njob.sh\n")},
		{typed: `starling rerun $(starling sbatch --parsable -W <job.sh)`, files: files, out: exactly("sbatch 2 L\n"), err: without("no longer here")},
		{typed: logsOf + `cat job.sh | logs -J piped /dev/stdin x`, files: files, out: exactly("piped 2 L x\n")},
		{typed: logsOf + `logs -J opened /dev/fd/3 3<job.sh`, files: files, out: exactly("opened 2 L\n")},
		{typed: `STARLING_NODE=http://127.0.0.1:1 starling sbatch -V`, out: with("starling ")},
		{typed: `starling sbatch -c2`, status: 2, err: with("the standard input is empty")},
		{typed: `starling sbatch <job.sh`, files: job("#SBATCH -c two"), status: 2, err: with("stdin:2: -c two")},
		{typed: `starling sbatch --wrap echo hello`, status: 2, err: with("in quotes")},
		{typed: `starling sbatch --wrap ''`, status: 2, err: with("--wrap is empty")},
		{typed: `starling sbatch --image casa.sif job.sh`, files: files, status: 2, err: with("#STARLING --image")},
	})
}

func TestSbatchWaitsForTheJobsStatus(t *testing.T) {
	typedAt(t, []*site{bare}, []line{
		{typed: `starling sbatch -W job.sh`, files: job("exit 42"), status: 42},
		{typed: `starling sbatch -W job.sh`, files: job("kill -USR1 $$"), status: 138},
		{typed: `starling sbatch -W -a 0,9,4 job.sh`, files: job("exit $SLURM_ARRAY_TASK_ID"), status: 9},
		{typed: `starling sbatch -W -d afterany:$(starling sbatch --parsable job.sh 5) job.sh 6`, files: job("exit $1"), status: 6},
		{typed: `{ starling sbatch --parsable -HW job.sh; echo $?; } | { read id; starling cancel $id >&2; cat; }`, files: job("true"), out: exactly("1\n")},
	})
}

func TestSbatchNamesWhatItLeavesOut(t *testing.T) {
	files := job("[ \"$GAIN\" ] ||\nGAIN=1\nPOL=I\necho $GAIN $POL")
	typedAt(t, []*site{bare}, []line{
		{typed: `SBATCH_ACCOUNT=secret SBATCH_GRES=gpu starling sbatch job.sh`, files: files, err: all(with("no effect", "SBATCH_ACCOUNT, SBATCH_GRES"), without("secret"))},
		{typed: `GAIN=7 POL=Q starling sbatch --export=all job.sh`, files: files, err: all(with("--export=ALL sends no", "add GAIN to --export"), without("--env", "POL"))},
		{typed: logsOf + `export GAIN=7; logs --export=GAIN job.sh`, files: files, out: exactly("7 I\n"), err: without("--export")},
		{typed: `starling sbatch -d afterok:01 job.sh`, files: files, status: 2, err: with("UUIDs", "cut this one short", "submitit", "dask-jobqueue", "starling.Executor", "--dask")},
		{typed: `starling sbatch -d afterok:$(starling sbatch --parsable job.sh): job.sh`, files: files, status: 2, err: all(with("is empty"), without(":0:"))},
	})
}

func TestSbatchRefusesDriversThatNeedSlurmsIds(t *testing.T) {
	const worker = "python3 -m distributed.cli.dask_worker tcp://127.0.0.1:1 --nthreads 1 --name "
	typedAt(t, []*site{bare}, []line{
		{typed: `starling sbatch job.sh`, files: job(`# properties = {"type": "single", "rule": "a"}` + "\ntrue"), out: with("Submitted"), err: with("Snakemake", "-f Snakefile")},
		{typed: `starling sbatch job.sh`, files: job(`export JOBNAME="parsl.htex.block-0.17"`), out: with("Submitted"), err: with("Parsl", "starling cancel")},
		{typed: `printf '#!/bin/sh\n\n#SBATCH --%-19s 1\n\ntrue\n' cpus-per-task | starling sbatch`, out: with("Submitted"), err: with("simple-slurm", "starling cancel")},
		{typed: `starling sbatch job.sh`, files: job("srun --unbuffered python3 -u -m submitit.core._submit logs"), status: 2, err: with("submitit", "starling.Executor")},
		{typed: `starling sbatch --hold job.sh`, files: job(worker + "SLURMCluster-0"), status: 2, err: with("dask-jobqueue", "--dask")},
		{typed: `id=$(starling sbatch --parsable --hold job.sh) && starling cancel $id`, files: job(worker + "mine")},
	})
}

func TestAScriptsProgramsHaveSrunAndScontrol(t *testing.T) {
	const resumes = `cd $STARLING_CHECKPOINT; [ ! -e state ] || exec echo resumed; touch state; scontrol requeue $SLURM_JOB_ID`
	typedAt(t, processes, []line{
		{typed: `starling exec --workdir . job.sh`, files: job("#SBATCH -n2\nsh step", "step", "srun -l --mpi=none echo a | sort"), out: exactly("0: a\n1: a\n")},
		{typed: `starling exec --workdir . job.sh`, files: job("#SBATCH --requeue\nsh step", "step", resumes), out: exactly("resumed\n")},
	})
}
