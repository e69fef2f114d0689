package sbatch

import (
	"slices"
	"strings"

	"starling/federation/text"
)

// The body of a script can't be understood without running it. These checks find the common
// cases in which it needs more of Slurm than its directives say.

var (
	slurmCommand = text.Pattern("(?:^|[\\s;|&(`])(srun|sbatch|salloc|scontrol|squeue|sacct|scancel)\\s")
	// srunLine is srun in the place of a command, and not a word in a message.
	srunLine = text.Pattern(`^\s*(?:time\s+)?srun\s`)
	srunSize = text.Pattern(`\s(?:-n|--ntasks[=\s])`)
)

// commands looks for calls of Slurm's programs. The launcher has a stand-in for srun.
func (j *job) commands() {
	var missing []string
	for n, line := range numbered(j.script) {
		if strings.HasPrefix(strings.TrimSpace(line), "#") {
			continue
		}
		j.launcher.srun = j.launcher.srun || strings.Contains(line, "srun") && !j.wish.Steps // where the session has its own
		for _, found := range slurmCommand().FindAllStringSubmatch(line, -1) {
			if found[1] != "srun" && !slices.Contains(missing, found[1]) {
				missing = append(missing, found[1])
			}
		}
		continued := strings.HasSuffix(line, `\`) // the stand-in will see all options
		if j.tasks > 1 && !j.wish.Steps && srunLine().MatchString(line) && !srunSize().MatchString(line) && !continued {
			j.refuse(Directive{Written: "srun", Line: n}, "it would start %d tasks, and here it can start only one; add --machines 1, use mpirun for an MPI program, or srun -n1 for each task", j.tasks)
		}
	}
	if len(missing) > 0 {
		j.warn("calls %s, which a job doesn't have", strings.Join(missing, ", "))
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
	for _, found := range assignment().FindAllStringSubmatch(j.script, -1) {
		known[found[1]+found[2]] = true
	}
	for _, found := range reference().FindAllStringSubmatch(j.script, -1) {
		name := found[1]
		_, exported := j.variables[name]
		if _, isSet := j.getenv(name); isSet && !exported && !known[name] && !provided().MatchString(name) {
			j.warn(`reads $%s, which is set here but isn't sent: add --env %[1]s="$%[1]s"`, name)
		}
		known[name] = true
	}
}
