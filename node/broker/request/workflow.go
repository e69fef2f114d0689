package request

import (
	"encoding/json/jsontext"
	"errors"
	"fmt"
	"maps"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/store"
	"starling/node/workflow"
)

// MaxAttachments come with one workflow.
const MaxAttachments = 1000

// workflow reads a workflow, finds the engine that runs it, and adds what lies beside it to
// the data of the request: it comes to the session as any other data do.
func (r *reader) workflow(w *ivoa.Workflow) {
	const at = "/executable"
	before := len(r.Objections)
	url := w.URL.Unredacted()
	r.need(at+"/url", url)
	if w.Engine == "" {
		r.need(at+"/type", w.Type)
	}
	if size := max(len(w.Parameters), len(w.ParametersText)); size > ivoa.MaxParameters {
		r.object(ivoa.MessageResourceLimit, "{path} has {count} bytes; at most {limit} are allowed: send larger parameters as an attachment",
			"path", at+"/parameters", "count", strconv.Itoa(size), "limit", strconv.Itoa(ivoa.MaxParameters))
	} else {
		r.wrong(at+"/parametersText", ivoa.CheckArgument(w.ParametersText))
	}
	if w.ParametersText != "" && len(w.Parameters) == 0 {
		r.object(ivoa.MessageInvalidValue, "{path} needs the same values in parameters, for engines that read only JSON", "path", at+"/parametersText")
	}
	for _, name := range slices.Sorted(maps.Keys(w.EngineParameters)) {
		r.wrong(at+"/engineParameters/"+name, workflow.CheckOption(name, w.EngineParameters[name]))
		r.wrong(at+"/engineParameters/"+name, ivoa.CheckArgument(w.EngineParameters[name]))
	}
	if w.ParametersAttached && (len(w.Parameters) > 0 || !slices.ContainsFunc(w.Attachments, func(a ivoa.Attachment) bool { return a.Name == wholeDirectory })) {
		r.object(ivoa.MessageInvalidValue, "{path} needs an attachment called ./, and no other parameters", "path", at+"/parametersAttached")
	}
	if !slices.Contains([]string{"", ivoa.ContainersRequired, ivoa.ContainersHinted}, w.Containers) {
		r.wrong(at+"/containers", errors.New("it must be either 'required' or 'hinted'"))
	}
	r.attachments(w)
	if workflow.Remote(w) {
		_, err := CheckURL(url)
		r.wrong(at+"/url", err)
	} else if url != "" && !slices.ContainsFunc(w.Attachments, func(a ivoa.Attachment) bool {
		rest, found := strings.CutPrefix(url, a.Name)
		return found && (rest == "" || rest[0] == '#') || a.Name == wholeDirectory && filepath.IsLocal(url) // # begins a part of a document
	}) {
		r.object(ivoa.MessageInvalidValue, "{path} is {value}, which is neither a URL nor the name of an attachment", "path", at+"/url", "value", fmt.Sprintf("%.100q", url))
	}
	if len(r.Objections) > before || !r.known {
		return
	}
	engine, err := workflow.Choose(r.engines, w)
	if err != nil {
		r.objectHere(ivoa.MessageNotSupported, "the workflow can't run here: {reason}", "reason", strings.TrimSuffix(err.Error()+"; "+r.unusable, "; "))
		return
	}
	if w.Containers == ivoa.ContainersHinted && !engine.RunsContainers() {
		r.remark(ivoa.MessageNotSupported, "{engine} ignores the containers in the workflow's hints, and runs the site's own programs: to use the containers, choose the engine cwltool-tes", "engine", engine.Name)
	}
	r.DataKinds = AddOnce(r.DataKinds, EngineNeed(engine.Name))
	for _, f := range beside(w, engine) {
		r.beside = append(r.beside, f.data)
	}
	if engine.SendsSteps() {
		r.needLive(ivoa.StoreHome)
		r.stepImages(w.Images)
		if engine.RunsContainers() && len(w.Images) == 0 { // a requirement may override the hints
			r.stepImages(w.Needs.HintedImages)
		}
	}
}

// EngineNeed is the need for an executor that has an engine. Earlier releases take it for that of workflows.
func EngineNeed(name string) string { return ivoa.KindWorkflow + LocatedAt + name }

// stepImages refuses a workflow that would fail when it comes to a step's container.
func (r *reader) stepImages(images []string) {
	if len(images) > workflow.MaxImages {
		r.wrong("/executable/images", fmt.Errorf("a workflow can require at most %d images", workflow.MaxImages))
		return
	}
	for _, image := range images {
		switch {
		case image == "":
			r.objectHere(ivoa.MessageNotSupported, "a DockerRequirement of the workflow has no dockerPull: sites don't build or import images")
		case r.mayRunImage != nil && !r.mayRunImage(image):
			r.objectHere(ivoa.MessageNotSupported, "the workflow has a DockerRequirement for {image}, which no site runs", "image", fmt.Sprintf("%.200q", image))
		}
	}
}

// wholeDirectory is the name of archives that are unpacked, in their order, in the run's directory.
const wholeDirectory = "./"

