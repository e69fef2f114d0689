package skaha

import (
	"cmp"
	_ "embed"
	"fmt"
	"slices"
	"strings"
)

//go:embed run.sh
var common string

// script is what a session's shell runs: a program with words that may be anything.
type script struct {
	there, job  string   // directories: the attempt's and the job's, as sessions see them
	volumes     []string // where they are mounted; none lies in another
	start       string   // the directory; "": the work directory
	mounted     bool     // start lies in a volume
	input       string   // the file that it reads, as sessions see it; "": nothing
	defaults    []string // NAME=VALUE, unless the image has its own
	environment []string // and whatever it has
	command     []string
	owner       int // the user that this process is
	grace       int // seconds that the program has to save what it has
	pace        int // seconds after which it is looked again whether its time is over
}

// placed are the variables that say where volumes are, which depends on the image.
var placed = []string{"STARLING_INPUT", "STARLING_OUTPUT"}

// String is the text for the shell.
func (s script) String() string {
	var b strings.Builder
	set := func(name, value string) { fmt.Fprintf(&b, "%s=%s\n", name, quote(value)) }
	set("_there", s.there)
	set("_job", s.job)
	set("_owner", fmt.Sprint(s.owner))
	set("_grace", fmt.Sprint(s.grace))
	set("_pace", fmt.Sprint(s.pace))
	set("_input", cmp.Or(s.input, "/dev/null"))
	set("_start", cmp.Or(s.start, s.there+"/work"))
	set("_mounted", map[bool]string{true: "yes"}[s.mounted])
	b.WriteString("volumes() {\n\t:\n")
	for _, v := range s.volumes {
		fmt.Fprintf(&b, "\tshow %s\n", quote(v))
	}
	b.WriteString("}\n")
	b.WriteString("unset " + strings.Join(placed, " ") + "\n")
	for _, variable := range s.defaults {
		name, value, _ := strings.Cut(variable, "=")
		fmt.Fprintf(&b, "[ -n \"$%s\" ] || export %s=%s\n", name, name, quote(value))
	}
	words := []string{"env"}
	for _, variable := range s.environment {
		if name, value, _ := strings.Cut(variable, "="); slices.Contains(placed, name) {
			set(name, value)
		} else {
			words = append(words, variable)
		}
	}
	if strings.Contains(s.command[0], "=") { // env would take it for a variable
		words = append(words, "nice", "-n", "0")
	}
	b.WriteString("set --")
	for _, word := range append(words, s.command...) {
		b.WriteString(" " + quote(word))
	}
	b.WriteString("\n\n" + common)
	return b.String()
}

// quote makes one word of a text, whatever it has in it.
func quote(text string) string { return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'" }
