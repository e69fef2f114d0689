package submission

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/request"
	"starling/cmd/starling/internal/request/sbatch"
	"starling/cmd/starling/internal/request/workflow"
	"starling/federation/text"
)

// A job script is a program whose head carries the options of the request:
//
//	#!/bin/bash
//	#STARLING --cores 4 --for 2h
//
// What is typed on the command line wins over them.

// script reads a job script's options, and returns the command that runs it. What is no script
// is the command as it was typed.
func (q *Request) script(a *cli.App, cmd *cobra.Command, command []string) ([]string, error) {
	if q.wrapped != "" { // the empty command ends the head: --wrap has no directives
		return command, q.readHead(a, cmd, "--wrap", ":;"+q.wrapped)
	}
	if err := q.findSiteDirectory(cmd.Context(), a); err != nil {
		return nil, err
	}
	path := q.file
	if path == "" && len(command) > 0 && cmd.ArgsLenAtDash() != 0 {
		path = command[0]
	}
	if q.isWorkflow() { // whose #! names its engine
		return command, nil
	}
	if q.file == "" && workflow.Language(path) == workflow.CWL {
		if q.file = path; len(command) > 1 {
			return nil, cli.Usage("%s is a workflow: write -f %s --params FILE", path, path)
		}
		return nil, nil
	}
	info, err := os.Stat(path)
	var text string
	if err == nil && info.Mode().IsRegular() {
		text, err = readScript(path)
	} else if text, err = q.readSiteScript(cmd.Context(), path); text == "" {
		return command, cmp.Or(err, q.checkInvoked(a, command))
	}
	if err != nil {
		return nil, err
	}
	text, marked := strings.CutPrefix(text, request.ByteOrderMark)
	if !strings.HasPrefix(text, "#!") {
		return command, cmp.Or(q.runnable(path, info, text), q.checkInvoked(a, command))
	}
	first, _, _ := strings.Cut(text, "\n")
	interpreter := strings.Fields(strings.TrimPrefix(first, "#!"))
	if len(interpreter) == 0 {
		return nil, cli.Usage("%s:1: #! must be followed by an interpreter, as in #!/bin/sh", path)
	}
	if slices.ContainsFunc(interpreter, func(word string) bool { return filepath.Base(word) == "starling" }) {
		return command, nil // a request that runs itself: #!/usr/bin/env -S starling run -f
	}
	if err := checkLineEnds(q.scriptName(path), text, slices.ContainsFunc(interpreter, isShell)); err != nil {
		return nil, err
	}
	if marked {
		q.Wish.Marked = path
	}
	if q.sbatch != nil || !request.IsInstalled(path) || directiveLine().MatchString(text) {
		q.Wish.Script = path
		if err := q.readHead(a, cmd, q.scriptName(path), text); err != nil {
			return nil, err
		}
	}
	if q.file == "" {
		command = command[1:]
	}
	q.file = ""
	return slices.Concat(keepEnvSyntax(first, interpreter), []string{path}, command), nil
}

var (
	// splitOption matches a #! line with any spelling of env's -S. Its groups are the flags before the S, and the arguments.
	splitOption = text.Pattern(`^#!\s*\S+\s+(?:-([iv]*)S|--split-string=)\s*(.*)`)
	// laterSyntax matches a quote, a variable, an escaped space or a comment after the first word.
	laterSyntax = text.Pattern(`\s(?:#|.*(?:["']|\$\{|\\_))`)
)

// keepEnvSyntax leaves it to `env -S` to split a #! line that has more than plain words. It reads its syntax only in the
// argument after -S.
func keepEnvSyntax(line string, words []string) []string {
	found := splitOption().FindStringSubmatch(line)
	if found == nil || filepath.Base(words[0]) != "env" || !laterSyntax().MatchString(found[2]) {
		return words
	}
	env, flags, arguments := []string{words[0]}, found[1], found[2]
	if flags != "" {
		env = append(env, "-"+flags)
	}
	// A file is uploaded only if it is an argument by itself. Escapes and variables still need env.
	unquoted, err := split(arguments)
	if err == nil && !strings.ContainsAny(arguments, `\$`) && slices.ContainsFunc(unquoted, namesLocalFile) {
		return slices.Concat(env, unquoted)
	}
	return append(env, "-S", strings.TrimSpace(arguments))
}

