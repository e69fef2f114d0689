package kubernetes

import (
	"fmt"
	"slices"
	"strconv"

	"starling/node/data/shared"
	"starling/node/executor/kubernetes/kube"
)

// locate returns the claim that holds a path of this machine, and the path within it.
func (o Options) locate(path string) (claim, part string, err error) {
	deepest := ""
	for dir, name := range merged(o.DataClaims, map[string]string{o.Mounted: o.Claim}) {
		if below, is := shared.Below(dir, path); is && len(dir) > len(deepest) {
			deepest, claim, part = dir, name, below
		}
	}
	switch {
	case deepest == "":
		return "", "", fmt.Errorf("%s is neither in executor.kubernetes.directory nor in a claim of executor.kubernetes.dataClaims", path)
	case part == ".":
		return claim, "", nil
	}
	return claim, part, nil
}

// bind gives a container a file or directory of this machine. The kubelet follows the links on its path that stay
// within the claim, so no job must be able to put one there.
func (s *System) bind(spec *kube.PodSpec, c *kube.Container, from, to string, writable bool) error {
	claim, part, err := s.locate(from)
	if err != nil {
		return err
	}
	// A pod that has a claim twice never starts.
	i := slices.IndexFunc(spec.Volumes, func(v kube.Volume) bool { return v.Claim != nil && v.Claim.Name == claim })
	if i < 0 {
		i = len(spec.Volumes)
		spec.Volumes = append(spec.Volumes, kube.Volume{Name: "data-" + strconv.Itoa(i), Claim: &kube.Claim{Name: claim, ReadOnly: true}})
	}
	volume := spec.Volumes[i]
	volume.Claim.ReadOnly = volume.Claim.ReadOnly && !writable
	c.Mounts = append(c.Mounts, kube.Mount{Volume: volume.Name, Path: to, Part: part, ReadOnly: !writable})
	return nil
}
