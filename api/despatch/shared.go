package despatch

// Shared is the directory that a site's machines share, as an executor has it.
type Shared struct {
	// Directory is its path, which must be the node's.
	Directory string `json:"directory"`
	// Marker is the text of the file "marker" there. The node shows it to nobody.
	Marker string `json:"marker,omitempty"`
	// Outage says why the executor can't use it at present. It then gets no work, and its attempts don't time out.
	Outage string `json:"outage,omitempty"`
	// Lacks says, for the node's operators, what its file system or its mount lacks.
	Lacks string `json:"lacks,omitempty"`
}

// InputPart is a piece of an input that lies in the shared directory.
type InputPart struct {
	// At is where it appears, relative to Stage.Path; "": it is that directory.
	At string `json:"at,omitempty"`
	// Path is the file or directory, relative to InPlace.Root. No link on it may be followed.
	Path string `json:"path,omitempty"`
	// Inode is the one that the node has found at Path; 0: it doesn't say.
	Inode uint64 `json:"inode,string,omitzero"`
	// Link is the target of a symbolic link that is to be made instead.
	Link string `json:"link,omitempty"`
}
