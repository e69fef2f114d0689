package sbatch

import (
	_ "embed"
	"fmt"
	"slices"
	"strings"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/federation/text"
	"starling/node/executor/srun"
)

var (
	//go:embed scontrol.sh
	scontrolScript string
	//go:embed supervise.sh
	superviseScript string
)

// launcher is the shell code that starts a script. It sets the variables whose values are known
// only in the session.
type launcher struct {
	submitted string // the directory below the uploaded one in which sbatch was called, or ""

	id       int64
	array    bool
	gpus     bool
	workdir  bool // a directory is sent
	lasting  bool // the next attempt finds the directory as this one leaves it
	machines bool // the session may have several
	// shareCores and bookedMemory say that flags replace the script's directives, so that
	// the variables follow what was booked.
	shareCores, bookedMemory bool
	directory                string // to change to
	input, output, errors    string // file name patterns
	append                   bool
	srun                     bool // it needs a stand-in for srun
	supervised               bool // the stand-ins can fail or requeue the job
	mpi                      bool // it may call mpirun, on one machine
	contained                bool // it runs in a container
	login                    bool // its interpreter is a login shell
	signal                   signal
}

// command goes before the script's own command.
func (l launcher) command() []string {
	var b strings.Builder
	line := func(format string, args ...any) { fmt.Fprintf(&b, format+"\n", args...) }
	if l.array {
		line(`export SLURM_ARRAY_TASK_ID="$STARLING_ARRAY_INDEX" SLURM_JOB_ID=$((%d + STARLING_ARRAY_INDEX))`, l.id)
	} else {
		line(`export SLURM_JOB_ID=%d`, l.id)
	}
	line(`export SLURM_JOBID="$SLURM_JOB_ID" SLURM_JOB_USER="$USER" SLURM_SUBMIT_DIR="$PWD" SLURMD_NODENAME="$(uname -n)"`)
	if l.submitted != "" {
		line(`SLURM_SUBMIT_DIR="$PWD"/%s`, quote(l.submitted))
	}
	line(`export SLURM_JOB_NODELIST="$SLURMD_NODENAME" SLURM_NODELIST="$SLURMD_NODENAME" SLURM_SUBMIT_HOST="$SLURMD_NODENAME"`)
	line(`export SLURM_CPUS_ON_NODE="$STARLING_CORES" SLURM_JOB_CPUS_PER_NODE="$STARLING_CORES"`)
	if l.machines {
		line(`export SLURMD_NODENAME="$STARLING_HOSTNAME" SLURM_JOB_NODELIST="$STARLING_HOSTS" SLURM_NODELIST="$STARLING_HOSTS"`)
		line(`[ "$STARLING_MACHINES" = 1 ] || export SLURM_JOB_CPUS_PER_NODE="$STARLING_CORES(x$STARLING_MACHINES)"`)
	}
	line(`[ "${STARLING_ATTEMPT:-1}" = 1 ] || export SLURM_RESTART_COUNT=$((STARLING_ATTEMPT - 1))`)
	if l.shareCores {
		line(`_tasks=${SLURM_TASKS_PER_NODE%%%%[!0-9]*}; export SLURM_CPUS_PER_TASK=$((STARLING_CORES > _tasks ? STARLING_CORES / _tasks : 1))`)
	}
	if l.bookedMemory {
		line(`export SLURM_MEM_PER_NODE=$((STARLING_MEMORY_GIB * 1024)) SLURM_MEM_PER_CPU=$((STARLING_MEMORY_GIB * 1024 / STARLING_CORES))`)
	}
	if l.gpus {
		line(`export SLURM_GPUS_ON_NODE="$STARLING_GPUS"`)
	}
	if l.workdir {
		line(`[ -d "${%s:-.}" ] || { echo "this site can't provide $%[1]s: write relative paths, or choose another site" >&2; [ "$%s" ] || exit 1; }`,
			ivoa.AliasVariable, ivoa.OptionalAliasVariable)
	}
	if l.directory != "" {
		line(`cd %s || exit`, quote("./"+l.directory))
	}
	if l.mpi {
		line("%s", mpiDefaults)
	}
	b.WriteString(endOfSetting)
	if l.input != "" {
		line(`exec <%s`, l.fileName(l.input))
	}
	b.WriteString(l.standIns())
	if l.output == "" && l.errors == "" && !l.supervised && l.signal.name == "" {
		return []string{"sh", "-c", b.String() + `exec "$@"`, ivoa.ScriptLauncher}
	}
	return []string{"sh", "-c", b.String() + l.supervisor(), ivoa.ScriptLauncher}
}

// mpiDefaults let mpirun start a rank for each task, without Slurm, on some of a machine's cores, and in a sandbox.
const mpiDefaults = `_hosts=$(mktemp) && echo "localhost slots=$SLURM_TASKS_PER_NODE" >"$_hosts"
export OMPI_MCA_orte_default_hostfile="$_hosts" PRTE_MCA_prte_default_hostfile="$_hosts" OMPI_MCA_ras=^slurm PRTE_MCA_ras=^slurm
export OMPI_MCA_plm=^slurm PRTE_MCA_plm=^slurm OMPI_MCA_plm_rsh_agent=false
export HYDRA_LAUNCHER=fork I_MPI_HYDRA_BOOTSTRAP=fork OMPI_ALLOW_RUN_AS_ROOT=1 OMPI_ALLOW_RUN_AS_ROOT_CONFIRM=1
export OMPI_MCA_hwloc_base_binding_policy="${OMPI_MCA_hwloc_base_binding_policy:-none}" OMPI_MCA_btl_vader_single_copy_mechanism=none
export PRTE_MCA_hwloc_default_binding_policy="${PRTE_MCA_hwloc_default_binding_policy:-none}" UCX_LOG_FILE="${UCX_LOG_FILE:-stderr}"
export I_MPI_PIN="${I_MPI_PIN:-off}"`

