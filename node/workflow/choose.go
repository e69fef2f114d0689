package workflow

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"starling/api/ivoa"
)

// Choose returns the first engine that runs a workflow. The error says, to its user, why none
// does.
func Choose(engines []Engine, w *ivoa.Workflow) (Engine, error) {
	why := errors.New("this site has no engine for workflows")
	var names []string
	var unfit error
	for _, e := range engines {
		if name := e.Name + " (" + e.Type + ")"; !slices.Contains(names, name) { // several executors may have it
			names = append(names, name)
		}
		switch {
		case w.Engine != "" && !strings.EqualFold(w.Engine, e.Name):
		case w.Type != "" && !e.Takes(w.Type):
		case !e.TakesVersion(w.TypeVersion):
			return Engine{}, fmt.Errorf("%s takes the versions %s of %s here, and not %.40q", e.Name, strings.Join(e.Versions, ", "), e.Type, w.TypeVersion)
		case w.Containers == ivoa.ContainersRequired && !e.RunsContainers():
			unfit = fmt.Errorf("it has a DockerRequirement, and %s runs no containers here", e.Name)
		case w.ParametersAttached && e.mentions(wordSettings):
			unfit = fmt.Errorf("its parameters are too large for the command line of %s", e.Name)
		default:
			if err := e.lacks(w); err != nil {
				return Engine{}, err
			}
			return e, nil
		}
	}
	if unfit != nil {
		return Engine{}, unfit
	}
	if len(names) > 0 {
		wanted := ""
		if w.Engine != "" {
			wanted = fmt.Sprintf(" %.40s", w.Engine)
		}
		if w.Type != "" {
			wanted += fmt.Sprintf(" for %.40s", w.Type)
		}
		why = fmt.Errorf("this site has no engine%s; it has %s", wanted, strings.Join(names, ", "))
	}
	return Engine{}, why
}
