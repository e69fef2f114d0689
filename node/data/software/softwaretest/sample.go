package softwaretest

import "strings"

// Digest is that of the sample's images.
var Digest = "sha256:" + strings.Repeat("5e", 32)

// New returns a service that knows some programs: wsclean in four versions, one of them deprecated
// and one an alpha; a finder of sources that needs a GPU; and carta, in the image discovery API.
func New() *Service {
	row := func(uri, status, kind, location, cpu, cores, memory, gpu string) Row {
		return Row{
			URI: uri, Status: status, Kind: kind, Location: location, CPU: cpu, Cores: cores, Memory: memory, GPU: gpu,
			Description: map[bool]string{true: "Fast imager for wide fields", false: "Finds sources with a neural network"}[strings.Contains(uri, "wsclean")],
		}
	}
	const images = "images.example.org/ska/"
	return &Service{
		Rows: []Row{
			row("ska:wsclean:docker-wsclean@3.4", "DEPRECATED", "DOCKER", images+"wsclean:3.4", "x86_64", "2", "8", "false"),
			row("ska:wsclean:docker-wsclean@3.9", "STABLE", "DOCKER", images+"wsclean:3.9", "x86_64", "4", "15.5", "false"),
			row("ska:wsclean:docker-wsclean@3.10", "STABLE", "DOCKER", images+"wsclean:3.10@"+Digest, "x86_64", "4", "16", "false"),
			row("ska:wsclean:docker-wsclean@3.10", "STABLE", "DOCKER", images+"wsclean:3.10-arm", "aarch64", "4", "16", "false"),
			row("ska:wsclean:sif-wsclean@3.10", "STABLE", "SINGULARITY", "https://images.example.org/wsclean-3.10.sif", "x86_64", "4", "16", "false"),
			row("ska:wsclean:docker-wsclean@4.0-alpha", "ALPHA", "DOCKER", images+"wsclean:4.0-alpha", "x86_64", "", "", ""),
			row("ska:wsclean:conda-wsclean@3.10", "STABLE", "CONDA", "conda-forge/wsclean", "x86_64", "4", "16", "false"),
			row("ska:finder:docker-finder@1.2", "BETA", "DOCKER", images+"finder:1.2", "", "1", "4", "true"),
		},
		Images: map[string][]string{"docker-container": {`{
			"executable": {"name": "carta", "type": "docker-container", "location": ["images.example.org/skaha/carta:5.0"], "digest": "` + Digest + `"},
			"metadata": {"description": "Shows images and cubes", "version": "5.0", "tag": "5.0", "authorName": "admin", "specifications": ["carta"]},
			"resources": {"cores": {"min": 2, "max": 8}, "memory": {"min": 3, "max": 9}}}`,
		}},
	}
}
