package sbatch

import (
	"cmp"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"starling/api/ivoa"
	"starling/cmd/starling/internal/request"
	"starling/cmd/starling/internal/when"
	"starling/federation/text"
)

// Result tells what Apply did.
type Result struct {
	// Origins are the directives that set flags, by the flags' names: "--for".
	Origins map[string]Directive
	// Ignored are the directives that have no effect here, and don't change what is computed.
	Ignored []Directive
	// Notes name the parts of the environment that have no effect here.
	Notes []string
	// Warnings name what the script may miss here.
	Warnings []string
	// Proposal and Account are the directives of these names, if it has them. Account is among Ignored.
	Proposal, Account Directive
	// Requeue and NoRestart are the options of submit.Options that it asks for.
	Requeue, NoRestart bool
}

// job is a script while it is applied to a request.
type job struct {
	Result
	script     string
	wish       *request.Wish
	environ    []string             // of the submitting shell
	directives map[string]Directive // by name; the last one counts
	bySbatch   bool                 // it is submitted by `starling sbatch`, which has no flags of Starling's
	nodes      int64
	tasks      int64             // on each node
	variables  map[string]string // known now
	launcher   launcher
	err        error // the first
}

// IsJob reports whether a script is written for Slurm. One without directives counts if it reads
// Slurm's variables: its options may always have been given on the command line.
func IsJob(script string) bool {
	directives, err := Read(script)
	return len(directives) > 0 || err != nil || strings.Contains(script, "SLURM_")
}

// Apply fills in what a script's directives ask for. What the wish already has wins, as sbatch's
// command line does; a directive that is overridden so is not refused. Errors are of type *Error.
// commandLine is nil unless the command is sbatch.
func Apply(script string, w *request.Wish, environ []string, commandLine []Directive) (Result, error) {
	directives, err := Read(script)
	if err != nil {
		return Result{}, err
	}
	directives = append(directives, commandLine...)
	j := &job{
		Result: Result{Origins: map[string]Directive{}}, script: script, wish: w, environ: environ, bySbatch: commandLine != nil,
		directives: map[string]Directive{}, variables: map[string]string{},
	}
	for _, d := range directives {
		switch o, _ := longOption(d.Name); {
		case o.refusal != "":
			return Result{}, d.errorf("%s", o.refusal)
		case !o.honoured:
			j.Ignored = append(j.Ignored, d)
		}
		j.directives[d.Name] = d
	}
	j.Proposal, j.Account = j.directives["proposal"], j.directives["account"]
	j.warnOfOverridden(commandLine)
	j.identity()
	j.resources()
	j.timeLimit()
	j.array()
	j.dependency()
	j.hold()
	j.begin()
	j.mail(directives)
	j.export()
	j.inputVariables()
	j.container()
	j.directory()
	j.streams()
	j.commands()
	j.signal()
	j.requeue(directives)
	j.inherited()
	var env []string
	for _, name := range slices.Sorted(maps.Keys(j.variables)) {
		env = append(env, name+"="+j.variables[name])
	}
	w.Env, w.Launcher = append(env, w.Env...), j.launcher.command()
	return j.Result, j.err
}

// warnOfOverridden names the options of sbatch that give way to #STARLING lines, which adapt a driver's jobs to the sites.
func (j *job) warnOfOverridden(commandLine []Directive) {
	w := j.wish
	set := map[string]string{
		"job-name": w.Name, "time": w.For, "begin": w.Start, "nodes": w.Machines,
		"cpus-per-task": w.Cores, "cpus-per-gpu": w.Cores, "mincpus": w.Cores,
		"mem": w.Memory, "mem-per-cpu": w.Memory, "mem-per-gpu": w.Memory,
		"gpus": w.GPUs, "gpus-per-node": w.GPUs, "gpus-per-task": w.GPUs, "gres": w.GPUs,
	}
	for _, d := range commandLine {
		if set[d.Name] != "" {
			j.warn("has a #STARLING line that overrides %s: remove that line to use the option", d)
		}
	}
}

// isTyped reports whether an option is on sbatch's command line.
func (j *job) isTyped(name string) bool {
	d, has := j.directives[name]
	return has && d.Line == 0
}

func (j *job) refuse(d Directive, format string, args ...any) {
	if j.err == nil {
		j.err = d.errorf(format, args...)
	}
}

