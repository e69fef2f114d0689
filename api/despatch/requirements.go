package despatch

import (
	"fmt"
	"strings"
)

// KindRequirements is what an executor registers among its kinds that installs the "requirements" of a process, and
// puts that environment first in the program's PATH.
const KindRequirements = "urn:starling:executable:requirements-1.0"

// CodeRequirements is the code of a Failure whose requirements can't be installed as they are written.
const CodeRequirements = 609

// MaxPackages bounds Provenance.Packages.
const MaxPackages = 2000

// IsPackage reports whether a text is NAME==VERSION, as Provenance.Packages has it.
func IsPackage(text string) bool {
	const maxPart, alphanumeric = 100, "abcdefghijklmnopqrstuvwxyz0123456789"
	consistsOf := func(part, characters string) bool {
		return part != "" && len(part) <= maxPart && part[0] != '-' && strings.Trim(strings.ToLower(part), characters) == ""
	}
	name, version, _ := strings.Cut(text, "==")
	return consistsOf(name, alphanumeric+"._-") && consistsOf(version, alphanumeric+"._-!+")
}

func checkPackages(packages []string) error {
	for i, text := range packages {
		if i == MaxPackages || !IsPackage(text) {
			return fmt.Errorf("packages must be a list of at most %d texts NAME==VERSION", MaxPackages)
		}
	}
	return nil
}
