package workflow

import (
	"context"
	"errors"
	"os"
	"path/filepath"

	"starling/api/ivoa"
)

// Earlier is a run that has failed, and is to be resumed.
type Earlier struct {
	Workflow *ivoa.Workflow
	Dir      string // a copy of its engine's directory
}

// finishedSteps is the directory in which a CWL run keeps them.
const finishedSteps = ".steps"

// again is the earlier workflow, in the directory that it has left. The engine finds its work there.
func (s Source) again(ctx context.Context) (*ivoa.Workflow, error) {
	old := s.Earlier.Workflow
	w := &ivoa.Workflow{
		Engine: old.Engine, Type: old.Type, TypeVersion: old.TypeVersion, URL: old.URL, Containers: old.Containers, Images: old.Images,
		Parameters: old.Parameters, ParametersText: old.ParametersText, ParametersAttached: old.ParametersAttached,
		EngineParameters: old.EngineParameters, Labels: old.Labels, Needs: old.Needs,
	}
	w.Kind = ivoa.KindWorkflow
	w.NeedMeta().Name = old.Name()
	return w, s.bundle(ctx, w, map[string]string{".": s.Earlier.Dir})
}

// addSteps adds the earlier run's finished steps to the files of a workflow that may have changed.
func (e *Earlier) addSteps(language string, places map[string]string) error {
	if language != CWL {
		return errors.New("only a CWL workflow can be changed when it is resumed: leave out -f")
	}
	steps := filepath.Join(e.Dir, finishedSteps)
	if _, err := os.Stat(steps); err != nil {
		return errors.New("the earlier run saved no steps that a changed workflow could reuse: omit either -f or --resume")
	}
	places[finishedSteps] = steps
	return nil
}
