package wes

import (
	"bytes"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"path"
	"slices"
	"strings"

	"starling/api/internal/web"
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/federation/text"
	"starling/node/workflow"
)

// mostOutputs is how long the outputs of a workflow may be as JSON, in bytes.
const mostOutputs = 4 << 20

// outputs are the results of a run that has ended: what its engine has printed, if that is a
// JSON object, as cwltool's is, or else the files that it has left. Incomplete says so where these
// stand in for an object that is too large.
func (h *Handlers) outputs(v *web.Context, session *ivoa.Session, w *ivoa.Workflow) (_ jsontext.Value, incomplete string, err error) {
	if state := stateOf(session); state != Complete && state != ExecutorError {
		return nil, "", nil
	}
	id, err := identity.ParseUUID(session.UUID())
	if err != nil {
		return nil, "", err
	}
	printed, err := h.Broker.Printed(v.Request().Context(), v.Caller, id, mostOutputs)
	if err != nil {
		return nil, "", err
	}
	if h.leavesFiles(w) {
		printed = nil
	}
	var outputs map[string]any
	if json.Unmarshal(quoteNonFinite(printed), &outputs, numbersAsText()) == nil && outputs != nil {
		locate(outputs, func(path string) string { return v.Absolute(web.FilePath(id, path, v.Request().URL)) })
		located, err := json.Marshal(outputs, web.JSONOptions)
		return located, "", err
	}
	if bytes.HasPrefix(printed, []byte("{")) && len(printed) >= mostOutputs {
		incomplete = fmt.Sprintf("only files are listed: the engine's outputs have more than %d MiB, and are in its standard output", mostOutputs>>20)
	}
	files, err := h.Broker.Listed(v.Request().Context(), v.Caller, id)
	if fault := new(web.Fault); errors.As(err, &fault) && fault.Field == "limit" {
		return jsontext.Value("{}"), "the run has left too many files to be listed here: `starling files` lists them", nil
	}
	if fault := new(web.Fault); errors.As(err, &fault) && fault.Status == http.StatusGone {
		return jsontext.Value("{}"), fault.Detail, nil
	}
	if err != nil {
		return nil, "", err
	}
	made := map[string]any{}
	for _, f := range files {
		name, inside := strings.CutPrefix("/"+f.Name, workflow.Results+"/")
		if !inside || strings.HasPrefix(name, ".") || slices.ContainsFunc(w.Attachments, func(a ivoa.Attachment) bool { return a.Name == name }) {
			continue // the engine's own, and what was sent
		}
		made[name] = file{"File", v.Absolute(web.FilePath(id, f.Name, v.Request().URL)), path.Base(name), f.Bytes}
	}
	listed, err := json.Marshal(made, web.JSONOptions)
	return listed, incomplete, err
}

// leavesFiles reports whether a run's outputs are its files, whatever the workflow's own code has printed.
func (h *Handlers) leavesFiles(w *ivoa.Workflow) bool {
	engine, err := workflow.Choose(append(workflow.Usable(h.Engines.usable()), workflow.Known()...), w)
	return err == nil && engine.Outputs == workflow.OutputsFiles
}

var stringOrNonFinite = text.Pattern(`"(?:[^"\\]|\\.)*"|NaN|-?Infinity`)

// quoteNonFinite makes strings of NaN and Infinity, which Python writes and JSON doesn't have.
func quoteNonFinite(document []byte) []byte {
	return stringOrNonFinite().ReplaceAllFunc(document, func(found []byte) []byte {
		if found[0] == '"' {
			return found
		}
		return []byte(`"` + string(found) + `"`)
	})
}

// numbersAsText has numbers in values of any type read as jsontext.Value. As float64, a source id
// of 19 digits would lose its last ones.
func numbersAsText() json.Options {
	return json.WithUnmarshalers(json.UnmarshalFromFunc(func(dec *jsontext.Decoder, value *any) error {
		if dec.PeekKind() != '0' {
			return errors.ErrUnsupported // read it as usual
		}
		number, err := dec.ReadValue()
		*value = number.Clone()
		return err
	}))
}

// file is a file among outputs, as CWL has it.
type file struct {
	Class    string `json:"class"`
	Location string `json:"location"`
	Name     string `json:"basename"`
	Size     int64  `json:"size"`
}

// locate gives the files among the outputs of a CWL workflow the URLs at which they are to be
// had. Their paths are those of the site that ran it.
func locate(value any, urlOf func(path string) string) {
	switch value := value.(type) {
	case []any:
		for _, one := range value {
			locate(one, urlOf)
		}
	case map[string]any:
		for _, one := range value {
			locate(one, urlOf)
		}
		location, _ := value["location"].(string)
		if class := value["class"]; class != "File" && class != "Directory" || !strings.HasPrefix(location, "file://") {
			return
		}
		if at, err := url.Parse(location); err == nil {
			value["location"] = urlOf(strings.TrimPrefix(at.Path, "/"))
			delete(value, "path")
		}
	}
}
