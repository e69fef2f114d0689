package wire

// Program is one version of a program, and the image that has it.
type Program struct {
	// Name is by what requests ask for it, without the version: ska:wsclean:docker-wsclean.
	Name        string        `json:"name"`
	Version     string        `json:"version,omitempty"`
	Description string        `json:"description,omitempty"`
	Status      ProgramStatus `json:"status,omitempty"`
	Format      ImageFormat   `json:"format"`
	// Location is where the image is pulled from: registry.example.org/wsclean:3.4.
	Location string `json:"location"`
	Digest   string `json:"digest,omitempty"`
	// Architecture is that of the machines on which it runs, as Go calls them: amd64.
	Architecture string `json:"architecture,omitempty"`
	// Cores and Memory, in GiB, are the least that it needs; 0: nobody says.
	Cores  int64 `json:"cores,omitempty"`
	Memory int64 `json:"memory,omitempty"`
	GPU    bool  `json:"gpu,omitempty"`
}

// Reference is the name with the version.
func (p Program) Reference() string {
	if p.Version == "" {
		return p.Name
	}
	return p.Name + "@" + p.Version
}

// ProgramStatus is how far a version is; "" where its service doesn't say.
type ProgramStatus string

// The statuses.
const (
	Alpha      ProgramStatus = "ALPHA"
	Beta       ProgramStatus = "BETA"
	Testing    ProgramStatus = "TESTING"
	Stable     ProgramStatus = "STABLE"
	Deprecated ProgramStatus = "DEPRECATED"
)

// ImageFormat is that of an image.
type ImageFormat string

// The formats of images that sites run.
const (
	Docker      ImageFormat = "docker"
	Singularity ImageFormat = "singularity"
)
