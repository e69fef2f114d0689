package space

import (
	"iter"

	"starling/federation/identity"
	"starling/node/store"
)

// target is what references are looked up by. Only one field is set.
type target struct {
	results identity.UUID // of a job
	session identity.UUID
	store   string // of this node
}

// references indexes what some jobs need.
type references struct {
	node     identity.NodeName
	jobs     map[identity.UUID]store.Dependent
	byTarget map[target]map[identity.UUID]bool
}

func newReferences(node identity.NodeName) references {
	return references{node, map[identity.UUID]store.Dependent{}, map[target]map[identity.UUID]bool{}}
}

func (r references) targetsOf(d store.Dependent) (targets []target) {
	for _, job := range d.Reads {
		targets = append(targets, target{results: job})
	}
	for _, job := range d.Awaits {
		targets = append(targets, target{session: job})
	}
	for _, p := range d.Places {
		if at := p.At(); identity.NodeName(at.Node) == r.node {
			targets = append(targets, target{store: at.Store})
		}
	}
	return targets
}

// put replaces the references of a job.
func (r references) put(d store.Dependent) {
	if was, known := r.jobs[d.ID]; known && was.Same(d) {
		return
	}
	r.remove(d.ID)
	for _, t := range r.targetsOf(d) {
		if r.byTarget[t] == nil {
			r.byTarget[t] = map[identity.UUID]bool{}
		}
		r.jobs[d.ID], r.byTarget[t][d.ID] = d, true
	}
}

func (r references) remove(job identity.UUID) {
	for _, t := range r.targetsOf(r.jobs[job]) {
		delete(r.byTarget[t], job)
		if len(r.byTarget[t]) == 0 {
			delete(r.byTarget, t)
		}
	}
	delete(r.jobs, job)
}

// to yields the jobs that refer to some targets. It may repeat a job.
func (r references) to(targets []target) iter.Seq[store.Dependent] {
	return func(yield func(store.Dependent) bool) {
		for _, t := range targets {
			for id := range r.byTarget[t] {
				if !yield(r.jobs[id]) {
					return
				}
			}
		}
	}
}
