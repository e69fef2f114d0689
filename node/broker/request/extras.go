package request

import (
	"fmt"
	"slices"
	"strings"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/node/store"
)

// Selected are the attributes of an executor that a session needs, for its despatch.
func Selected(r despatch.Registration, needs []string) map[string][]string {
	var all map[string][]string
	for name, wanted := range store.NeededAttributes(needs) {
		if all == nil {
			all = map[string][]string{}
		}
		all[name] = despatch.Matching(r.Attributes, name, wanted)
	}
	return all
}

// promised are needs with the whole values that an executor has for them, and the models of its
// GPUs: what an offer says of its machine holds, wherever the session goes then.
func (q *Parsed) promised(needs []string, r despatch.Registration) []string {
	var all []string
	model := despatch.Matching(r.Attributes, despatch.AttributeGPUModel, q.Attributes()[despatch.AttributeGPUModel])
	for _, need := range needs {
		if _, token := despatch.RunTokenOf(need); token && !slices.Contains(r.Kinds, need) {
			continue
		}
		name, wanted, is := store.NeededAttribute(need)
		if is {
			need = store.AttributeNeed(name, strings.Join(despatch.Matching(r.Attributes, name, wanted), ", "))
		}
		all = append(all, need)
	}
	if q.Demand.Min.GPUs > 0 && len(model) == 0 {
		for name, models := range r.Attributes {
			if despatch.SameAttribute(name, despatch.AttributeGPUModel) {
				all = append(all, store.AttributeNeed(despatch.AttributeGPUModel, strings.Join(models, ", ")))
			}
		}
	}
	return all
}

// Attributes are those that the request asks for.
func (q *Parsed) Attributes() map[string]string { return store.NeededAttributes(q.DataKinds) }

func (r *reader) extras(extras []ivoa.Extra) {
	seen := map[string]bool{}
	for i, extra := range extras {
		path := fmt.Sprintf("/compute/extras/%d", i)
		name := ""
		switch e := extra.(type) {
		case *ivoa.GPUs:
			name = despatch.AttributeGPUModel
			if e.Count != nil && e.Count.Max != nil && *e.Count.Max == 0 { // as some clients say that none are wanted
				continue
			}
			r.Demand.Min.GPUs, r.Demand.Max.GPUs = r.size(path+"/count", e.Count, 1)
			if e.Model != "" {
				r.attribute(path+"/model", name, e.Model)
			}
		case *ivoa.Attribute:
			name = strings.ToLower(strings.TrimSpace(e.Name))
			if despatch.SameAttribute(name, despatch.AttributeGPUModel) {
				name = despatch.AttributeGPUModel
			}
			r.need(path+"/name", e.Name)
			r.need(path+"/value", e.Value)
			if name != "" && e.Value != "" {
				r.attribute(path, name, e.Value)
			}
		default:
			r.unknown("extra of a compute resource", extra.KindOfExtra())
			continue
		}
		if seen[name] {
			r.object(ivoa.MessageInvalidValue, "{path}: {name} is asked for twice; list alternatives in one value, separated by commas", "path", path, "name", name)
		}
		seen[name] = true
	}
}

// attribute asks for an attribute.
func (r *reader) attribute(path, name, wanted string) {
	values := strings.Split(wanted, ",")
	if err := despatch.CheckAttributes(map[string][]string{name: values}); err != nil {
		r.wrong(path, err)
		return
	}
	for i := range values {
		values[i] = strings.TrimSpace(values[i])
	}
	slices.Sort(values)
	r.DataKinds = AddOnce(r.DataKinds, store.AttributeNeed(name, strings.Join(values, ",")))
}