func (j *job) warn(format string, args ...any) {
	j.Warnings = append(j.Warnings, fmt.Sprintf(format, args...))
}

// set gives a flag the value that a directive asks for, unless it has one.
func (j *job) set(flag string, field *string, value string, d Directive) {
	if *field == "" {
		*field, j.Origins[flag] = value, d
	}
}

// pass copies a directive's value to a variable, if the script has that directive.
func (j *job) pass(name, variable string) {
	if d, has := j.directives[name]; has {
		j.variables[variable] = d.Value
	}
}

// Job ids are numbers, since scripts compute with them and use them as seeds. They lie above
// the largest that Slurm gives out, so that none names a real job on a cluster that runs the
// session, and fit 31 bits also with an array index added.
const (
	firstJobID = 100_000_000
	jobIDs     = 1_900_000_000
)

func (j *job) identity() {
	if d, has := j.directives["job-name"]; has {
		j.set("--name", &j.wish.Name, d.Value, d)
	}
	j.launcher.id = firstJobID + rand.Int64N(jobIDs)
	maps.Copy(j.variables, map[string]string{
		"SLURM_JOB_NAME": cmp.Or(j.wish.Name, filepath.Base(cmp.Or(j.wish.Script, "wrap"))), "SLURM_CLUSTER_NAME": "starling",
		"SLURM_JOB_NUM_NODES": "1", "SLURM_NNODES": "1", "SLURM_NODEID": "0", "SLURM_PROCID": "0", "SLURM_LOCALID": "0",
		"SLURM_JOB_PARTITION": "starling",
	})
	j.pass("partition", "SLURM_JOB_PARTITION")
	j.pass("account", "SLURM_JOB_ACCOUNT")
	j.pass("qos", "SLURM_JOB_QOS")
}

func (j *job) timeLimit() {
	d, has := j.directives["time"]
	if !has || j.wish.For != "" {
		return
	}
	limit, ok := when.SlurmMinutes(d.Value)
	switch {
	case !ok: // --for reads more forms, as 2h, and explains what it can't read
		j.set("--for", &j.wish.For, cmp.Or(d.Value, "none"), d)
	case limit == 0:
		j.refuse(d, "every job must have a time limit; give one here, or with --for")
	default:
		j.set("--for", &j.wish.For, fmt.Sprintf("%dm", limit), d)
	}
}

var arrayStep = text.Pattern(`:([0-9]+)`)

func (j *job) array() {
	if j.isTyped("array") {
		j.wish.Array = ""
	}
	if d, has := j.directives["array"]; has {
		j.set("--array", &j.wish.Array, cmp.Or(strings.NewReplacer("[", "", "]", "").Replace(d.Value), "none"), d)
	}
	if !j.wish.IsArray() {
		return
	}
	j.launcher.array, j.variables["SLURM_ARRAY_JOB_ID"] = true, strconv.FormatInt(j.launcher.id, 10)
	indices, err := ivoa.ParseIndices(j.wish.Array)
	if err != nil { // the indices aren't known yet, or building the request will explain
		return
	}
	first, last, step := indices.At(0), indices.At(0), "1"
	for n := range indices.Count {
		first, last = min(first, indices.At(n)), max(last, indices.At(n))
	}
	if found := arrayStep().FindStringSubmatch(j.wish.Array); found != nil {
		step = found[1]
	}
	maps.Copy(j.variables, map[string]string{
		"SLURM_ARRAY_TASK_COUNT": strconv.Itoa(indices.Count),
		"SLURM_ARRAY_TASK_MIN":   strconv.Itoa(first), "SLURM_ARRAY_TASK_MAX": strconv.Itoa(last), "SLURM_ARRAY_TASK_STEP": step,
	})
}

