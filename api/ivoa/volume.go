package ivoa

// VolumeMount shows a data or storage resource to a compute resource.
type VolumeMount interface {
	Base() *Component
	volumeMount()
}

func (*SimpleVolumeMount) volumeMount()  {}
func (*UnknownVolumeMount) volumeMount() {}

// VolumeMode says whether a session may write to a volume.
type VolumeMode string

const (
	ReadOnly  VolumeMode = "READONLY"
	ReadWrite VolumeMode = "READWRITE"
	// WriteOnly is our own, for data: what the session writes there is sent to where the data
	// resource says, once its programs have ended well.
	WriteOnly VolumeMode = "WRITE"
	// Copy is our own, for inputs: the session gets a copy that it may change. Each file or directory at the top of
	// the volume that it changes is a result, whole.
	Copy VolumeMode = "COPY"
	// Keep is Copy, but the unchanged inputs are results too.
	Keep VolumeMode = "KEEP"
)

// Copied reports whether a session gets a writable copy of the resource.
func (m VolumeMode) Copied() bool { return m == Copy || m == Keep }

// Writable reports whether a session writes to the resource itself.
func (m VolumeMode) Writable() bool { return m == ReadWrite || m == WriteOnly }

// SimpleVolumeMount mounts a resource at a path.
type SimpleVolumeMount struct {
	Component
	Path string     `json:"path,omitempty"`
	Mode VolumeMode `json:"mode,omitempty"`
	// Resource is the name or UUID of a data or storage resource.
	Resource string `json:"resource,omitempty"`
}

// UnknownVolumeMount is a volume mount of a kind that this package doesn't know.
type UnknownVolumeMount struct {
	Component
	// Content holds all members but the common ones.
	Content Raw `json:"-" wire:"rest"`
}
