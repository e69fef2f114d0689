package daemon

import "starling/api/despatch"

// registerGangs has an executor of programs take sessions on several machines, if it has a fabric for that.
// standsForImages says that it runs the commands of containers as programs, too.
func registerGangs(r *despatch.Registration, fabric *despatch.Fabric, standsForImages bool) {
	if fabric == nil {
		return
	}
	r.Fabric, r.Kinds = fabric, append(r.Kinds, despatch.KindGangProcess)
	if standsForImages {
		r.Kinds = append(r.Kinds, despatch.KindGangContainer)
	}
}
