package wire

// The words of queries by which a file moves before its checksum is known.
const (
	// MaxHashed is the parameter for the size of the largest file that has its checksum in a store's manifest.
	MaxHashed = "maxHashed"
	// ViewHashed is the view of a stored file that has its checksum after it.
	ViewHashed = "hashed"
	// ChecksumFollows, as the sha256 of a file for a store, says that the body has it at its end.
	ChecksumFollows = "follows"
)

// UploadReceived is the answer to a piece of an upload.
type UploadReceived struct {
	Bytes int64 `json:"bytes"`
	// Similar says that the piece wasn't taken, since the user has an upload of that size and sample.
	Similar bool `json:"similar,omitzero"`
}