// attachments checks what lies beside a workflow.
func (r *reader) attachments(w *ivoa.Workflow) {
	const at = "/executable/attachments"
	if len(w.Attachments) > MaxAttachments {
		r.object(ivoa.MessageResourceLimit, "there are {count} {path}, but a workflow can have at most {limit}: put them into a directory, and send that",
			"path", at, "count", strconv.Itoa(len(w.Attachments)), "limit", strconv.Itoa(MaxAttachments))
		return
	}
	taken := map[string]bool{}
	for i, a := range w.Attachments {
		entry := at + "/" + strconv.Itoa(i)
		r.wrong(entry+"/name", checkAttachment(a))
		if taken[a.Name] && a.Name != wholeDirectory {
			r.object(ivoa.MessageDuplicateResource, "{path}: another attachment is already called {name}", "path", entry+"/name", "name", fmt.Sprintf("%.100q", a.Name))
		}
		taken[a.Name] = true
		r.location(entry+"/location", a.Location)
	}
}

// checkAttachment says why an attachment can't have its name. That of a directory ends with a
// slash, and ./ is the workflow's own.
func checkAttachment(a ivoa.Attachment) error {
	name, directory := strings.CutSuffix(a.Name, "/")
	if !directory {
		return workflow.CheckName(name)
	}
	if f, uploaded := a.Location.Upload(); !uploaded || !f.Directory() {
		return errors.New("it ends with a slash, but its location is not a directory that was uploaded to a node")
	}
	if name == "." {
		return nil
	}
	return workflow.CheckName(name)
}

// besideFile is a file that comes to a session with its workflow, as data do.
type besideFile struct {
	data ivoa.DataResource
	path string // of the directory in which it is put
}

// beside lists what lies beside a workflow, and the workflow itself where its engine wants it
// as a file. The request doesn't show them among its data, since all nodes must show the same.
func beside(w *ivoa.Workflow, e workflow.Engine) (files []besideFile) {
	all := w.Attachments
	if workflow.Remote(w) && e.Fetches() {
		all = append(slices.Clone(all), ivoa.Attachment{Name: workflow.FileOf(w), Location: w.URL})
	}
	for _, a := range all {
		name, directory := strings.CutSuffix(a.Name, "/")
		d := &ivoa.SimpleDataResource{Location: called(a.Location, path.Base(name))}
		if directory {
			d.Location = unpackedAs(a.Location, path.Base(name))
		}
		d.Kind = ivoa.KindSimpleData
		d.NeedMeta().Name = a.Name
		files = append(files, besideFile{d, path.Join(workflow.Attachments, path.Dir(name))})
	}
	return files
}

// unpackedAs gives a directory that was sent another name; . puts its content into the volume itself.
func unpackedAs(location ivoa.Location, name string) ivoa.Location {
	f, _ := location.Upload()
	f.Name = name + "/"
	if name == "." {
		f.Name = ""
	}
	return f.Location().WithOptionsOf(location)
}

// called gives a file another name than its location ends with.
func called(location ivoa.Location, name string) ivoa.Location {
	if f, uploaded := location.Upload(); uploaded {
		f.Name = name
		location = f.Location().WithOptionsOf(location)
		if !strings.HasPrefix(name, ".") { // such a name is kept only if it is asked for
			return location
		}
	}
	return location.WithName(name)
}

// runOf adds to the sequence of a workflow what lies beside it, and the program of its engine.
func runOf(s *store.Session, w *ivoa.Workflow, engine *workflow.Start, sequence []despatch.Action, volumes []despatch.Volume) ([]despatch.Action, error) {
	files := beside(w, engine.Engine)
	for i, f := range files {
		id := StagePrefix + strconv.Itoa(len(s.Staging)-len(files)+i+1)
		stage := new(wholeOf(f.data))
		stage.Name, stage.Kind, stage.Path, stage.Mode = f.data.Base().Name(), f.data.Base().Kind, f.path, despatch.ReadOnly
		fromHere(stage, ivoa.LocationOf(f.data), s.Attempt.Ref, id)
		sequence = append(sequence, despatch.Action{ID: id, Kind: despatch.ActionStageData, Stage: stage})
		if !slices.ContainsFunc(volumes, func(v despatch.Volume) bool { return v.Path == f.path }) {
			volumes = append(volumes, despatch.Volume{Path: f.path, Mode: despatch.ReadOnly})
		}
	}
	volumes = append(volumes, despatch.Volume{Path: workflow.Results, Mode: despatch.ReadWrite})
	if engine.SendsSteps() {
		live := &despatch.Live{Location: workflow.SharedAt(engine.Node, s.ID).Location().Unredacted()}
		volumes = append(volumes, despatch.Volume{Path: workflow.Shared, Mode: despatch.ReadWrite, Live: live})
	}
	program, secrets := engine.Program(w)
	encoded, err := ivoa.Encode(ivoa.JSON, program)
	if err != nil {
		return nil, err
	}
	run := &despatch.Run{Executable: jsontext.Value(encoded), Volumes: volumes, Secrets: map[string]despatch.Token{}}
	for name, value := range secrets {
		run.Secrets[name] = despatch.NewToken(identity.NewSecret(value))
	}
	return ended(append(sequence, despatch.Action{ID: runID, Kind: despatch.ActionRun, Run: run})), nil
}