// standIns installs srun and scontrol in $_bin, since any program of the script may call them.
func (l launcher) standIns() string {
	install := func(name, script string) string {
		return fmt.Sprintf(`printf %%s %s >"$_bin/%s" && `, quote("#!/bin/sh\n"+withoutComments(script)), name)
	}
	code := `_bin=$(mktemp -d) && ` + install("scontrol", scontrolScript)
	if l.srun && l.mpi {
		code += install("srun", srun.Script())
	} else if l.srun { // only its steps get the settings for MPI
		code += install("srun", `[ "$1" = --as ] || { `+mpiDefaults+"; }\n"+srun.Script())
	}
	if l.login { // outside the sandbox nothing amends /etc/profile, but bash reads this file after it
		// Every later bash reads it too, and must keep the order that the script has given to PATH.
		restore := "if shopt -q login_shell; then " + srun.RestorePath + "fi\n"
		code += fmt.Sprintf(`printf %%s %s >"$_bin/.path" && export BASH_ENV="${BASH_ENV:-$_bin/.path}" && `, quote(restore))
	}
	code += fmt.Sprintf(`export %[1]s="$_bin${%[1]s:+:$%[1]s}" && `, srun.PathVariable)
	return code + `chmod +x "$_bin"/* && PATH=$_bin:$PATH || echo "the job has no srun or scontrol: they need mktemp and a writable /tmp" >&2` + "\n"
}

// supervisor is supervise.sh with its parameters.
func (l launcher) supervisor() string {
	var b strings.Builder
	line := func(format string, args ...any) { fmt.Fprintf(&b, format+"\n", args...) }
	line(`_out=%s _err=%s _append=%t _contained=%t _requeue_status=%d _kept= _notice=`,
		l.fileName(l.output), l.fileName(l.errors), l.append, l.contained, despatch.ExitRequeue)
	if l.append && !l.lasting {
		line(`_kept=${STARLING_CHECKPOINT:+$STARLING_CHECKPOINT/%s}`, despatch.CheckpointLogs)
	}
	if l.signal.name != "" {
		line("%s", l.signal.code(l.machines))
	}
	return b.String() + withoutComments(superviseScript)
}

// endOfSetting is a command that does nothing. It ends the part of a launcher that sets variables and the directory.
const endOfSetting = ": start\n"

// Beside returns a command that runs args with the variables and in the directory of a job's script, given the job's
// command. No args mean a shell. For other jobs it returns args.
func Beside(job, args []string) []string {
	code, _ := ivoa.CutLauncher(job)
	setting, _, found := strings.Cut(code, "\n"+endOfSetting)
	if !found {
		return args
	}
	return append([]string{"sh", "-c", setting + "\n" + `[ $# -gt 0 ] || set -- "$(command -v bash || echo sh)"; exec "$@"`, "sh"}, args...)
}

// withoutComments keeps requests small: each run of an array stores the launcher.
func withoutComments(script string) string {
	var b strings.Builder
	for line := range strings.Lines(script) {
		if line = strings.TrimSpace(line); line != "" && line[0] != '#' {
			b.WriteString(line + "\n")
		}
	}
	return b.String()
}

func quote(word string) string { return "'" + strings.ReplaceAll(word, "'", `'\''`) + "'" }

var placeholder = text.Pattern(`%([0-9]*)([%AaJjNnstux])`)

// differsByRun reports whether a file name pattern gives each run of an array another name.
func differsByRun(pattern string) bool {
	isOfRun := func(found string) bool { return strings.ContainsAny(found, "ajJ") }
	return !strings.Contains(pattern, `\`) && slices.ContainsFunc(placeholder().FindAllString(pattern, -1), isOfRun)
}

// noArrayIndex is what Slurm puts for %a in a job that is not an array.
const noArrayIndex = "4294967294"

// fileName turns a file name pattern of sbatch into a shell word.
func (l launcher) fileName(pattern string) string {
	if pattern == "" {
		return "''"
	}
	if strings.Contains(pattern, `\`) { // turns all placeholders off
		return quote("./" + strings.ReplaceAll(pattern, `\`, ""))
	}
	numbers := map[string]string{
		"j": "$SLURM_JOB_ID", "J": "$SLURM_JOB_ID", "A": "${SLURM_ARRAY_JOB_ID:-$SLURM_JOB_ID}",
		"a": "${SLURM_ARRAY_TASK_ID:-" + noArrayIndex + "}", "n": "0", "t": "0",
	}
	texts := map[string]string{"%": "%", "N": "${SLURMD_NODENAME%%.*}", "s": "batch", "u": "$USER", "x": "$SLURM_JOB_NAME"}
	return placeholder().ReplaceAllStringFunc(quote("./"+pattern), func(found string) string {
		width, letter := strings.TrimLeft(found[1:len(found)-1], "0"), found[len(found)-1:]
		number, isNumber := numbers[letter]
		if !isNumber {
			return `'"` + texts[letter] + `"'`
		}
		if len(width) > 1 { // Slurm pads to ten digits at most
			width = "10"
		}
		return `'"$(printf %0` + width + `d "` + number + `")"'`
	})
}
