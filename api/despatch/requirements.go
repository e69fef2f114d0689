package despatch

import (
	"fmt"
	"slices"
	"strings"
	"unicode"
)

// KindRequirements is what an executor registers among its kinds that installs the "requirements" of a process, and
// puts that environment first in the program's PATH.
const KindRequirements = "urn:starling:executable:requirements-1.0"

// An executor with KindRequirements may have these too.
const (
	// KindInstallation says that it heeds the "installation" of a process, with the installer pip.
	KindInstallation = "urn:starling:executable:installation-1.0"
	// KindUV and KindConda are for the other installers.
	KindUV    = "urn:starling:executable:uv-lock-1.0"
	KindConda = "urn:starling:executable:conda-environment-1.0"
	// KindChannel is followed by the name of a conda channel that it allows.
	KindChannel = "urn:starling:executable:conda-channel:"
)

// IsInstallerKind reports whether a kind is one of those.
func IsInstallerKind(kind string) bool {
	return slices.Contains([]string{KindRequirements, KindInstallation, KindUV, KindConda}, kind) || strings.HasPrefix(kind, KindChannel)
}

// InstalledBy says for users what such a kind installs.
func InstalledBy(kind string) string {
	if channel, is := strings.CutPrefix(kind, KindChannel); is {
		return "from the conda channel " + channel
	}
	return map[string]string{
		KindRequirements: "Python packages", KindInstallation: "with paths, constraints or --reinstall", KindUV: "from uv.lock", KindConda: "conda environments",
	}[kind]
}

// CodeRequirements is the code of a Failure whose requirements can't be installed as they are written.
const CodeRequirements = 609

// The values of Update.Packages.
const (
	PackagesInstalling = "installing" // until any other, or the end of the attempt
	PackagesReady      = "ready"
	PackagesReused     = "reused" // ready, but a new installation might get newer versions
	PackagesWarning    = "warning"
)

// MaxPackages bounds Provenance.Packages.
const MaxPackages = 2000

// IsPackage reports whether a text is NAME==VERSION, as Provenance.Packages has it.
func IsPackage(text string) bool {
	name, version, _ := strings.Cut(text, "==")
	return isWord(name, "._-") && isWord(version, "._-!+")
}

func isWord(text, signs string) bool {
	const maxWord, alphanumeric = 100, "abcdefghijklmnopqrstuvwxyz0123456789"
	return text != "" && len(text) <= maxWord && text[0] != '-' && strings.Trim(strings.ToLower(text), alphanumeric+signs) == ""
}

// Origin says which code a package has.
type Origin struct {
	// URL is where it came from, without a password, unless that was an index or a channel. That of an upload begins with "file:".
	URL string `json:"url,omitempty"`
	// Revision is the branch or tag that was asked for, and Commit what that was.
	Revision string `json:"revision,omitempty"`
	Commit   string `json:"commit,omitempty"`
	// SHA256 is that of its wheel or archive.
	SHA256 string `json:"sha256,omitempty"`
	// Build is set for conda's packages.
	Build string `json:"build,omitempty"`
}

// IsValid reports whether a node takes it.
func (o Origin) IsValid() bool {
	const maxURL = 1000
	address := o.URL + o.Revision
	return len(address) <= maxURL && !strings.ContainsFunc(address, func(r rune) bool { return r == ' ' || !unicode.IsPrint(r) }) &&
		(o.Commit == "" || isWord(o.Commit, "")) && (o.SHA256 == "" || IsDigest("sha256:"+o.SHA256)) && (o.Build == "" || isWord(o.Build, "._+"))
}

// Installed identifies each of the packages. The hashes of an index's wheels don't count, since they differ by machine.
func (p Provenance) Installed() (all []string) {
	for _, text := range p.Packages {
		origin := p.Origins[text]
		if !strings.HasPrefix(origin.URL, "http") {
			origin.SHA256 = ""
		}
		all = append(all, strings.ToLower(text)+" "+origin.Commit+origin.SHA256)
	}
	return all
}

func checkPackages(packages []string, origins map[string]Origin) error {
	for i, text := range packages {
		if i == MaxPackages || !IsPackage(text) {
			return fmt.Errorf("packages must be a list of at most %d texts NAME==VERSION", MaxPackages)
		}
	}
	for text, origin := range origins {
		if len(origins) > len(packages) || !IsPackage(text) || !origin.IsValid() {
			return fmt.Errorf("origins has no valid entry for a package at %.100q", text)
		}
	}
	return nil
}
