package cwl

import (
	"cmp"
	"slices"
	"strings"

	"starling/api/ivoa"
)

// Inspect notes in a workflow what it needs of engines and sites, and checks its parameters, whose
// numbers are json.Number. It returns the names of the parameters that the engine will ignore.
func Inspect(w *ivoa.Workflow, main, parameters Part, load Loader) (ignored []string, err error) {
	main = load.resolve(main)
	n := needs{Loader: load, left: maxEntries, seen: map[string]bool{main.File: true}}
	n.process(main)
	n.requirements(load.member(parameters, "cwl:requirements"))
	n.storedData(parameters.Value)
	switch w.Images = unique(n.images); {
	case len(n.images) > 0:
		w.Containers = ivoa.ContainersRequired
	case len(n.hinted) > 0:
		w.Containers = ivoa.ContainersHinted
	}
	w.Needs = ivoa.WorkflowNeeds{Features: unique(n.features), HintedImages: unique(n.hinted)}
	for _, text := range unique(n.data) {
		w.Needs.Data = append(w.Needs.Data, ivoa.ParseLocation(text))
	}
	// Engines take versions in development by an option, which they check themselves.
	if version := shortName(load.member(main, "cwlVersion").text()); !strings.Contains(version, "dev") {
		w.TypeVersion = cmp.Or(w.TypeVersion, strings.TrimPrefix(version, "cwl:"))
	}
	_, fragment, _ := strings.Cut(w.URL.Unredacted(), "#")
	for _, process := range load.entries(load.member(main, "$graph"), "id") {
		if shortName(process.name) == cmp.Or(fragment, "main") {
			main = process.Part
		}
	}
	return load.checkParameters(load.member(main, "inputs"), parameters.object())
}

func unique(all []string) []string { return slices.Compact(slices.Sorted(slices.Values(all))) }

// maxEntries bounds the steps and requirements that are read: imports can multiply them without end.
const maxEntries = 50_000

// needs collects what the processes of a workflow ask for.
type needs struct {
	Loader
	left                           int             // entries
	seen                           map[string]bool // the files that steps run
	images, hinted, features, data []string
}

func (n *needs) take(collection Part, key string) []entry {
	if n.left <= 0 {
		return nil
	}
	all := n.entries(collection, key)
	n.left -= len(all)
	return all
}

// process looks through a workflow, a step or a tool.
func (n *needs) process(p Part) {
	if n.left--; n.left <= 0 || p.object() == nil {
		return
	}
	n.requirements(n.member(p, "requirements"))
	for _, hint := range n.take(n.member(p, "hints"), "class") {
		if hint.name == "DockerRequirement" && hint.object() != nil {
			n.hinted = append(n.hinted, n.image(hint))
		}
	}
	for _, name := range []string{"$graph", "steps"} {
		for _, inner := range n.take(n.member(p, name), "id") {
			n.process(inner.Part)
		}
	}
	run := n.member(p, "run")
	if run.text() != "" {
		if run = n.resolve(n.Loader(run.text(), run.File)); n.seen[run.File] {
			return
		}
		n.seen[run.File] = true
	}
	n.process(run)
}

// InplaceUpdate is the requirement of a tool that changes its inputs.
const InplaceUpdate = "InplaceUpdateRequirement"

// universal reports whether every engine meets a requirement.
func universal(class string) bool {
	return slices.Contains([]string{
		"EnvVarRequirement", "InitialWorkDirRequirement", "InlineJavascriptRequirement", "LoadListingRequirement", "MultipleInputFeatureRequirement",
		"NetworkAccess", "ResourceRequirement", "ScatterFeatureRequirement", "SchemaDefRequirement", "ShellCommandRequirement",
		"StepInputExpressionRequirement", "SubworkflowFeatureRequirement", "ToolTimeLimit", "WorkReuse",
	}, class)
}

func (n *needs) requirements(collection Part) {
	for _, r := range n.take(collection, "class") {
		switch {
		case r.object() == nil, r.name == "", universal(r.name):
		case r.name == "DockerRequirement":
			n.images = append(n.images, n.image(r))
		case r.name != InplaceUpdate || r.object()["inplaceUpdate"] == true:
			n.features = append(n.features, r.name)
		}
	}
}

// image is that of a DockerRequirement; "" if it has to be built.
func (n *needs) image(r entry) string {
	return cmp.Or(n.member(r.Part, "dockerPull").text(), n.member(r.Part, "dockerImageId").text())
}

// storedData finds the files and directories among parameters that lie in the sites' stores.
func (n *needs) storedData(value any) {
	switch value := value.(type) {
	case []any:
		for _, item := range value {
			n.storedData(item)
		}
	case map[string]any:
		location := cmp.Or(Part{Value: value["location"]}.text(), Part{Value: value["path"]}.text())
		if stored := strings.HasPrefix(location, "starling://"); stored && value["class"] == "File" {
			n.data = append(n.data, location)
		} else if stored && value["class"] == "Directory" {
			n.data = append(n.data, strings.TrimSuffix(location, "/")+"/")
		}
		for _, item := range value {
			n.storedData(item)
		}
	}
}
