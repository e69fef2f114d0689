package sbatch

import (
	"errors"
	"strings"
)

// CommandLine splits the arguments of sbatch into its options, whose line is 0, and the script with its own, if any.
func CommandLine(args []string) (given []Directive, command []string, err error) {
	var words []word
	for i, arg := range args {
		given, err = parse(words)
		if err == nil && arg == "--" {
			return given, args[i+1:], nil
		}
		if err == nil && !strings.HasPrefix(arg, "-") {
			return given, args[i:], nil
		}
		words = append(words, word{text: arg})
	}
	given, err = parse(words)
	if wrong, is := errors.AsType[*Error](err); is {
		return nil, nil, errors.New(wrong.Reason)
	}
	return given, nil, err
}

// Predecessors returns the jobs that the last --dependency of some directives names.
func Predecessors(directives []Directive) (jobs []string) {
	for _, d := range directives {
		if d.Name != "dependency" {
			continue
		}
		jobs = nil
		for condition := range strings.SplitSeq(d.Value, ",") {
			jobs = append(jobs, strings.Split(condition, ":")[1:]...)
		}
	}
	return jobs
}
