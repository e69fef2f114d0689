package request

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"starling/api/ivoa"
	"starling/cmd/starling/internal/guess"
	"starling/cmd/starling/internal/spreadsheet"
	"starling/federation/text"
)

// Slips by which all runs of an array would do the same, each with the command line that was meant.

var (
	// indexVariable matches both variables, and plainIndex the placeholder where it isn't one of a shell.
	indexVariable = text.Pattern(`\$(?:STARLING_ARRAY_INDEX|SLURM_ARRAY_TASK_ID)\b|\$\{(?:STARLING_ARRAY_INDEX|SLURM_ARRAY_TASK_ID)\}`)
	plainIndex    = text.Pattern(`(^|[^${])\{index\}`)
)

// SameRunsAdvice says what to do if the runs of an array all get a text that was meant as a placeholder; "" if they don't.
func (w Wish) SameRunsAdvice() string { return cmp.Or(w.indexAdvice(), w.bracesAdvice()) }

// indexAdvice says what to do if the runs of an array get a placeholder for their index literally, or empty; "" if they don't.
func (w Wish) indexAdvice() string {
	if w.Array == "" || w.fillsPlaceholders() {
		return ""
	}
	hasShell := slices.ContainsFunc(w.Command, shellName().MatchString) && w.Script == ""
	literal := ""
	meant := func(word string) string {
		if namesIndex(word) {
			literal = "{index}"
		}
		word = plainIndex().ReplaceAllString(word, "${1}{value}")
		if !hasShell && indexVariable().MatchString(word) {
			literal, word = indexVariable().FindString(word), indexVariable().ReplaceAllString(word, "{value}")
		}
		return word
	}
	for _, word := range w.Command {
		meant(word)
	}
	if literal == "" {
		return ""
	}
	return w.AdviseAgain(literal+" in the command is not replaced by each run's index, which is in $STARLING_ARRAY_INDEX", "read that variable in the program", w.byValues(meant))
}

var (
	// namesItsRun matches whatever gives a command its run's own file, value or index.
	namesItsRun = text.Pattern(`\{(?:index|files?|name|stem|value)\b|STARLING_(?:ARRAY_INDEX|FILE|VALUE)|SLURM_ARRAY_TASK_ID`)
	// usesBraces matches the programs for which {} has a meaning.
	usesBraces = text.Pattern(`\b(?:find|xargs|parallel)\b|\.format\(`)
)

// bracesAdvice says what to write for the {} of xargs and GNU parallel, if the runs of an array would all get that text.
func (w Wish) bracesAdvice() string {
	command := strings.Join(w.Command, " ")
	if !w.IsArray() || len(w.Columns) > 0 || !strings.Contains(command, "{}") || namesItsRun().MatchString(command) || usesBraces().MatchString(command) {
		return ""
	}
	const problem = "{} in the command is not replaced, so all runs get that text"
	with := func(placeholder string) func(string) string {
		return func(word string) string { return strings.ReplaceAll(word, "{}", placeholder) }
	}
	placeholder := "{index}"
	switch {
	case w.FilesPerRun > 0:
		placeholder = ivoa.FilesPlaceholder
	case len(w.Each) > 0:
		placeholder = "{file}"
	case len(w.Values) > 0:
		placeholder = "{value}"
	case !w.fillsPlaceholders():
		return w.AdviseAgain(problem, "read $STARLING_ARRAY_INDEX in the program", w.byValues(with("{value}")))
	}
	return w.AdviseAgain(problem, "write "+placeholder, w.Line.Edited(with(placeholder)))
}

// byValues returns the line with the indices of --array as --values. Those runs count from 1, so other indices stay as they are
// if anything else names them.
func (w Wish) byValues(edit func(string) string) guess.Line {
	indices, err := ivoa.ParseIndices(w.Array)
	line := w.Line.Edited(edit)
	if err != nil || w.Line.Without("--array").String() == w.Line.String() {
		return w.Line
	}
	all, _, _ := strings.Cut(indices.String(), "%")
	namesOwn := func(word string) bool {
		return namesIndex(word) || strings.Contains(word, "STARLING_ARRAY_INDEX") || strings.Contains(word, "SLURM_ARRAY_TASK_ID")
	}
	edited := make([]string, len(w.Command))
	for i, word := range w.Command {
		edited[i] = edit(word)
	}
	if all != "1-"+strconv.Itoa(indices.Count) && slices.ContainsFunc(slices.Concat(edited, w.Env), namesOwn) {
		return w.Line
	}
	line = line.Without("--array")
	if indices.AtOnce > 0 {
		line = line.With("--array", "%"+strconv.Itoa(indices.AtOnce))
	}
	return line.With("--values", strings.NewReplacer("-", "..", ":", "..").Replace(all))
}

var namePlaceholder = text.Pattern(`\{(?:file|name|stem)?\}`)

// withValuesAdvice corrects the error of an --each whose list has names, and no files.
func (w Wish) withValuesAdvice(err error) error {
	if err == nil || len(w.Each) != 1 || w.ReadList == nil {
		return err
	}
	list := strings.TrimPrefix(w.Each[0], "@")
	if smallText(list) == "" { // it may be a cube
		return err
	}
	lines, _ := w.ReadList(list)
	isFile := func(l Line) bool {
		return exists(l.Text) || strings.ContainsAny(l.Text, "/:*") || isDataName().MatchString(l.Text)
	}
	if len(lines) == 0 || slices.ContainsFunc(lines, isFile) {
		return err
	}
	if strings.ContainsAny(lines[0].Text, spreadsheet.Separators) {
		return errors.New(w.advise("it runs over files, but "+list+" is a table", "write --table "+list, w.Line.Without("--each").With("--table", list)))
	}
	meant := w.Line.Without("--each").With("--values", "@"+list).Edited(func(word string) string { return namePlaceholder().ReplaceAllString(word, "{value}") })
	return errors.New(w.advise(fmt.Sprintf("it runs over files, but %s lists names such as %.40q", list, lines[0].Text), "write --values @"+list, meant))
}

// isDataName matches a name with an extension, as a file has that is missing.
var isDataName = text.Pattern(`\.[A-Za-z]\w*$`)
