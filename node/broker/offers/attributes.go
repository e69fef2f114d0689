package offers

import (
	"slices"
	"strings"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/node/engine"
)

// mostValues bounds the values that a NO lists.
const mostValues = 20

// withoutAttribute says that no machine here has what is wanted, and what there is.
func (q *Inquiry) withoutAttribute(tx *engine.Tx, name, wanted string) ivoa.Message {
	now := tx.Now()
	var values, names []string
	gpus := false
	for _, e := range q.svc.booking.Executors(tx) {
		if !e.Alive(now) || !e.Runs(q.Kind) {
			continue
		}
		gpus = gpus || e.Registration.Capacity.GPUs > 0
		for known, there := range e.Registration.Attributes {
			names = append(names, known)
			if despatch.SameAttribute(known, name) {
				values = append(values, there...)
			}
		}
	}
	what := name
	if name == despatch.AttributeGPUModel {
		what = "GPU"
	}
	template, there := "this job needs {what} {wanted}, but the machines at {site} have only {there}", enumerated(values)
	if len(values) == 0 {
		template, there = "this job needs {what} {wanted}, but {site} doesn't publish that attribute for its machines; it publishes only {there}", enumerated(names)
	}
	if there == "" {
		template = "this job needs {what} {wanted}, but {site} doesn't publish that attribute for its machines"
	}
	if name == despatch.AttributeGPUModel && !gpus {
		template = "{site} has no GPUs for this job, which needs {wanted}"
	}
	return ivoa.NewMessage(now.Time(), ivoa.LevelError, ivoa.MessageNotSupported, template,
		"site", string(q.svc.Name), "what", what, "attribute", name, "wanted", strings.ReplaceAll(wanted, ",", " or "), "there", there)
}

// enumerated lists texts, each once.
func enumerated(texts []string) string {
	slices.Sort(texts)
	texts = slices.Compact(texts)
	if more := len(texts) - mostValues; more > 0 {
		texts = append(texts[:mostValues:mostValues], "others")
	}
	return strings.Join(texts, ", ")
}
