package sbatch

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"starling/cmd/starling/internal/when"
	"starling/federation/text"
)

// signal is the warning of the time limit that --signal asks for.
type signal struct {
	name   string // as kill takes it
	notice int    // in seconds before the limit
	batch  bool   // it goes to the script, and not to the tasks of srun
	limit  int    // in seconds, for executors that don't tell it; 0: unknown
}

var signalValue = text.Pattern(`^(?:([BR]{1,2}):)?(?:(?:SIG)?(HUP|INT|QUIT|ABRT|KILL|ALRM|TERM|USR1|USR2|URG|CONT|STOP|TSTP|TTIN|TTOU|XCPU)|([1-9]|[1-5][0-9]|6[0-4]))(?:@([0-9]{1,5}))?$`)

func (j *job) signal() {
	d, has := j.directives["signal"]
	if !has {
		return
	}
	found := signalValue().FindStringSubmatch(strings.ToUpper(d.Value))
	if found == nil {
		j.refuse(d, "write a signal and the number of seconds before the time limit, as in B:USR1@120")
		return
	}
	notice, _ := strconv.Atoi(cmp.Or(found[4], "60"))
	limit, _ := when.Duration(j.wish.For) // building the request reports an error
	s := signal{name: found[2] + found[3], notice: notice, batch: strings.Contains(found[1], "B"), limit: int(limit.Seconds())}
	if !s.batch && !strings.Contains(j.script, "srun") {
		j.warn("doesn't call srun, but %s signals only srun's tasks: use B:%s to signal the script itself", d, s.name)
	}
	j.launcher.signal = s
}

// code sets the parameters of supervise.sh.
func (s signal) code(machines bool) string {
	send := "srun --as signal " + s.name
	switch {
	case s.batch:
		send = "kill -" + s.name + " $_job"
	case machines:
		send = `IFS=,; for _host in $STARLING_HOSTS; do starling-rsh "$_host" ` + send + "; done"
	}
	fallback := "?this site needs --time for --signal"
	if s.limit > 0 {
		fallback = "-" + strconv.Itoa(s.limit)
	}
	return fmt.Sprintf("_notice=%d _limit=${STARLING_WALLTIME_SECONDS:%s}\n_warn() { %s; }", s.notice, fallback, send)
}

// requeue honours the last of --requeue and --no-requeue. As in Slurm, scontrol requeue needs neither.
func (j *job) requeue(directives []Directive) {
	for _, d := range directives {
		if slices.Contains([]string{"requeue", "no-requeue"}, d.Name) {
			j.Requeue, j.NoRestart = d.Name == "requeue", d.Name == "no-requeue"
		}
	}
	// Under --mpi the script is itself a rank, whose launcher's file descriptors the supervisor would close.
	j.launcher.supervised = j.launcher.supervised || j.Requeue && !j.wish.MPI
	switch {
	case !j.Requeue:
	case j.wish.Steps:
		j.warn("can't continue after its time limit: jobs with --machines or several nodes have no checkpoint")
	case strings.Contains(j.script, "STARLING_CHECKPOINT"):
	case j.wish.Site != nil:
		j.warn("can continue after its time limit only if it writes something new to $STARLING_CHECKPOINT")
	default:
		j.warn("can continue after its time limit only if it saves its state in $STARLING_CHECKPOINT: the working directory starts afresh")
	}
}
