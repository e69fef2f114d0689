package ivoa

// LayerPrefix begins the location of a layer: what a job, or all runs of an array, have changed in their working directory.
//
//	workdir:JOB
//
// A session that inherits a directory has a layer for each job before it, the earlier first, in the storage of its own
// working directory. The node that is asked replaces each by Selections.
const LayerPrefix = "workdir:"

// ChangesSuffix follows a session's UUID in the name of its list of changes, in the store StoreSessions.
const ChangesSuffix = ".changes"

const layerSuffix = ".layer"

// LayerOf returns the job whose layer a data resource is, in either form.
func LayerOf(d DataResource) (job string, is bool) { return LocationOf(d).Layer() }

// WorkAtSite is the advice for users whom copies and layers serve badly, as they do above LargeWorkdir bytes.
const (
	WorkAtSite   = "with --workdir home@SITE:PATH, jobs share a directory at a site"
	LargeWorkdir = 4 << 30
)