// namesLocalFile reports whether a word, or the value of NAME=VALUE, is a file below the current directory.
func namesLocalFile(word string) bool {
	name := word[strings.IndexByte(word, '=')+1:]
	info, err := os.Stat(name)
	return err == nil && info.Mode().IsRegular() && filepath.IsLocal(name)
}

// readHead takes the options of a script. The command line wins over #STARLING lines, and these
// over #SBATCH lines, so that one script can serve both systems.
func (q *Request) readHead(a *cli.App, cmd *cobra.Command, path, text string) error {
	q.lines = map[string]string{}
	set := options{flags: cmd.LocalNonPersistentFlags(), lines: q.lines}
	payer := cmd.Flag("proposal")
	if payer != nil {
		set.flags.AddFlag(payer)
	}
	for _, name := range []string{"file", "print-request", "help"} { // of the command line alone
		set.refused = append(set.refused, set.flags.Lookup(name))
	}
	set.flags.VisitAll(func(f *pflag.Flag) {
		if f.Changed {
			set.typed = append(set.typed, f)
		}
	})
	read, typedVariables := map[int]bool{}, len(q.Wish.Env)
	for n, line := range sbatch.Head(text) {
		set.line, read[n] = fmt.Sprintf("%s:%d", path, n), strings.HasPrefix(line, "#S")
		if err := set.read(line); err != nil {
			return cli.Usage("%s: %v", set.line, err)
		}
	}
	if q.lines["--proposal"] != "" {
		a.ChargeTo(payer.Value.String())
	}
	q.Wish.Env = slices.Concat(q.Wish.Env[typedVariables:], q.Wish.Env[:typedVariables]) // the last value wins
	for i, line := range strings.Split(text, "\n") {
		if found := directiveLine().FindStringSubmatch(line); found != nil && !read[i+1] {
			cli.Say(a.Err, "%s:%d: this %s line is not read: only #SBATCH and #STARLING lines that start in column 1, above the first command, are read", path, i+1, found[1])
			break
		}
	}
	if q.site != nil && q.lines["--workdir"] != "" { // the script's own wins over the variable
		q.site, q.counterpart, q.Wish.Site, q.Wish.Chdir = nil, "", nil, ""
	}
	if err := q.findSiteDirectory(cmd.Context(), a); err != nil {
		return err
	}
	if !sbatch.IsJob(text) && q.sbatch == nil {
		return nil
	}
	return q.slurmJob(a, cmd, path, text)
}

// directiveLine is a line with options for Starling or a batch system.
var directiveLine = text.Pattern(`(?m)^[ \t]*(#(?:SBATCH|STARLING|PBS|BSUB))[ \t]*-`)

// slurmJob applies the #SBATCH lines of a script.
func (q *Request) slurmJob(a *cli.App, cmd *cobra.Command, path, text string) error {
	q.Wish.Now = a.Now()
	job, err := sbatch.Apply(text, &q.Wish, a.Environ(), q.sbatch)
	where := func(line int) string {
		if line == 0 { // the command line
			return ""
		}
		return fmt.Sprintf("%s:%d: ", path, line)
	}
	if wrong, is := errors.AsType[*sbatch.Error](err); is {
		return cli.Usage("%s%s", where(wrong.Line), wrong.Reason)
	}
	if err != nil {
		return err
	}
	for _, flag := range slices.Sorted(maps.Keys(job.Origins)) {
		d := job.Origins[flag]
		q.lines[flag] = where(d.Line) + d.Written
		if cmd.Flags().Lookup(strings.TrimPrefix(flag, "--")) == nil {
			return cli.Usage("%s: `starling %s` doesn't support this option; use `starling run`", q.lines[flag], cmd.Name())
		}
	}
	if !cmd.Flags().Changed("requeue") && !cmd.Flags().Changed("no-restart") {
		q.options.Requeue, q.options.NoRestart = job.Requeue, job.NoRestart && q.options.RetryWithMore+q.options.Retries == 0
		q.scriptRequeues = job.Requeue
	}
	accountPays, err := q.chooseSlurmPayer(cmd.Context(), a, job)
	if err != nil {
		return err
	}
	var ignored []string
	for _, d := range job.Ignored {
		if d.Name != "account" || !accountPays {
			ignored = append(ignored, d.String())
		}
	}
	if len(ignored) > 0 {
		cli.Say(a.Err, "%s: these #SBATCH options have no effect here: %s", path, strings.Join(ignored, ", "))
	}
	if job.Account.Value != "" && !accountPays && a.Proposal == "" {
		cli.Say(a.Err, "to have a proposal pay, add --proposal NAME; `starling whoami` lists yours")
	}
	for _, note := range job.Notes {
		cli.Say(a.Err, "%s", note)
	}
	for _, warning := range job.Warnings {
		q.warn(a, "%s %s", path, warning)
	}
	return nil
}

