package workflow

import (
	"encoding/json/v2"

	"starling/api/ivoa"
)

// SetArguments gives a workflow's engine more words for its command line, if there are any.
func SetArguments(w *ivoa.Workflow, words []string) error {
	if len(words) == 0 {
		return nil
	}
	list, err := json.Marshal(words)
	if w.EngineParameters == nil {
		w.EngineParameters = map[string]string{}
	}
	w.EngineParameters[ivoa.EngineArguments] = string(list)
	return err
}
