package documents

import (
	"maps"
	"slices"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/node/store"
)

// extras are what a session has beside cores and memory.
func extras(s *store.Session) (list []ivoa.Extra) {
	attributes := store.NeededAttributes(s.Data)
	if s.Plan.GPUs > 0 {
		list = append(list, &ivoa.GPUs{ExtraKind: ivoa.ExtraKind{Kind: ivoa.KindGPUs}, Count: ivoa.Exactly(s.Plan.PerMachine().GPUs), Model: attributes[despatch.AttributeGPUModel]})
		delete(attributes, despatch.AttributeGPUModel)
	}
	for _, name := range slices.Sorted(maps.Keys(attributes)) {
		list = append(list, &ivoa.Attribute{ExtraKind: ivoa.ExtraKind{Kind: ivoa.KindAttribute}, Name: name, Value: attributes[name]})
	}
	return list
}
