package imagename

import (
	"slices"
	"strings"

	"github.com/distribution/reference"
)

// Matches reports whether a pattern is of an image. A * stands for any characters, slashes
// too; without a tag the pattern is of all tags. Images of Docker Hub match by their short
// names as well: "python", "snakemake/*", "ghcr.io/ska-telescope/*:1.*", "*".
func Matches(pattern, location string) bool {
	name, err := Parse(location)
	if err != nil {
		return false
	}
	pattern = strings.TrimPrefix(pattern, "docker://")
	spellings := []string{name.String(), reference.FamiliarString(name), name.Name(), reference.FamiliarName(name)}
	if reference.Domain(name) == hub {
		spellings = append(spellings, hub+"/"+reference.FamiliarString(name), hub+"/"+reference.FamiliarName(name))
	}
	return slices.ContainsFunc(spellings, func(text string) bool { return glob(pattern, text) })
}

const hub = "docker.io"

// glob reports whether a text is as a pattern says, in which * stands for any characters.
func glob(pattern, text string) bool {
	first, rest, wild := strings.Cut(pattern, "*")
	if !wild {
		return pattern == text
	}
	text, found := strings.CutPrefix(text, first)
	if !found {
		return false
	}
	parts := strings.Split(rest, "*")
	for _, part := range parts[:len(parts)-1] {
		if _, text, found = strings.Cut(text, part); !found {
			return false
		}
	}
	return strings.HasSuffix(text, parts[len(parts)-1])
}