// located is what is wrong with a request, with the line of the script that says it.
func (q *Request) located(wrong error) string {
	flag, why, _ := strings.Cut(wrong.Error(), ": ")
	if line := q.lines[flag]; line != "" {
		return line + ": " + why
	}
	return wrong.Error()
}

// runnable says so where a command is a script here without a #! line, which nothing can run.
func (q *Request) runnable(path string, info os.FileInfo, text string) error {
	program := request.Interpreters[filepath.Ext(path)]
	if q.file == "" && directiveLine().MatchString(text) {
		return cli.Usage("%s has options in comments, but no #! line at the top: begin it with #!/bin/bash", path)
	}
	if program == "" || q.file != "" || q.Wish.Image != "" || filepath.IsAbs(path) || strings.Contains(path, "/") && info.Mode()&0o111 != 0 {
		return nil
	}
	return cli.Usage("%s has no #! line to name its interpreter: add one, or write %s %s", path, program, path)
}

// options are flags that a script may set.
type options struct {
	flags          *pflag.FlagSet
	typed, refused []*pflag.Flag
	// line is where the script is read; lines are those that have set flags.
	line  string
	lines map[string]string
}

// read sets what a line of the head says.
func (o *options) read(line string) error {
	said, ok := strings.CutPrefix(line, "#STARLING")
	if !ok || strings.IndexAny(said, " \t-") != 0 {
		return nil
	}
	words, err := split(said)
	if err != nil {
		return err
	}
	return o.parse(words)
}

func (o *options) parse(words []string) error {
	parser := pflag.NewFlagSet("", pflag.ContinueOnError)
	parser.Usage = func() {}
	parser.AddFlagSet(o.flags)
	err := parser.ParseAll(words, func(f *pflag.Flag, value string) error {
		_, list := f.Value.(pflag.SliceValue)
		switch {
		case slices.Contains(o.refused, f):
			return fmt.Errorf("--%s has no meaning in a script", f.Name)
		case slices.Contains(o.typed, f) && (!list || f.Name == "each" || f.Name == "values"): // to try a script on a few files
			return nil
		case !list: // whose values may be of several lines
			o.lines["--"+f.Name] = o.line + ": --" + f.Name
		}
		return parser.Set(f.Name, value)
	})
	if err == nil && parser.NArg() > 0 {
		err = fmt.Errorf("%q is no option", parser.Arg(0))
	}
	return cli.FlagErrorIn("run", parser, err)
}

// split takes a line apart as a shell does, but for anything that a shell would work out.
func split(line string) (words []string, err error) {
	var word strings.Builder
	var quote rune
	open := false
	for _, r := range strings.TrimSpace(line) + " " {
		switch {
		case quote != 0 && r == quote:
			quote = 0
		case quote == 0 && (r == '"' || r == '\''):
			quote, open = r, true
		case quote == 0 && (r == ' ' || r == '\t'):
			if open {
				words = append(words, word.String())
				word.Reset()
			}
			open = false
		case quote == 0 && r == '#' && !open: // a comment
			return words, nil
		default:
			word.WriteRune(r)
			open = true
		}
	}
	if quote != 0 {
		return nil, errors.New("a quotation mark is missing")
	}
	return words, nil
}
