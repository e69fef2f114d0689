package guess

import (
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"starling/cmd/starling/internal/place"
	"starling/cmd/starling/internal/when"
)

// This file is the one table of what users know from Slurm, PBS, SkyPilot and Docker, or guess. A word whose meaning is certain is
// taken. Where there is doubt, or the command deletes or spends more than was typed, the user is asked with the corrected line.

// A command is one that may be meant by a word.
type command struct {
	// words replace the word that was typed.
	words string
	// purpose tells it from the other commands for that word.
	purpose string
	// rewrite, if not nil, returns the whole line for the arguments after the word.
	rewrite func(args []string) []string
}

// commandRow has the commands that may be meant by some words, the likeliest first.
type commandRow struct {
	taken, asked string
	meant        []command
}

func commandTable() []commandRow {
	return []commandRow{
		{"", "submit launch start qsub", []command{{words: "run"}}},
		{"", "srun salloc", []command{{words: "exec"}}},
		{"notebook jupyter lab", "", []command{{words: "run --notebook"}}},
		{"ps list show job squeue qstat", "sstat", []command{{words: "jobs"}}},
		{"status info", "", []command{{words: "jobs", purpose: "your jobs"}, {words: "nodes", purpose: "the sites"}}},
		{"", "top", []command{{words: "jobs --phase running", purpose: "your jobs"}, {words: "nodes --watch", purpose: "the sites"}}},
		{"sites clusters sinfo", "show-gpus", []command{{words: "nodes"}}},
		{"", "scancel qdel kill stop down abort", []command{{words: "cancel"}}},
		{"cost costs", "cost-report usage", []command{{words: "statement"}}},
		{"balance budget allocations allocation", "", []command{{words: "budgets"}}},
		{"", "quota", []command{{words: "budgets", purpose: "computing time"}, {words: "ls --stores", purpose: "disk space"}}},
		{"", "du df", []command{
			{words: "ls --stores", purpose: "your files", rewrite: func([]string) []string { return []string{"ls", "--stores"} }},
			{words: "disks", purpose: "everybody's, for operators"},
		}},
		{"", "disk storage", []command{{words: "ls --stores", purpose: "your files"}, {words: "disks", purpose: "everybody's, for operators"}}},
		{"price estimate quote", "", []command{{words: "offers"}}},
		{"", "maintenance downtime", []command{{words: "drain"}}},
		{"", "grant", []command{{words: "allocate", rewrite: grant}}},
		{"", "check validate", []command{{words: "config check"}}},
		{"sacct", "", []command{{words: "history"}}},
		{"sprio", "", []command{{words: "queue"}}},
		{"sshare", "", []command{{words: "shares"}}},
		{"sreport", "", []command{{words: "report"}}},
		{"", "scontrol", []command{{words: "change"}}},
		{"", "sattach attach follow", []command{{words: "watch"}}},
		{"log", "tail output", []command{{words: "logs"}}},
		{"", "ssh", []command{{words: "shell"}}},
		{"why", "", []command{{words: "explain"}}},
		{"", "retry resubmit", []command{{words: "rerun --failed"}}},
		{"results", "", []command{{words: "files"}}},
		{"", "upload put", []command{{words: "cp", rewrite: upload}}},
		{"download", "get fetch", []command{{words: "files", rewrite: download}}},
	}
}

func commandsFor(word string) (meant []command, isTaken bool) {
	for _, row := range commandTable() {
		if among(row.taken+" "+row.asked, word) {
			return row.meant, among(row.taken, word)
		}
	}
	return nil, false
}

func among(words, word string) bool { return slices.Contains(strings.Fields(words), word) }

func upload(args []string) []string {
	line := append([]string{"cp"}, args...)
	if slices.ContainsFunc(args, isDirectory) && !slices.Contains(args, "-r") {
		line = slices.Insert(line, 1, "-r")
	}
	if !slices.ContainsFunc(args, place.IsShort) {
		line = append(line, "home:")
	}
	return line
}

