package workflow

import (
	"encoding/json/jsontext"
	"encoding/json/v2"
	"errors"
	"maps"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"starling/api/ivoa"
	"starling/federation/identity"
)

// What a session of a workflow has.
const (
	// Results is what it leaves. The engine works there, unless its steps are sessions.
	Results     = "/workflow"
	Attachments = "/attachments" // what was sent with the workflow
	// Shared is where an engine works whose steps are sessions. It lies in its user's home, so
	// that they read and write it from any site.
	Shared = "/working"
)

// SharedAt is where the directory is kept that a run shares with its steps.
func SharedAt(node identity.NodeName, run identity.UUID) ivoa.Stored {
	return ivoa.Stored{Node: string(node), Store: ivoa.StoreHome, Path: ".runs/" + run.String() + "/"}
}

// Reserved begins the names of files that a run keeps for itself.
const Reserved = ".starling-"

// The files with a run's parameters: in JSON, and as their user wrote them.
const (
	parametersFile = ivoa.ParametersFile
	originalFile   = ivoa.ParametersTextFile
)

// begin puts what was sent, and the parameters, into the engine's directory, once: an engine
// that is started again finds what it has left. It then runs the engine, and takes the uploads out of the results.
const begin = `
uploads() { ! command -v python3 >/dev/null || python3 -IB ` + driverDirectory + `/uploads.py "$1"; }
if [ ! -e ` + Reserved + `begun ]; then
  [ ! -d ` + Attachments + ` ] || cp -RP --preserve=timestamps ` + Attachments + `/. .
  chmod -R u+w .
  [ -e ` + Reserved + `begun ] || uploads note
  [ -z "$WORKFLOW_PARAMETERS" ] || printf %s "$WORKFLOW_PARAMETERS" >` + parametersFile + `
  [ -z "$WORKFLOW_ORIGINAL" ] || printf %s "$WORKFLOW_ORIGINAL" >` + originalFile + `
  : >` + Reserved + `begun
fi
mkdir -p ` + Results + `/outputs
unset WORKFLOW_PARAMETERS WORKFLOW_ORIGINAL
set +e
"$@"
code=$?
if [ $code = 0 ]; then uploads remove; else uploads list; fi
`

// tidy leaves only results. What an engine has put into the directory that it shares with its
// steps are results if it tells no others, or if it has failed: a resumed run begins with them.
const (
	tidy       = "rm -rf " + driverDirectory + "\n[ $code != 0 ] || rm -f " + Reserved + "*\n"
	tidyShared = `if [ $code = 0 ]; then
  find . -type d ! -perm -700 -exec chmod u+rwx '{}' ';'
  find . -mindepth 1 -delete
  code=$?
else
  rm -rf ` + driverDirectory + `
  cp -RP --preserve=timestamps . ` + Results + `
fi
`
)

// moveShared copies the results out of the shared directory. Absolute links into it would lead nowhere afterwards.
func (e Engine) moveShared() string {
	own := ".*" // the directories with the engine's state, which aren't known of a site's own engines
	if e.Name == "snakemake" {
		own = ".snakemake"
	}
	return `if [ $code = 0 ]; then
  find . -lname '` + Shared + `/*' -exec sh -c 'ln -sfnr "$(readlink "$0")" "$0"' '{}' ';'
  find . -mindepth 1 -maxdepth 1 ! -name '` + Reserved + `*' ! '(' -name '` + own + `' -type d ')' \
    -exec cp -R --preserve=timestamps -t ` + Results + ` '{}' +
  code=$?
fi
`
}

// directory is where an engine works.
func (e Engine) directory() string {
	if e.SendsSteps() {
		return Shared
	}
	return Results
}

// script starts the engine, whose command are its arguments.
func (e Engine) script() string {
	last := tidy
	if e.SendsSteps() {
		last = tidyShared
		if e.Outputs != OutputsStdout {
			last = e.moveShared() + last
		}
	}
	return "set -e\ncd " + e.directory() + "\n" + writeDriver() + begin + last + e.end()
}

// end says what the engine's exit code means, as the last line of what it prints.
func (e Engine) end() string {
	var b strings.Builder
	b.WriteString("case $code in\n")
	for _, code := range slices.Sorted(maps.Keys(e.Exits)) {
		b.WriteString(code + ") echo '" + strings.ReplaceAll(e.Exits[code], "'", `'\''`) + "' >&2;;\n")
	}
	b.WriteString("esac\nexit $code")
	return b.String()
}

// Start is an engine that is about to begin, for one attempt at a run.
type Start struct {
	Engine
	Node   identity.NodeName
	TES    string // the URL to which steps are sent
	Token  string // that it wants
	Cores  int64
	Memory int64 // GiB
}

