package request

import (
	"slices"
	"strings"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/api/ivoa/imagename"
)

// A container runs where there is a container engine, or on a machine that stands for its
// image (despatch.Registration.Images). The latter is asked for by the need
//
//	KIND#LOCATION LOCATION…
//
// with the image's alternatives, which a container engine meets for being one.

// imageNeed is what an executor must take to run a container.
func imageNeed(d *ivoa.DockerContainer) string {
	if d.Image == nil || onlyEngine(d) != "" {
		return ivoa.KindDockerContainer
	}
	var locations []string
	for _, location := range d.Image.Locations {
		locations = append(locations, imagename.WithDigest(location, d.Image.Digest))
	}
	return ivoa.KindDockerContainer + LocatedAt + strings.Join(locations, " ")
}

// onlyEngine is what of a container only a container engine understands; "": nothing.
func onlyEngine(d *ivoa.DockerContainer) string {
	switch {
	case slices.ContainsFunc(d.Image.Locations, imagename.IsSIF):
		return "image.locations"
	case d.Image.Platform != nil:
		return "image.platform"
	case d.Entrypoint == "" && len(d.Command) == 0:
		return "a command that only its image knows"
	case d.Network != nil && len(d.Network.Ports) > 0:
		return "network.ports"
	case len(d.Labels) > 0:
		return "labels"
	}
	return ""
}

// IsImage reports whether a need is that of a container, and returns its image's locations.
func IsImage(need string) (locations []string, is bool) {
	kind, images, located := strings.Cut(need, LocatedAt)
	return strings.Fields(images), located && kind == ivoa.KindDockerContainer
}

// HasDigest reports whether one of an image's locations names a digest.
func HasDigest(locations []string) bool {
	return slices.ContainsFunc(locations, func(l string) bool { return strings.Contains(l, "@") })
}

// StandsFor reports whether an executor's machine stands for one of an image's locations.
// No pattern stands for an image with a digest.
func StandsFor(r despatch.Registration, locations []string) bool {
	if len(r.ListedImages) > 0 {
		return slices.ContainsFunc(locations, func(l string) bool { _, listed := imagename.Listed(r.ListedImages, l); return listed })
	}
	return !HasDigest(locations) && slices.ContainsFunc(r.Images, func(pattern string) bool {
		return slices.ContainsFunc(locations, func(l string) bool { return imagename.Matches(pattern, l) })
	})
}

// NeedsAt are the needs of a session that is offered at an executor. One with a container
// engine is only replaced by another: what an image's program does must not depend on it.
func (q *Parsed) NeedsAt(r despatch.Registration) []string {
	if !slices.Contains(r.Kinds, ivoa.KindDockerContainer) {
		return q.promised(q.DataKinds, r)
	}
	return q.promised(q.withoutImages(), r)
}

// withoutImages are the needs with containers for images.
func (q *Parsed) withoutImages() []string {
	var needs []string
	for _, need := range q.DataKinds {
		if _, is := IsImage(need); is {
			need = ivoa.KindDockerContainer
		}
		if need != q.Kind {
			needs = AddOnce(needs, need)
		}
	}
	return needs
}