func isDirectory(name string) bool {
	info, err := os.Stat(name)
	return err == nil && info.IsDir()
}

func download(args []string) []string {
	switch {
	case len(args) == 1 && place.IsShort(args[0]):
		return []string{"cp", "-r", args[0], "."}
	case slices.ContainsFunc(args, place.IsShort):
		return append([]string{"cp", "-r"}, args...)
	case len(args) == 2 && !strings.HasPrefix(args[1], "-") && len(filepath.Ext(args[1])) > 1:
		return []string{"files", args[0], "--get", args[1]}
	case len(args) == 2 && !strings.HasPrefix(args[1], "-"):
		return []string{"files", args[0], "--download", args[1]}
	}
	return slices.Concat([]string{"files"}, args, []string{"--all"})
}

// A flag is one that may be meant by another name.
type flag struct {
	// words are its name, and its value if the typed flag has none.
	words string
	// only are the commands for which it holds, "job" for all that describe a job; "": all that have the flag.
	only string
	// value, if not nil, converts the typed value. It returns "" if there is no like value.
	value func(typed string) string
	// isTaken says that the name was a row's taken one, as it is spelled there.
	isTaken bool
}

func (f flag) name() string {
	name, _, _ := strings.Cut(f.words, " ")
	return name
}

// flagRow has the flags that may be meant by some names. The first that a command has is taken.
type flagRow struct {
	taken, asked string
	meant        []flag
}

func flagTable() []flagRow {
	job := func(words string, value func(string) string) []flag {
		return []flag{{words: words, only: "job", value: value}}
	}
	return []flagRow{
		{"c cpus cpus-per-task", "ntasks threads", job("cores", nil)},
		{"t time time-limit", "walltime duration", job("for", minutes)},
		{"mem", "ram", job("memory", megabytes)},
		{"", "mem-per-cpu", job("memory", unlike)},
		{"G gpus-per-node", "accelerators", job("gpus", nil)},
		{"gres", "", job("gpus", without("gpu:"))},
		{"N nodes num-nodes", "", job("machines", nil)},
		{"ntasks-per-node", "", job("ranks", nil)},
		{"tmp", "", job("storage", megabytes)},
		{"", "disk disk-size", job("storage", nil)},
		{"sites", "clusters", job("site", nil)},
		{"", "p partition cloud region infra", job("site", unlike)},
		{"A", "", job("proposal", nil)},
		{"account", "project", []flag{{words: "proposal"}}},
		{"J job-name", "", job("name", nil)},
		{"", "D chdir", job("workdir", nil)},
		{"", "C constraint", job("attribute", unlike)},
		{"a", "", job("array", nil)},
		{"dependency", "depends-on", job("after", predecessors)},
		{"", "begin", job("start", nil)},
		{"", "export", job("env", unlike)},
		{"no-requeue", "", job("no-restart", nil)},
		{"", "qos", job("priority", unlike)},
		{"", "use-spot", job("priority low", nil)},
		{"", "mail-user email mail", job("notify", nil)},
		{"", "mail-type", job("notify-on", nil)},
		{"", "container container-image image-id", job("image", nil)},
		{"", "input inputs", job("data", nil)},
		{"", "volume mount", job("data", unlike)},
		{"", "d detach-run async parsable background no-wait", job("detach", nil)},
		{"", "pty", job("tty", nil)},
		{"", "dry-run", job("print-request", nil)},
		{"", "retry max-retries", job("retries", nil)},
		{"", "value for-each foreach sweep", job("values", nil)},
		{"", "r requirement with-requirements", job("requirements", nil)},
		{"", "pip packages deps", job("requirements", existing)},
		{"", "batch batch-size chunk chunksize chunk-size group group-size per-run files-per-job", job("files-per-run", nil)},
		{"", "idempotency-key once", job("key", nil)},
		{"", "only-new skip-existing if-missing", job("unless-exists", unlike)},
		{"", "unique singleton", job("key", unlike)},
		{"", "all", []flag{{words: "all-pages"}}},
		{"json", "", []flag{{words: "format json"}}},
		{"yaml", "", []flag{{words: "format yaml"}}},
		{"csv", "", []flag{{words: "format csv"}}},
		{"state status", "", []flag{{words: "phase"}}},
		{"failed", "", []flag{{words: "phase failed", only: "jobs history"}}},
		{"running", "", []flag{{words: "phase running", only: "jobs cancel"}}},
		{"waiting pending queued", "", []flag{{words: "phase waiting", only: "jobs cancel"}}},
		{"", "month", []flag{{words: "period", only: "report"}}},
		{"", "start", []flag{{words: "from", only: "drain"}}},
		{"", "until to", []flag{{words: "last-day"}, {words: "until"}}},
		{"", "from", []flag{{words: "start", only: "allocate"}, {words: "since"}}},
	}
}

