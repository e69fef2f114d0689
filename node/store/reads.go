package store

import (
	"slices"
	"strings"

	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/federation/text"
)

var resultsLocation = text.Pattern(`(?:session:|starling://[^/"]+/sessions/)([0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12})`)

// ReadsIn lists the jobs whose results a location, a request or a session's document names.
func ReadsIn(document string) (jobs []identity.UUID) {
	if !strings.Contains(document, "session") {
		return nil
	}
	for _, found := range resultsLocation().FindAllStringSubmatch(document, -1) {
		if id, err := identity.ParseUUID(found[1]); err == nil {
			jobs = append(jobs, id)
		}
	}
	slices.SortFunc(jobs, CompareUUIDs)
	return slices.Compact(jobs)
}

// ReadsOf lists the jobs whose results a session reads. An array stands for all its runs, and a workflow for its steps.
func ReadsOf(s *Session) []identity.UUID {
	jobs := slices.Clip(s.Reads)
	for _, staging := range s.Staging {
		jobs = append(jobs, ReadsIn(staging.Location)...)
	}
	if s.Kind == ivoa.KindWorkflow {
		jobs = append(jobs, s.ID)
	}
	if len(jobs) == len(s.Reads) {
		return jobs
	}
	slices.SortFunc(jobs, CompareUUIDs)
	return slices.Compact(jobs)
}

// maxPortableReads is as many jobs as one can wait for. More might not fit into accounting.MaxStateBytes.
const maxPortableReads = 200
