package ivoa

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
)

// Installation is what a site needs besides Process.Requirements, if they aren't a plain list for pip. It is ours.
type Installation struct {
	// Installer is InstallerPip, InstallerUV or InstallerConda.
	Installer string `json:"installer,omitempty"`
	// Constraints are the text of a constraints file for pip.
	Constraints string `json:"constraints,omitempty"`
	// Channels and Packages are conda's. The requirements are installed after them.
	Channels []string `json:"channels,omitempty"`
	Packages []string `json:"packages,omitempty"`
	// Paths are uv's. They say where the uploads are that the lock has by their paths.
	Paths map[string]string `json:"paths,omitempty"`
	// Reinstall builds the environment anew: once at each site, if the job is an array.
	Reinstall bool `json:"reinstall,omitzero"`
}

// The installers.
const (
	InstallerPip = "pip"
	// InstallerUV installs the uv.lock in RequiredFiles.
	InstallerUV    = "uv"
	InstallerConda = "conda"
)

// With an Installation, requirements can name the data that are mounted at these paths.
const (
	RequiredUploads = "/starling-requirements"
	// RequiredFiles has wheels and the like. Other content makes another environment.
	RequiredFiles = RequiredUploads + "/files"
	// RequiredProjects has directories of source code. With other content they alone are installed again.
	RequiredProjects = RequiredUploads + "/projects"
)

// Installs reports whether a site has to install packages for the program.
func (p *Process) Installs() bool { return p.Requirements != "" || p.Installation != nil }

// Bounds of an Installation.
const (
	maxChannels      = 10
	maxCondaPackages = 2000
	maxCondaText     = 200
)

// Check says why no site would install it.
func (i *Installation) Check() error {
	switch {
	case !slices.Contains([]string{InstallerPip, InstallerUV, InstallerConda}, i.Installer):
		return fmt.Errorf("the installer is %.40q, and must be pip, uv or conda", i.Installer)
	case i.Installer != InstallerConda && len(i.Channels)+len(i.Packages) > 0:
		return errors.New("channels and packages are only for the installer conda")
	case i.Installer != InstallerUV && len(i.Paths) > 0:
		return errors.New("paths are only for the installer uv")
	case i.Installer == InstallerConda && (len(i.Channels) == 0 || len(i.Channels) > maxChannels):
		return fmt.Errorf("conda needs 1 to %d channels", maxChannels)
	case len(i.Packages) > maxCondaPackages:
		return fmt.Errorf("conda can have at most %d packages", maxCondaPackages)
	}
	var err error
	for _, channel := range i.Channels {
		err = cmp.Or(err, CheckChannel(channel))
	}
	for _, spec := range i.Packages {
		err = cmp.Or(err, i.checkCondaPackage(spec))
	}
	return cmp.Or(err, CheckRequirements(i.Constraints, true))
}

// CheckChannel says why a text is neither the name nor the URL of a conda channel.
func CheckChannel(channel string) error {
	const allowed = "abcdefghijklmnopqrstuvwxyz0123456789._-/:"
	if channel == "" || len(channel) > maxCondaText/2 || strings.ContainsAny(channel[:1], "-./") || strings.Trim(strings.ToLower(channel), allowed) != "" {
		return fmt.Errorf("%.80q is not a conda channel: write its name, such as conda-forge, or its URL without a password", SplitURL(channel).Redacted())
	}
	return nil
}

// checkCondaPackage refuses what would be an option, or come from a channel that the site wasn't asked about.
func (i *Installation) checkCondaPackage(spec string) error {
	channel, name, hasChannel := strings.Cut(spec, "::")
	if !hasChannel {
		name = spec
	}
	switch {
	case hasChannel && !slices.Contains(i.Channels, channel):
		return fmt.Errorf("%.80q is from a channel that isn't among the channels", spec)
	case name == "" || len(spec) > maxCondaText || name[0] == '-' || strings.ContainsAny(name, "/:\x00\n") || strings.Contains(name, "channel="):
		return fmt.Errorf("%.80q is not a conda package: write its name and version, such as numpy=2.1", spec)
	}
	return nil
}