func (j *job) dependency() {
	d, has := j.directives["dependency"]
	if !has || d.Value == "" || !j.isTyped("dependency") && len(j.wish.After)+len(j.wish.AfterAny)+len(j.wish.AfterEach) > 0 {
		return
	}
	for condition := range strings.SplitSeq(d.Value, ",") {
		kind, jobs, _ := strings.Cut(condition, ":")
		flag, list := "--after", &j.wish.After
		if kind == "afterany" {
			flag, list = "--after-any", &j.wish.AfterAny
		}
		if kind == "aftercorr" && j.wish.IsArray() { // a single job waits for the whole array
			flag, list = "--after-each", &j.wish.AfterEach
		}
		if !slices.Contains([]string{"afterok", "afterany", "aftercorr"}, kind) || strings.Contains(condition, "?") {
			j.refuse(d, "this kind of dependency isn't supported: write afterok:JOB, afterany:JOB or aftercorr:JOB")
			return
		}
		if slices.ContainsFunc(strings.Split(jobs, ":"), func(id string) bool { return strings.TrimSpace(id) == "" }) {
			j.refuse(d, "a job id is empty; check that the previous job was submitted")
			return
		}
		*list, j.Origins[flag] = append(*list, strings.Split(jobs, ":")...), d
	}
}

func (j *job) hold() {
	d, has := j.directives["hold"]
	if j.wish.Hold = has; has && !j.bySbatch {
		j.refuse(d, "only `starling sbatch` can submit a held job")
	}
}

var delay = text.Pattern(`^now(?:\+([0-9]{1,6})(?:(second|minute|hour|day|week)s?)?)?$`)

// begin has the session start at the earliest after a time. Slurm's times are local.
func (j *job) begin() {
	d, has := j.directives["begin"]
	if !has || j.wish.Start != "" {
		return
	}
	at, ok := beginning(d.Value, j.wish.Now)
	switch {
	case !ok:
		j.refuse(d, "write the time as 16:00, 2030-01-20T12:00 or now+2hours, or use --start")
	case at.After(j.wish.Now):
		window := "/P7D"
		if w := j.wish; w.Hold || len(w.After)+len(w.AfterAny)+len(w.AfterEach) > 0 { // it may wait for weeks
			window, w.NotBefore = "/P365D", true
		}
		j.set("--start", &j.wish.Start, at.UTC().Format(time.RFC3339)+window, d)
	}
}

func beginning(value string, now time.Time) (time.Time, bool) {
	if found := delay().FindStringSubmatch(strings.ToLower(value)); found != nil {
		n, _ := strconv.Atoi(found[1])
		seconds := map[string]int{"": 1, "second": 1, "minute": 60, "hour": 3600, "day": 86400, "week": 7 * 86400}[found[2]]
		return time.Unix(now.Unix()+int64(n*seconds), 0), true
	}
	for _, layout := range []string{"2006-01-02", "2006-01-02T15:04", "2006-01-02T15:04:05"} {
		if at, err := time.ParseInLocation(layout, value, now.Location()); err == nil {
			return at, true
		}
		if at, err := time.ParseInLocation(layout, now.Format("2006-01-02T")+value, now.Location()); err == nil {
			if at.Before(now) { // a time of day that has passed means tomorrow
				at = at.AddDate(0, 0, 1)
			}
			return at, true
		}
	}
	return time.Time{}, false
}

// exportEntry ends at a comma, unless that is inside a quoted value.
var exportEntry = text.Pattern(`[^,=]*=(?:"[^"]*"|'[^']*')[^,]*|[^,]+`)

// export sets the variables that --export names. ALL sends nothing: the environment of a login
// shell holds secrets, and paths that mean nothing at another site.
func (j *job) export() {
	for _, entry := range exportEntry().FindAllString(j.directives["export"].Value, -1) {
		if strings.EqualFold(entry, "ALL") {
			j.Notes = append(j.Notes, "--export=ALL sends no variables in Starling: list the ones you need, as in --export=NAME,OTHER")
		}
		name, value, hasValue := strings.Cut(entry, "=")
		if !hasValue {
			value, hasValue = j.getenv(name)
		}
		if hasValue && !slices.Contains([]string{"", "ALL", "NONE", "NIL"}, strings.ToUpper(name)) {
			j.variables[name] = value
			if j.isTyped("export") { // the last value wins
				j.wish.Env = append(j.wish.Env, name+"="+value)
			}
		}
	}
}

// inputVariables names the variables from which sbatch would take options. They are mostly a login's defaults for one cluster.
func (j *job) inputVariables() {
	var names []string
	for _, entry := range slices.Sorted(slices.Values(j.environ)) {
		if name, _, _ := strings.Cut(entry, "="); strings.HasPrefix(name, "SBATCH_") {
			names = append(names, name)
		}
	}
	if len(names) > 0 {
		j.Notes = append(j.Notes, "these variables have no effect here; write them as options: "+strings.Join(names, ", "))
	}
}