// Program is the process that runs a workflow. Secrets are variables of its environment that
// nobody may read: those with the token.
func (e *Start) Program(w *ivoa.Workflow) (p *ivoa.Process, secrets map[string]string) {
	file := w.URL.Unredacted()
	if !isWeb(file) || e.Fetches() {
		file = path.Join(e.directory(), FileOf(w))
	}
	original, isYAML := parametersFile, w.ParametersText != "" && !isJSON(w.ParametersText)
	if isYAML || w.ParametersAttached {
		original = originalFile
	}
	put := strings.NewReplacer(wordOriginal, path.Join(e.directory(), original), wordWorkflow, file, wordFile, file, wordParameters, path.Join(e.directory(), parametersFile), wordDirectory, e.directory(),
		wordOutputs, Results+"/outputs", wordTES, e.TES, wordCores, strconv.FormatInt(e.Cores, 10), wordMemory, strconv.FormatInt(e.Memory, 10), wordToken, e.Token)
	p = &ivoa.Process{Command: []string{"sh", "-c", e.script(), e.Name}, Environment: map[string]string{"WORKFLOW_PARAMETERS": parametersOf(w)}}
	p.Kind = ivoa.KindProcess
	if w.ParametersAttached {
		delete(p.Environment, "WORKFLOW_PARAMETERS")
	}
	if len(w.Images)+len(w.Needs.HintedImages) > 0 { // the request was refused unless they can run
		p.Environment["WORKFLOW_IMAGES_CHECKED"] = "yes"
	}
	if isYAML {
		p.Environment["WORKFLOW_ORIGINAL"] = w.ParametersText
	}
	for _, part := range e.Command {
		if part == wordOptions {
			p.Command = append(p.Command, optionsOf(w)...)
			continue
		}
		if part == wordSettings {
			p.Command = append(p.Command, settingsOf(w)...)
			continue
		}
		p.Command = append(p.Command, put.Replace(part))
	}
	secrets = map[string]string{}
	for variable, value := range e.Environment {
		if strings.Contains(value, wordToken) {
			secrets[variable] = put.Replace(value)
			continue
		}
		p.Environment[variable] = put.Replace(value)
	}
	return p, secrets
}

func isJSON(text string) bool { return jsontext.Value(text).IsValid() }

// parametersOf returns a run's parameters in JSON: the user's own text, if that is JSON.
func parametersOf(w *ivoa.Workflow) string {
	if isJSON(w.ParametersText) {
		return w.ParametersText
	}
	if len(w.Parameters) == 0 || string(w.Parameters) == "null" {
		return "{}"
	}
	return string(w.Parameters)
}

// isWeb reports whether engines can read a workflow themselves.
func isWeb(url string) bool {
	scheme, _, found := strings.Cut(strings.ToLower(url), "://")
	return found && (scheme == "http" || scheme == "https")
}

// Remote reports whether a workflow is at a URL, and not among its attachments.
func Remote(w *ivoa.Workflow) bool { return w.URL.IsURL() }

// FileOf is the name of a workflow's file in its engine's directory.
func FileOf(w *ivoa.Workflow) string {
	if !Remote(w) {
		return w.URL.Unredacted()
	}
	return path.Base(w.URL.String())
}

// settingsOf are a run's parameters as words of a command: NAME=VALUE, in Python's way.
func settingsOf(w *ivoa.Workflow) (words []string) {
	var members map[string]jsontext.Value
	if json.Unmarshal([]byte(parametersOf(w)), &members) != nil {
		return nil
	}
	for _, name := range slices.Sorted(maps.Keys(members)) {
		value := string(members[name])
		if value == "true" || value == "false" {
			value = strings.ToUpper(value[:1]) + value[1:]
		}
		words = append(words, name+"="+value)
	}
	return words
}

var option = regexp.MustCompile(`^-{0,2}[A-Za-z][A-Za-z0-9_-]*$`)

// CheckOption says why something can't be an option of an engine; nil: it can.
func CheckOption(name, value string) error {
	if name == ivoa.EngineArguments {
		var words []string
		if json.Unmarshal([]byte(value), &words) != nil {
			return errors.New(`want a JSON array of strings, as ["--keep-going", "plot.png"]`)
		}
		return ivoa.CheckArgument(strings.Join(words, " "))
	}
	if !option.MatchString(name) {
		return errors.New("it is no option's name, as --retries is")
	}
	return nil
}

// optionsOf are a run's engine parameters as words of a command.
func optionsOf(w *ivoa.Workflow) (words []string) {
	_ = json.Unmarshal([]byte(w.EngineParameters[ivoa.EngineArguments]), &words) // there may be none
	for _, name := range slices.Sorted(maps.Keys(w.EngineParameters)) {
		value := w.EngineParameters[name]
		if name == ivoa.EngineArguments {
			continue
		}
		if !strings.HasPrefix(name, "-") {
			name = "--" + name
		}
		switch {
		case value == "":
			words = append(words, name)
		case strings.HasPrefix(name, "--"):
			words = append(words, name+"="+value)
		default:
			words = append(words, name, value)
		}
	}
	return words
}
