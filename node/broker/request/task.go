package request

import (
	"errors"
	"fmt"
	"path"
	"strconv"
	"strings"

	"starling/api/despatch"
	"starling/api/ivoa"
)

// maxResults bounds the results of a task.
const maxResults = 5000

// maxPatterns bounds those with wildcards: each is compared with all files that a session has
// written.
const maxPatterns = 200

// programAt is something that a request runs, and its path in the request.
type programAt struct {
	at string
	ivoa.Executable
}

// programs are what a request runs: one, or the steps of a task.
func programs(e ivoa.Executable) []programAt {
	task, ok := e.(*ivoa.Task)
	if !ok {
		return []programAt{{atExecutable, e}}
	}
	var steps []programAt
	for i, step := range task.Steps {
		steps = append(steps, programAt{atExecutable + "/steps/" + strconv.Itoa(i), step})
	}
	return steps
}

// Steps is how many run actions a task has; 0 for everything else, which has one at most.
func Steps(e ivoa.Executable) int {
	if task, ok := e.(*ivoa.Task); ok {
		return len(task.Steps)
	}
	return 0
}

// SendsAlways reports whether results are sent also when a program has failed.
func SendsAlways(e ivoa.Executable) bool {
	task, ok := e.(*ivoa.Task)
	return ok && task.FromTES() && len(task.Results) > 0
}

func (r *reader) task(t *ivoa.Task) {
	switch n := len(t.Steps); {
	case n == 0:
		r.object(ivoa.MessageMissingRequiredValue, "{path} is missing: list the containers and processes to run", "path", atExecutable+"/steps")
	case n > despatch.MaxSteps:
		r.object(ivoa.MessageResourceLimit, "{path} has {count} steps; a task takes at most {limit}",
			"path", atExecutable+"/steps", "count", strconv.Itoa(n), "limit", strconv.Itoa(despatch.MaxSteps))
		return
	}
	for _, p := range programs(t) {
		switch step := p.Executable.(type) {
		case *ivoa.DockerContainer:
			r.docker(p.at, step)
		case *ivoa.Process:
			r.process(p.at, step)
			r.DataKinds = AddOnce(r.DataKinds, ivoa.KindProcess)
		default:
			r.object(ivoa.MessageUnknownType, "{path} is {kind}: a step must be a docker-container or a process", "path", p.at+"/kind", "kind", strconv.Quote(ivoa.ShortKind(step.Base().Kind)))
		}
	}
	if r.Results = len(t.Results); r.Results > maxResults {
		r.object(ivoa.MessageResourceLimit, "{path} has {count} results; a task takes at most {limit}, but each may be a directory or have wildcards",
			"path", atExecutable+"/results", "count", strconv.Itoa(r.Results), "limit", strconv.Itoa(maxResults))
	}
	patterns := 0
	for _, result := range t.Results {
		if result.Wildcard() >= 0 {
			patterns++
		}
	}
	if patterns > maxPatterns {
		r.object(ivoa.MessageResourceLimit, "{path} have wildcards in {count} paths; a task allows at most {limit} such paths: list individual files or a directory",
			"path", atExecutable+"/results", "count", strconv.Itoa(patterns), "limit", strconv.Itoa(maxPatterns))
	}
}

// results judges what a task sends. Its volumes have been read by then.
func (r *reader) results() {
	task, ok := r.Request.Executable.(*ivoa.Task)
	if !ok || len(task.Results) > maxResults {
		return
	}
	volumes := volumesIn(r.Request)
	for i, result := range task.Results {
		at := fmt.Sprintf("%s/results/%d", atExecutable, i)
		several, err := checkResult(result, volumes)
		r.wrong(at+"/path", err)
		if err == nil {
			r.wrong(at+"/prefix", checkPrefix(result))
		}
		r.wrong(at+"/location", CheckTargetURL(result.Location, several))
	}
}

// checkResult judges the path of a result. It reports whether that may be several files.
func checkResult(result ivoa.TaskResult, volumes volumes) (several bool, err error) {
	several = strings.HasSuffix(result.Path, "/") || result.Wildcard() >= 0
	if !goodMountPath(result.Path) {
		return several, fmt.Errorf("%.200q must be an absolute path without '..', '.' or '//'", result.Path)
	}
	if _, err := path.Match(result.Path, ""); err != nil {
		return several, fmt.Errorf("the wildcards of %.200q are invalid: close each [ with ], or write it as \\[", result.Path)
	}
	if result.ExtendedGlob {
		if _, err := ivoa.ExtendedGlob(result.Path); err != nil {
			return several, err
		}
	}
	if !volumes.writable(plainPart(result)) {
		return several, fmt.Errorf("%.200q is not in a READWRITE volume; %s", result.Path, volumes)
	}
	return several, nil
}

// plainPart is what of a path comes before the first name with a wildcard.
func plainPart(result ivoa.TaskResult) string {
	at := result.Path
	if i := result.Wildcard(); i >= 0 {
		return at[:strings.LastIndexByte(at[:i], '/')+1]
	}
	return at
}

func checkPrefix(result ivoa.TaskResult) error {
	switch {
	case result.Prefix == "":
		return nil
	case result.Wildcard() < 0:
		return errors.New("a prefix can be used only with a path that contains wildcards")
	case !strings.HasPrefix(plainPart(result), result.Prefix):
		return fmt.Errorf("%.200q doesn't begin with %.200q, or has a wildcard within that prefix", result.Path, result.Prefix)
	}
	return nil
}
