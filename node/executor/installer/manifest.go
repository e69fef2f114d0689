package installer

import (
	"encoding/json/v2"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"starling/api/despatch"
)

// A Manifest describes an environment. Packages run code while they are installed, so it may say anything.
type Manifest struct {
	// Reused says that Order.Previous is still good, and that nothing was built.
	Reused   bool      `json:"reused"`
	Packages []Package `json:"packages"`
	// Moving are the sources that can change under their URLs.
	Moving []Package `json:"moving"`
	// Unpinned says that a new installation might get other versions.
	Unpinned bool `json:"unpinned"`
	// Variables are what programs need in their environment.
	Variables map[string]string `json:"variables"`
	// Platform is that of the machine which built it.
	Platform string   `json:"platform"`
	Warnings []string `json:"warnings"`
}

// Package is one that was installed.
type Package struct {
	Name    string `json:"name"`
	Version string `json:"version"`
	despatch.Origin
}

// ManifestFile has the manifest of its directory, in at most MaxManifestBytes.
const ManifestFile, MaxManifestBytes = "manifest.json", 4 << 20

// ReadManifest returns an empty manifest for a directory that has none.
func ReadManifest(dir string) (m Manifest) {
	if json.Unmarshal(ReadRegular(filepath.Join(dir, ManifestFile)), &m) != nil {
		m = Manifest{}
		for _, line := range strings.Fields(string(ReadRegular(filepath.Join(dir, "packages.txt")))) { // of a job that release 0.7 has begun
			name, version, _ := strings.Cut(line, "==")
			m.Packages = append(m.Packages, Package{Name: name, Version: version})
		}
	}
	maps.DeleteFunc(m.Variables, func(name, value string) bool {
		return name == "" || strings.Contains(name, "=") || strings.ContainsRune(name+value, 0)
	})
	return m
}

// ReadRegular returns nil for all but a regular file that is small enough for a manifest.
func ReadRegular(file string) []byte {
	if info, err := os.Lstat(file); err != nil || !info.Mode().IsRegular() || info.Size() > MaxManifestBytes {
		return nil
	}
	text, _ := os.ReadFile(file)
	return text
}

// Describe adds packages to a provenance, without what a node would refuse.
func Describe(p *despatch.Provenance, packages []Package) {
	for _, installed := range packages {
		text := installed.Name + "==" + installed.Version
		if !despatch.IsPackage(text) || len(p.Packages) == despatch.MaxPackages {
			continue
		}
		p.Packages = append(p.Packages, text)
		if installed.Origin == (despatch.Origin{}) || !installed.IsValid() {
			continue
		}
		if p.Origins == nil {
			p.Origins = map[string]despatch.Origin{}
		}
		p.Origins[text] = installed.Origin
	}
	slices.SortFunc(p.Packages, func(a, b string) int { return strings.Compare(strings.ToLower(a), strings.ToLower(b)) })
}
