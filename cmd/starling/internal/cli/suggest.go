package cli

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"starling/federation/text"
)

// foreignFlags maps the options of a job in Slurm, SkyPilot and similar systems to Starling's. They are
// hints and not aliases, because the values differ: Slurm's --mem 4000 is in megabytes.
var foreignFlags = map[string]string{
	"c": "cores", "cpus": "cores", "cpus-per-task": "cores", "ntasks": "cores", "threads": "cores",
	"t": "for", "time": "for", "time-limit": "for", "walltime": "for", "duration": "for",
	"mem": "memory", "mem-per-cpu": "memory", "ram": "memory",
	"G": "gpus", "gres": "gpus", "gpus-per-node": "gpus", "accelerators": "gpus",
	"N": "machines", "nodes": "machines", "num-nodes": "machines", "ntasks-per-node": "ranks",
	"tmp": "storage", "disk": "storage", "disk-size": "storage",
	"p": "site", "partition": "site", "clusters": "site", "cloud": "site", "region": "site", "infra": "site",
	"A": "proposal", "account": "proposal", "project": "proposal",
	"J": "name", "job-name": "name",
	"D": "workdir", "chdir": "workdir",
	"C": "attribute", "constraint": "attribute",
	"a": "array", "dependency": "after", "begin": "start", "export": "env", "no-requeue": "no-restart",
	"qos": "priority", "use-spot": "priority low",
	"mail-user": "notify", "mail-type": "notify-on",
	"container": "image", "container-image": "image", "image-id": "image",
	"input": "data", "volume": "data", "mount": "data",
	"detach-run": "detach", "async": "detach", "parsable": "detach", "pty": "tty",
	"dry-run": "print-request",
}

// suggestFlag returns the flag that a user probably meant by an unknown name, or "".
func suggestFlag(flags *pflag.FlagSet, typed string) string {
	meanings := map[string]string{}
	if flags.Lookup("cores") != nil { // the command describes a job
		maps.Copy(meanings, foreignFlags)
	}
	var own []string
	flags.VisitAll(func(f *pflag.Flag) {
		if !f.Hidden {
			own = append(own, f.Name)
			meanings[f.Name] = f.Name
		}
	})
	meant := meanings[typed]
	if meant == "" && len(typed) > 1 {
		known := append(own, slices.Sorted(maps.Keys(meanings))...) // in a tie, Starling's own flag wins
		meant = meanings[cmp.Or(shortestWithPrefix(known, typed), text.Nearest(typed, known))]
	}
	if name, _, _ := strings.Cut(meant, " "); flags.Lookup(name) == nil {
		return ""
	}
	return meant
}

func shortestWithPrefix(names []string, prefix string) (shortest string) {
	for _, name := range names {
		if strings.HasPrefix(name, prefix) && (shortest == "" || len(name) < len(shortest)) {
			shortest = name
		}
	}
	return shortest
}
