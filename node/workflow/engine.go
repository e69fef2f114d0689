package workflow

import (
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"starling/api/ivoa"
)

// Engine is an engine that runs workflows. The configuration says what each member is
// (config.Engine).
type Engine struct {
	Name        string
	Type        string
	Versions    []string
	Command     []string
	Environment map[string]string
	Needs       []string
	Version     []string
	Outputs     string
	Exits       map[string]string
}

// The ways in which engines tell their results.
const (
	OutputsStdout = "stdout" // a JSON object on the standard output
	OutputsFiles  = "files"  // all that the run's directory has in the end
)

// What is replaced in a command, and in the variables of an environment.
const (
	wordWorkflow   = "{workflow}"
	wordFile       = "{file}"
	wordParameters = "{parameters}"
	wordOriginal   = "{original}"
	wordSettings   = "{settings}"
	wordOptions    = "{options}"
	wordDirectory  = "{directory}"
	wordOutputs    = "{outputs}"
	wordTES        = "{tes}"
	wordCores      = "{cores}"
	wordMemory     = "{memory}"
	wordToken      = "{token}"
)

var word = regexp.MustCompile(`\{[a-z]+\}`)

// SendsSteps reports whether the steps of its workflows are sessions of their own.
func (e Engine) SendsSteps() bool {
	return e.mentions(wordTES)
}

// NeedsHome reports whether it works in its user's home, or gets the token that opens it.
func (e Engine) NeedsHome() bool { return e.SendsSteps() || e.mentions(wordToken) }

// RunsContainers reports whether it runs steps in the containers that they name. All CWL engines
// have the same option against that.
func (e Engine) RunsContainers() bool { return !e.mentions("--no-container") }

// Takes reports whether the engine runs workflows of a type, in any version.
func (e Engine) Takes(kind string) bool { return strings.EqualFold(kind, e.Type) }

// TakesVersion reports whether it takes a version of its language.
func (e Engine) TakesVersion(version string) bool {
	plain := func(v string) string { return strings.TrimPrefix(strings.ToLower(v), "v") } // people write 1.2 and v1.2
	return version == "" || len(e.Versions) == 0 || slices.ContainsFunc(e.Versions, func(v string) bool { return plain(v) == plain(version) })
}

// Fetches reports whether the engine wants a workflow as a file, wherever that is.
func (e Engine) Fetches() bool { return e.mentions(wordFile) }

func (e Engine) mentions(text string) bool {
	has := func(s string) bool { return strings.Contains(s, text) }
	return slices.ContainsFunc(e.Command, has) || slices.ContainsFunc(slices.Collect(maps.Values(e.Environment)), has)
}

// Check says what is wrong with a description, and of which member.
func (e Engine) Check() (member string, err error) {
	if !name.MatchString(e.Name) {
		return "name", fmt.Errorf("%q is no name for an engine; write letters, digits, ., _ and -", e.Name)
	}
	if e.Type == "" {
		return "type", errors.New("is missing: say which language it takes, as CWL")
	}
	if len(e.Command) == 0 {
		return "command", errors.New("is missing: say how it is started")
	}
	for _, part := range e.Command {
		if strings.Contains(part, wordToken) {
			return "command", errors.New("{token} can only stand in environment: everybody on the machine can read commands")
		}
		if err := known(part); err != nil {
			return "command", err
		}
		for _, several := range []string{wordOptions, wordSettings} {
			if part != several && strings.Contains(part, several) {
				return "command", errors.New(several + " must be a word by itself")
			}
		}
	}
	if !e.mentions(wordWorkflow) && !e.mentions(wordFile) {
		return "command", errors.New("has no {workflow}, so that the engine wouldn't know what to run")
	}
	for variable, value := range e.Environment {
		if err := errors.Join(ivoa.CheckVariable(variable, value), known(value)); err != nil {
			return "environment", err
		}
	}
	for code, means := range e.Exits {
		if n, err := strconv.Atoi(code); err != nil || n < 1 || n > 255 || strconv.Itoa(n) != code {
			return "exits", fmt.Errorf("%q is no exit code of a failure: these go from 1 to 255", code)
		}
		if strings.ContainsAny(means, "\n\x00") {
			return "exits", errors.New("say in one line what " + code + " means")
		}
	}
	return "", nil
}

var name = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._-]{0,63}$`)

// known objects to words in braces that nothing is put for.
func known(text string) error {
	for _, found := range word.FindAllString(text, -1) {
		switch found {
		case wordWorkflow, wordFile, wordParameters, wordOriginal, wordSettings, wordOptions, wordDirectory, wordOutputs, wordTES, wordCores, wordMemory, wordToken:
		default:
			return fmt.Errorf("%s means nothing here; there are {workflow}, {file}, {parameters}, {original}, {settings}, {options}, {directory}, {outputs}, {tes}, {cores}, {memory} and {token}", found)
		}
	}
	return nil
}
