package admission

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"starling/api/ivoa"
	"starling/federation/identity"
	asked "starling/node/broker/request"
)

// FirstRun turns the request for an array into that for its first run, and the request of a job that waits for others into
// a plain one. It looks nothing up, so the run lacks its own files unless the request lists them.
func FirstRun(request *ivoa.ExecutionRequest) error {
	timing := Wanted(request)
	if timing == nil {
		return nil
	}
	if err := cmp.Or(readValues(timing), readSources(request), readGroups(request)); err != nil {
		return err
	}
	hasFiles := timing.Each != nil || len(timing.AfterEach) > 0
	if hasFiles && (timing.Indices == "" || strings.HasPrefix(timing.Indices, "%")) {
		count := 1
		if timing.Each != nil {
			count = max(1, timing.RunsOf(timing.Each))
		}
		timing.Indices = "1-" + strconv.Itoa(count) + timing.Indices
	}
	if slices.ContainsFunc(timing.AllInputs(), func(in *ivoa.ArrayInput) bool { return len(in.Items) == 0 }) {
		dropOwnData(request)
	}
	index := ""
	if timing.Indices != "" {
		indices, err := ivoa.ParseIndices(timing.Indices)
		if err != nil {
			return wrong("indices", err)
		}
		if err := checkInputs(request, indices); err != nil {
			return err
		}
		index = strconv.Itoa(indices.At(0))
	}
	err := RunOf(request, identity.UUID{}, index)
	request.Membership = ivoa.Membership{} // there is no array
	return err
}

// dropOwnData takes out the data of which each run gets a part of its own.
func dropOwnData(request *ivoa.ExecutionRequest) {
	timing := Wanted(request)
	for _, in := range slices.Concat(sourcesOf(timing), timing.Inputs) {
		if d, err := dataNamed(request, in.Data); err == nil {
			asked.DropData(request, d)
		}
	}
	timing.Each, timing.Sources, timing.Inputs, timing.ItemSources, timing.Inherited = nil, nil, nil, nil, false
}
