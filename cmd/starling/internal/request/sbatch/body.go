package sbatch

import (
	"slices"
	"strings"

	"starling/federation/text"
	"starling/node/executor/srun"
)

// The body of a script can't be understood without running it. These checks find the common
// cases in which it needs more of Slurm than its directives say.

var (
	slurmCommand = text.Pattern("(?:^|[\\s;|&(`'\"])(sbatch|salloc|scontrol|squeue|sacct|scancel)\\s+(requeue\\s|show\\s+hostname)?")
	loginShell   = text.Pattern(`^#!.*\s(?:--login|-[a-zA-Z]*l[a-zA-Z]*)\s`)
	// srunCall is srun in the place of a command, and not a word in a message.
	srunCall = text.Pattern(`^(?:(?:[^"'#]|"[^"]*"|'[^']*')*?[;|&({])??\s*(?:(?:time|exec|if|then|else|do|!|\w+=[^\s"']*)\s+)*srun\s`)
)

// commands looks for calls of Slurm's programs. The launcher has stand-ins for some.
func (j *job) commands() {
	j.warnOfDriver()
	var missing []string
	continued, here := "", !j.wish.Steps // several machines have their own srun, and settings for MPI
	j.launcher.srun = here
	j.launcher.login = loginShell().MatchString(j.script)
	j.launcher.mpi = here && j.tasks > 1
	for n, line := range numbered(j.script) {
		if strings.HasPrefix(strings.TrimSpace(line), "#") {
			continue
		}
		if start, goesOn := strings.CutSuffix(line, `\`); goesOn {
			continued += start
			continue
		}
		line, continued = continued+line, ""
		steps := here && strings.Contains(line, "srun")
		j.launcher.supervised = j.launcher.supervised || steps
		j.launcher.mpi = j.launcher.mpi || steps || here && (strings.Contains(line, "mpirun") || strings.Contains(line, "mpiexec"))
		j.checkDriver(n, line)
		j.checkSteps(n, line)
		for _, found := range slurmCommand().FindAllStringSubmatch(line, -1) {
			if found[1] == "scontrol" && found[2] != "" {
				j.launcher.supervised, j.Requeue = true, j.Requeue || strings.HasPrefix(found[2], "requeue")
			} else if !slices.Contains(missing, found[1]) {
				missing = append(missing, found[1])
			}
		}
	}
	if len(missing) > 0 {
		j.warn("calls %s, which Starling jobs can't use", strings.Join(missing, ", "))
	}
}

// checkDriver refuses the scripts of drivers that would lose track of their jobs, and wait forever or leave them running.
func (j *job) checkDriver(n int, line string) {
	const why = "it needs numeric job ids, and Slurm commands other than sbatch; use %s instead"
	switch {
	case !j.bySbatch:
	case strings.Contains(line, " -m submitit.core._submit "):
		j.refuse(Directive{Written: "submitit", Line: n}, why, "Python's starling.Executor")
	case strings.Contains(line, " -m distributed.cli.dask_worker ") && strings.Contains(line, " --name SLURMCluster-"):
		j.refuse(Directive{Written: "dask-jobqueue", Line: n}, why, "starling run --dask")
	}
}

var (
	snakemakeScript = text.Pattern(`(?m)^# properties = \{"type": `)
	parslScript     = text.Pattern(`(?m)^export JOBNAME="parsl\.`)
	// simpleSlurmScript has directives whose values all begin in the 31st column.
	simpleSlurmScript = text.Pattern(`^#!.*\n\n(?:#SBATCH --[a-z][a-z -]{18} \S.*\n)+(?:[^#]|$)`)
)

// warnOfDriver names the drivers that can submit a job, but not follow it.
func (j *job) warnOfDriver() {
	const runsOn = "The job runs on, and is charged, unless you stop it with `starling cancel`"
	switch {
	case !j.bySbatch:
	case snakemakeScript().MatchString(j.script):
		j.warn("comes from Snakemake, which will wait for ever for files that stay at the site: use `starling run -f Snakefile` instead")
	case parslScript().MatchString(j.script):
		j.warn("comes from Parsl, which can neither follow nor cancel it: use Python's starling.Executor instead. " + runsOn)
	case simpleSlurmScript().MatchString(j.script):
		j.warn("seems to come from simple-slurm, which fails on a job id that is no number: use Python's starling.Client instead. " + runsOn)
	}
}

// checkSteps refuses the calls of srun in a line that would fail the job.
func (j *job) checkSteps(n int, line string) {
	for call := srunCall().FindString(line); call != ""; call = srunCall().FindString(line) {
		line = line[len(call):]
		args, _ := split(line) // a quotation may go on in the next line
		if err := srun.Check(args, int(j.nodes)); err != nil {
			j.refuse(Directive{Written: "srun", Line: n}, "%v", err)
		}
	}
}

var (
	reference  = text.Pattern(`\$\{?([A-Za-z_][A-Za-z0-9_]*)`)
	assignment = text.Pattern(`(?m)(?:^|[\s;])(?:([A-Za-z_][A-Za-z0-9_]*)=[^$\n]*$|for\s+([A-Za-z_][A-Za-z0-9_]*))`)
	// provided are the variables that a session or its shell sets, and those that describe a machine.
	provided = text.Pattern(`^(?:HOME|PATH|\w+_?PATH|PWD|OLDPWD|USER|LOGNAME|LANG|TMPDIR|SHELL|SHLVL|HOSTNAME|_|OMP_NUM_THREADS|CUDA_VISIBLE_DEVICES|(?:SLURM|STARLING)_\w*)$`)
)

// inherited names the variables that sbatch would pass from the submitting shell to the script.
func (j *job) inherited() {
	if export, has := j.directives["export"]; has && !slices.Contains(strings.Split(strings.ToUpper(export.Value), ","), "ALL") {
		return
	}
	known := map[string]bool{}
	for _, entry := range j.wish.Env {
		name, _, _ := strings.Cut(entry, "=")
		known[name] = true
	}
	assigned := map[string]int{} // where each is first set; a script that reads it earlier only gives it a default
	for _, at := range slices.Backward(assignment().FindAllStringSubmatchIndex(j.script, -1)) {
		assigned[j.script[max(at[2], at[4]):max(at[3], at[5])]] = at[0]
	}
	for _, at := range reference().FindAllStringSubmatchIndex(j.script, -1) {
		name := j.script[at[2]:at[3]]
		_, exported := j.variables[name]
		_, isSet := j.getenv(name)
		switch first, own := assigned[name]; {
		case !isSet || exported || known[name] || own && first < at[0] || provided().MatchString(name):
		case j.bySbatch:
			j.warn(`reads $%s, which is set locally but isn't passed to the job: add %[1]s to --export`, name)
		default:
			j.warn(`reads $%s, which is set locally but isn't passed to the job: add --env %[1]s="$%[1]s"`, name)
		}
		known[name] = true
	}
}