func unlike(string) string { return "" }

// existing leaves out a value that isn't a file, such as the name of a package.
func existing(typed string) string {
	if _, err := os.Stat(typed); err != nil {
		return ""
	}
	return typed
}

// without takes a prefix off a value. What is left must be plain.
func without(prefix string) func(string) string {
	return func(typed string) string {
		if rest := strings.TrimPrefix(typed, prefix); !strings.HasPrefix(rest, "after") && !strings.Contains(rest, ",") {
			return rest
		}
		return ""
	}
}

func isNumber(typed string) bool { return typed != "" && strings.Trim(typed, "0123456789") == "" }

// predecessors reads Slurm's afterok:A:B. Its other conditions have no like value.
func predecessors(typed string) string {
	return strings.ReplaceAll(without("afterok:")(typed), ":", ",")
}

// minutes reads Slurm's forms of a time limit, and leaves any other as it is. No job is without a limit.
func minutes(typed string) string {
	switch limit, isSlurms := when.SlurmMinutes(typed); {
	case !isSlurms:
		return typed
	case limit == 0:
		return ""
	default:
		return strconv.FormatInt(limit, 10) + "m"
	}
}

// isDoubtful reports whether a line may do something else than its user expects, although the flag's name is certain.
func isDoubtful(command string, meant flag, typed string) bool {
	isSize := meant.name() == "memory" || meant.name() == "storage"
	return command == "cancel" || isSize && isNumber(typed) && megabytes(typed) == typed
}

// megabytes is the unit of a bare number in Slurm. Nobody asks for less than 100 of them.
func megabytes(typed string) string {
	if isNumber(typed) && len(typed) > 2 {
		return typed + "M"
	}
	return typed
}

// Elsewhere says where something is done for which users expect a command; "" for any other word.
func Elsewhere(word string) string {
	switch strings.ToLower(word) {
	case "member", "members", "add-member", "adduser":
		return "a proposal's members are a group at your identity provider, so ask its administrator to change it"
	case "proposal", "proposals", "project":
		return "a proposal is a group at your identity provider, and needs no adding; `starling allocate` gives it a grant"
	case "reload":
		return "`systemctl reload starling` reloads a node's configuration, and so does SIGHUP"
	case "block", "ban", "unblock":
		return "an operator blocks a user with auth.blocked in the node's configuration"
	}
	return ""
}

// Instead says what to use in the place of a flag for which there is no corrected line; "" if nothing is known.
func Instead(command, flag string) string {
	switch {
	case command == "report" && among(dateFlags, flag):
		return "a report is of whole months, as in --period 2027-01..2027-06; starling charges takes any days"
	case among("run exec offers rerun change", command) && among("exclude exclude-site avoid not-site no-site", flag):
		return "name the other sites, as in --site uksrc,spsrc; starling nodes lists them"
	}
	return ""
}
