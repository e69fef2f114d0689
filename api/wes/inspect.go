package wes

import (
	"bytes"
	"encoding/json"
	"io"
	"net/url"
	"path"
	"strings"

	"starling/api/cwl"
	"starling/api/internal/web"
	"starling/api/ivoa"
)

// inspect reads a CWL workflow's attachments and parameters, as `starling run` does its
// files: they decide the engine, and whether any site can run the workflow. All documents together are read within
// the limits of one request. The engine checks what can't be read here, before its first step.
func (h *Handlers) inspect(v *web.Context, w *ivoa.Workflow) error {
	if !strings.EqualFold(w.Type, "CWL") {
		return nil
	}
	f := attached{loaded: map[string]cwl.Part{}, unread: map[string]string{}, left: ivoa.DefaultLimits()}
	f.open = func(sha256 string) (io.ReadCloser, error) { return h.Broker.Sent(v.Caller, sha256) }
	for _, a := range w.Attachments {
		if sent, is := a.Location.Upload(); is {
			f.unread[a.Name] = sent.SHA256
		}
	}
	var parameters cwl.Part
	decoder := json.NewDecoder(bytes.NewReader(w.Parameters))
	decoder.UseNumber()
	_ = decoder.Decode(&parameters.Value) // there may be none
	if _, err := cwl.Inspect(w, f.load(w.URL.Unredacted(), ""), parameters, f.load); err != nil {
		return web.Invalid("workflow_params", err.Error())
	}
	return nil
}

// attached reads the attachments of a request, each once.
type attached struct {
	open   func(sha256 string) (io.ReadCloser, error)
	unread map[string]string // checksums, by the attachment's name
	left   ivoa.Limits       // the bytes and values that may still be read
	loaded map[string]cwl.Part
}

// load returns the attachment that a reference in another names.
func (f *attached) load(reference, from string) cwl.Part {
	name, _, _ := strings.Cut(reference, "#")
	if plain, err := url.PathUnescape(name); err == nil {
		name = plain
	}
	name = path.Join(path.Dir(from), name)
	sum, found := f.unread[name]
	if !found || f.left.Bytes <= 0 || f.left.Values <= 0 {
		return f.loaded[name]
	}
	delete(f.unread, name)
	document, err := f.read(sum)
	if err != nil { // which may have cost all that was left
		clear(f.unread)
	}
	f.loaded[name] = cwl.Part{Value: f.value(document), File: name}
	return f.loaded[name]
}

func (f *attached) read(sha256 string) (ivoa.Node, error) {
	file, err := f.open(sha256)
	if err != nil {
		return ivoa.Node{}, err
	}
	defer file.Close()
	limits := f.left
	text, err := io.ReadAll(io.LimitReader(file, int64(limits.Bytes)+1))
	if err != nil {
		return ivoa.Node{}, err
	}
	f.left.Bytes -= len(text)
	return ivoa.ReadYAML(text, limits)
}

// value converts a document, and counts its values against the limit.
func (f *attached) value(n ivoa.Node) any {
	f.left.Values--
	switch n.Form {
	case ivoa.ObjectForm:
		object := map[string]any{}
		for i, name := range n.Names {
			object[name] = f.value(n.Items[i])
		}
		return object
	case ivoa.ListForm:
		list := make([]any, len(n.Items))
		for i, item := range n.Items {
			list[i] = f.value(item)
		}
		return list
	case ivoa.BoolForm:
		return strings.EqualFold(n.Text, "true")
	case ivoa.TextForm, ivoa.NumberForm:
		return n.Text
	}
	return nil
}