func (j *job) getenv(name string) (string, bool) {
	for _, entry := range j.environ {
		if value, found := strings.CutPrefix(entry, name+"="); found {
			return value, true
		}
	}
	return "", false
}

func (j *job) container() {
	j.launcher.contained = j.wish.Image != ""
	if d, has := j.directives["container"]; has && j.wish.Image == "" {
		j.refuse(d, "a container bundle on your cluster can't be used; name a container image with --image")
	}
}

// directory honours --chdir for a directory that is sent.
func (j *job) directory() {
	j.launcher.workdir, j.launcher.lasting = j.wish.Workdir != "", j.wish.Site != nil
	d, has := j.directives["chdir"]
	j.launcher.submitted, j.launcher.directory = j.wish.Chdir, j.wish.Chdir
	if !has {
		return
	}
	if j.wish.Site != nil { // only the job can tell whether the site has it
		name, inside := j.sentFile(d.Value)
		if !inside {
			j.refuse(d, "it is outside %s; name a subdirectory by a relative path", j.wish.Site.Name)
		}
		j.wish.Chdir = filepath.Join(j.wish.Chdir, name)
		j.launcher.directory = j.wish.Chdir
		return
	}
	top, dir := cmp.Or(j.wish.Workdir, "."), d.Value
	if !filepath.IsAbs(dir) {
		dir = filepath.Join(top, j.wish.Chdir, dir)
	}
	name, inside := request.Within(top, dir)
	if info, err := os.Stat(dir); !inside || err != nil || !info.IsDir() || name != "." && j.wish.Workdir == "" {
		j.refuse(d, "the job has no such directory; upload the directory, or a parent of it, with --workdir")
		return
	}
	if name != "." || j.wish.Chdir != "" {
		j.launcher.directory, j.wish.Chdir = name, name
	}
}

// streams honours --input, --output and --error for files in the working directory.
func (j *job) streams() {
	if d, has := j.directives["input"]; has && d.Value != os.DevNull {
		name, inside := j.sentFile(d.Value)
		if !inside {
			j.refuse(d, "the file is outside the working directory; name it by a relative path")
		}
		j.launcher.input = name
		j.wish.Reads = append(j.wish.Reads, name)
	}
	file := func(option string) string {
		d, has := j.directives[option]
		name, inside := j.sentFile(d.Value)
		if has && !inside { // the text is still in the session's log
			j.Ignored = append(j.Ignored, d)
			return ""
		}
		return name
	}
	j.launcher.output, j.launcher.errors = file("output"), file("error")
	if _, separate := j.directives["error"]; !separate {
		j.launcher.errors = j.launcher.output
	}
	j.launcher.append = strings.HasPrefix(strings.ToLower(j.directives["open-mode"].Value), "a")
	j.warnOfOneLog()
}

// warnOfOneLog is for an array whose runs write one log, each in its own copy of the directory. Only the versions of a
// *.log are kept side by side when those copies are merged.
func (j *job) warnOfOneLog() {
	if !j.wish.IsArray() || j.wish.Site != nil || j.wish.Workdir == "" {
		return
	}
	for _, name := range []string{j.launcher.output, j.launcher.errors} {
		if name != "" && !differsByRun(name) && filepath.Ext(name) != ".log" {
			j.warn("makes every run write to %s, so a later step that inherits the directory would fail: "+
				"add %%a to the name, or end it with .log", name)
			return
		}
	}
}

// sentFile returns the name by which the script finds a file, and whether that lies in the directory that is sent.
// The file needn't exist.
func (j *job) sentFile(path string) (name string, inside bool) {
	if !filepath.IsAbs(path) {
		return path, path != "" && filepath.IsLocal(filepath.Join(j.wish.Chdir, path))
	}
	logical, _ := filepath.Abs(j.wish.Workdir)
	physical, _ := filepath.EvalSymlinks(logical)
	for _, top := range []string{logical, physical} {
		if name, err := filepath.Rel(filepath.Join(top, j.wish.Chdir), path); err == nil && top != "/" && filepath.IsLocal(filepath.Join(j.wish.Chdir, name)) {
			return name, true
		}
	}
	return "", false
}
