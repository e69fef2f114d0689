package despatch

// KindLive is what an executor registers among its kinds that mounts directories of the node's
// machine. Those that are built into the node do; others name the directories in Registration.Live.
const KindLive = "urn:starling:storage:live-1.0"

// Live is a directory of the node's machine that a volume is, with all that others do there
// meanwhile.
type Live struct {
	// Location is what it is called: starling://NODE/STORE/PATH/
	Location string `json:"location"`
	// Path is where it lies below Root. Programs may have put links there: whoever opens it
	// follows none that lead out of Root.
	Root string `json:"root,omitempty"`
	Path string `json:"path,omitempty"`
	// Inode is the one that the node has found there, for a machine that may have cached another; 0: it doesn't say.
	Inode uint64 `json:"inode,string,omitzero"`
	// Limit is how many bytes all that lies below Root may have while the program runs; 0:
	// any number.
	Limit int64 `json:"limit,omitzero"`
}

// MaxEntries is how many files, directories and links fit into a home of so many bytes. Each takes a block of the disk,
// however small it is.
func MaxEntries(quota int64) int64 {
	const blockBytes, minEntries = 4 << 10, 100
	return max(quota/blockBytes, minEntries)
}
