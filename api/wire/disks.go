package wire

// DiskUse says who uses the disks of a node.
type DiskUse struct {
	Node  string `json:"node"`
	Disks []Disk `json:"disks"`
	// Owners are sorted by what they take, the largest first.
	Owners []OwnerUse `json:"owners"`
}

// Disk is a place where results are kept.
type Disk struct {
	// Name is a directory, or "uploads" for the results that executors send to the node.
	Name      string `json:"name"`
	FreeBytes int64  `json:"freeBytes"`
}

// OwnerUse is what a user or a proposal has at a node, in bytes.
type OwnerUse struct {
	// Owner is user:ID or proposal:ID. Files of somebody whom the ledger doesn't know have their directory's name instead.
	Owner   string `json:"owner"`
	Name    string `json:"name,omitempty"`
	Results int64  `json:"resultsBytes"`
	Home    int64  `json:"homeBytes"`
	Uploads int64  `json:"uploadsBytes"`
	// Counting says that the home hasn't been counted yet, and may have more.
	Counting bool `json:"counting,omitzero"`
}

// Total is what the owner takes in all.
func (u OwnerUse) Total() int64 { return u.Results + u.Home + u.Uploads }
