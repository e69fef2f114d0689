package wire

// Replacement is a file or a directory that was uploaded again for a rerun, by the locations of its parts.
type Replacement struct {
	Run  *int     `json:"run,omitempty"` // the index of the run that alone reads it; nil: all do
	From []string `json:"from"`
	To   []string `json:"to"`
}
