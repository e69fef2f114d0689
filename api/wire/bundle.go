package wire

// The parameters of GET /sessions/{uuid}/bundle: more jobs of the same node, and what is wanted of each.
const (
	BundleWith  = "with"
	BundleParts = "parts"
)

// MaxBundled is how many jobs a bundle may have. Their ids fit into the 8 KiB that nodes and proxies allow a URL.
const MaxBundled = 128

// What a bundle can have of a job.
const (
	PartList    = "list"  // of its results
	PartFiles   = "files" // that list, the manifest and the pack
	PartStdout  = "stdout"
	PartStderr  = "stderr"
	PartChanges = "changes" // to its working directory
)
