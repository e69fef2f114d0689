// Package installer has the script that installs a job's requirements, what it is told, and what it reports. The script
// runs in the job's sandbox, with the site's python3.
package installer

import (
	"embed"
	"encoding/json/v2"
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

//go:embed script/*.py
var script embed.FS

// The script's exit statuses if an installer has refused the requirements, and if a server didn't answer.
const (
	StatusRefused     = 65
	StatusUnreachable = 75
)

// An Order says what to install. Its paths are those of the sandbox.
type Order struct {
	// These are as in ivoa.Process and ivoa.Installation.
	Installer    string            `json:"installer,omitempty"`
	Requirements string            `json:"requirements,omitempty"`
	Constraints  string            `json:"constraints,omitempty"`
	Channels     []string          `json:"channels,omitempty"`
	Packages     []string          `json:"packages,omitempty"`
	Paths        map[string]string `json:"paths,omitempty"`

	// Index is the URL of a package index, or a directory of wheels; "": pip's own.
	Index string `json:"index,omitempty"`
	// Uploads has the directories "files" and "projects".
	Uploads string `json:"uploads,omitempty"`
	// Environment is an empty directory for the environment, and Project one for the user's own projects, if there are any.
	Environment string `json:"environment,omitempty"`
	Project     string `json:"project,omitempty"`
	// Previous is an environment that is reused unless something has changed; "": there is none.
	Previous string `json:"previous,omitempty"`
	// HasProject says that the projects are installed for Previous already, as they are now.
	HasProject bool `json:"has_project,omitzero"`
	// Check lets the script ask servers: whether the sources of Previous have moved, or with CheckCommand, whether uv gets pip.
	Check bool `json:"check,omitzero"`
	// PatienceSeconds is how long a check waits for all silent servers together; 0: as long as an installation waits for each.
	PatienceSeconds float64 `json:"patience_seconds,omitzero"`
}

// Write puts the script and the order into a directory that doesn't exist yet.
func (o Order) Write(dir string) error {
	files, err := fs.Sub(script, "script")
	text, unwritten := json.Marshal(o)
	if err = errors.Join(err, unwritten); err != nil {
		return err
	}
	return errors.Join(os.CopyFS(dir, files), os.WriteFile(filepath.Join(dir, "order.json"), text, 0o644))
}

// Command carries out the order in a directory. It leaves a Manifest in Environment, and one in Project.
func Command(dir string) []string { return []string{"python3", "-I", dir} }

// CheckCommand prints Abilities as JSON, or fails with the reason why nothing can be installed.
func CheckCommand(dir string) []string { return append(Command(dir), "check") }

// Abilities are what a machine can install.
type Abilities struct {
	// Version is that of its python3, and Platform as that function has it.
	Version  string `json:"version"`
	Platform string `json:"platform"`
	// Fault says why nothing can be installed, though the site has an installer.
	Fault string `json:"fault"`
	// NoUV and NoConda say why these installers can't be used; "": they can.
	NoUV    string `json:"noUV"`
	NoConda string `json:"noConda"`
}

// Platform is this machine's architecture and C library, such as "x86_64 glibc 2.36"; "" if it isn't known.
func Platform() string {
	out, err := exec.Command("/bin/sh", "-c", "PATH=/usr/bin:/bin; uname -m && getconf GNU_LIBC_VERSION").Output()
	if err != nil {
		return ""
	}
	return strings.Join(strings.Fields(string(out)), " ")
}
