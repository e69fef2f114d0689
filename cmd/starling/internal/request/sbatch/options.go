package sbatch

import (
	"fmt"
	"slices"
	"strings"
)

// option is one of sbatch's. All of them are listed, since an unknown one could change results.
type option struct {
	name  string
	short rune
	value valueKind
	// honoured options have a meaning here. The others are refused with the reason in refusal, or
	// else ignored: they only say where, when or for whom a cluster runs the job.
	honoured bool
	refusal  string
}

type valueKind int

const (
	requiredValue valueKind = iota
	optionalValue           // only in the same word: --nice=5
	noValue
)

const (
	noSubmission = "with this option, sbatch wouldn't run this script; remove the option"
	noStaging    = "burst buffers aren't supported; stage data with --data and --output"
	noIdentity   = "a job can't run as another user or group"
)

var options = []option{
	{name: "array", short: 'a', honoured: true},
	{name: "begin", short: 'b', honoured: true},
	{name: "chdir", short: 'D', honoured: true},
	{name: "container", honoured: true},
	{name: "cpus-per-gpu", honoured: true},
	{name: "cpus-per-task", short: 'c', honoured: true},
	{name: "dependency", short: 'd', honoured: true},
	{name: "error", short: 'e', honoured: true},
	{name: "export", honoured: true},
	{name: "gpus", short: 'G', honoured: true},
	{name: "gpus-per-node", honoured: true},
	{name: "gpus-per-task", honoured: true},
	{name: "gres", honoured: true},
	{name: "hold", short: 'H', value: noValue, honoured: true},
	{name: "input", short: 'i', honoured: true},
	{name: "job-name", short: 'J', honoured: true},
	{name: "mail-type", honoured: true},
	{name: "mail-user", honoured: true},
	{name: "mem", honoured: true},
	{name: "mem-per-cpu", honoured: true},
	{name: "mem-per-gpu", honoured: true},
	{name: "mincpus", honoured: true},
	{name: "no-requeue", value: noValue, honoured: true},
	{name: "nodes", short: 'N', honoured: true},
	{name: "ntasks", short: 'n', honoured: true},
	{name: "ntasks-per-gpu", honoured: true},
	{name: "ntasks-per-node", honoured: true},
	{name: "open-mode", honoured: true},
	{name: "output", short: 'o', honoured: true},
	{name: "requeue", value: optionalValue, honoured: true},
	{name: "signal", honoured: true},
	{name: "time", short: 't', honoured: true},

	{name: "bb", refusal: noStaging},
	{name: "bbf", refusal: noStaging},
	{name: "export-file", refusal: "set the variables with --export=NAME=VALUE instead"},
	{name: "gid", refusal: noIdentity},
	{name: "gpus-per-socket", refusal: "sockets can't be booked; write the total with --gpus"},
	{name: "help", short: 'h', value: noValue, refusal: noSubmission},
	{name: "test-only", value: noValue, refusal: "use `starling offers` to get offers without running anything"},
	{name: "tres-per-task", refusal: "write --cpus-per-task and --gpus-per-task instead"},
	{name: "uid", refusal: noIdentity},
	{name: "usage", value: noValue, refusal: noSubmission},
	{name: "version", short: 'V', value: noValue, refusal: noSubmission},
	{name: "wrap", refusal: noSubmission},

	{name: "account", short: 'A'}, {name: "acctg-freq"}, {name: "batch"}, {name: "cluster"}, {name: "cluster-constraint"},
	{name: "clusters", short: 'M'}, {name: "comment"}, {name: "constraint", short: 'C'}, {name: "contiguous", value: noValue},
	{name: "core-spec", short: 'S'}, {name: "cores-per-socket"}, {name: "cpu-freq"}, {name: "deadline"}, {name: "delay-boot"},
	{name: "distribution", short: 'm'}, {name: "exclude", short: 'x'}, {name: "exclusive", value: optionalValue},
	{name: "extra"}, {name: "extra-node-info", short: 'B'}, {name: "get-user-env", value: optionalValue}, {name: "gpu-bind"},
	{name: "gpu-freq"}, {name: "gres-flags"}, {name: "hint"}, {name: "ignore-pbs", value: noValue}, {name: "kill-on-invalid-dep"},
	{name: "licenses", short: 'L'}, {name: "mcs-label"}, {name: "mem-bind"},
	{name: "network"}, {name: "nice", value: optionalValue}, {name: "no-kill", short: 'k', value: optionalValue},
	{name: "nodefile", short: 'F'}, {name: "nodelist", short: 'w'},
	{name: "ntasks-per-core"}, {name: "ntasks-per-socket"}, {name: "oom-kill-step", value: optionalValue},
	{name: "overcommit", short: 'O', value: noValue}, {name: "oversubscribe", short: 's', value: noValue},
	{name: "parsable", value: noValue}, {name: "partition", short: 'p'}, {name: "power"}, {name: "prefer"}, {name: "priority"},
	{name: "profile"}, {name: "propagate", value: optionalValue}, {name: "qos", short: 'q'},
	{name: "quiet", short: 'Q', value: noValue}, {name: "reboot", value: noValue},
	{name: "reservation"}, {name: "segment"}, {name: "sockets-per-node"}, {name: "spread-job", value: noValue},
	{name: "switches"}, {name: "thread-spec"}, {name: "threads-per-core"}, {name: "time-min"}, {name: "tmp"}, {name: "tres-bind"},
	{name: "use-min-nodes", value: noValue}, {name: "verbose", short: 'v', value: noValue}, {name: "wait", short: 'W', value: noValue},
	{name: "wait-all-nodes"}, {name: "wckey"},
}

// longOption finds an option by its name, or by a prefix that only one name has.
func longOption(prefix string) (option, error) {
	if prefix == "tasks-per-node" { // an undocumented alias that many scripts use
		prefix = "ntasks-per-node"
	}
	if prefix == "proposal" { // ours. It has no short forms, since --prop means --propagate
		return option{name: prefix, honoured: true}, nil
	}
	var found option
	var names []string
	for _, o := range options {
		if o.name == prefix {
			return o, nil
		}
		if strings.HasPrefix(o.name, prefix) {
			found, names = o, append(names, "--"+o.name)
		}
	}
	switch {
	case len(names) == 0 || prefix == "":
		return found, fmt.Errorf("--%s is not an option of sbatch; correct it, or remove it if it is for a plug-in of your cluster", prefix)
	case len(names) > 1:
		return found, fmt.Errorf("--%s is ambiguous: it could be %s", prefix, strings.Join(names, ", "))
	}
	return found, nil
}

func shortOption(letter rune) (option, bool) {
	i := slices.IndexFunc(options, func(o option) bool { return o.short == letter && letter != 0 })
	if i < 0 {
		return option{}, false
	}
	return options[i], true
}
