package despatch

// Shared is the directory that a site's machines share, as an executor has it.
type Shared struct {
	// Directory is its path, which must be the node's.
	Directory string `json:"directory"`
	// Marker is the text of the file "marker" there. The node shows it to nobody.
	Marker string `json:"marker,omitempty"`
}

// InputPart is a piece of an input that lies in the shared directory.
type InputPart struct {
	// At is where it appears, relative to Stage.Path; "": it is that directory.
	At string `json:"at,omitempty"`
	// Path is the file or directory, relative to InPlace.Root. No link on it may be followed.
	Path string `json:"path,omitempty"`
	// Link is the target of a symbolic link that is to be made instead.
	Link string `json:"link,omitempty"`
}
