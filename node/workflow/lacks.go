package workflow

import (
	"fmt"
	"slices"
	"strings"

	"starling/api/cwl"
	"starling/api/ivoa"
)

// lacks says what a workflow needs and a known engine can't do. Nothing is known of a site's other engines.
func (e Engine) lacks(w *ivoa.Workflow) error {
	if !slices.Contains([]string{nameCWLTool, nameCWLToolTES, nameToil}, e.Name) {
		return nil
	}
	options := optionsOf(w)
	has := func(option string) bool {
		return e.mentions(option) || slices.ContainsFunc(options, func(word string) bool { return strings.HasPrefix(word, option) })
	}
	for _, feature := range w.Needs.Features {
		if advice := e.unsupported(feature, has); advice != "" {
			return fmt.Errorf("it has the requirement %.100q, which %s doesn't support: %s", feature, e.Name, advice)
		}
	}
	// The images of a workflow at a URL aren't known.
	noImage := w.Containers == "" && !Remote(w) && !has("--default-container")
	if len(w.Needs.Data) > 0 && (e.Name == nameToil || e.Name == nameCWLToolTES && noImage) {
		return fmt.Errorf("with %s, steps without a container can't read %.200q: use the engine cwltool", e.Name, w.Needs.Data[0])
	}
	return nil
}

// unsupported says what to do about a requirement that the engine doesn't meet with its options; "": it does.
func (e Engine) unsupported(feature string, hasOption func(string) bool) (advice string) {
	isExtension := strings.HasPrefix(feature, "cwltool:") || strings.HasPrefix(feature, "http://commonwl.org/cwltool#")
	switch {
	case feature == cwl.InplaceUpdate && e.Name == nameToil && !hasOption("--bypass-file-store"):
		return "use the engine cwltool or cwltool-tes"
	case feature == cwl.InplaceUpdate:
		return ""
	case !isExtension:
		return "check its spelling, or move it to the hints"
	case e.Name == nameCWLToolTES && (strings.HasSuffix(feature, "CUDARequirement") || strings.HasSuffix(feature, "MPIRequirement")):
		return "its steps get neither GPUs nor MPI"
	case e.Name != nameToil && !hasOption("--enable-ext"):
		return "give it the option --enable-ext, after --"
	}
	return ""
}
