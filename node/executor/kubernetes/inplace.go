package kubernetes

import (
	"fmt"
	"strconv"

	"starling/node/executor/kubernetes/kube"
	"starling/node/executor/work"
)

// mountInPlace gives the container the inputs that it reads in place, each a part of its data's claim. The
// kubelet follows no link that leads out of a claim.
func (s *System) mountInPlace(spec *kube.PodSpec, c *kube.Container, inputs []work.Placed) error {
	volumes := map[string]string{s.Claim: spec.Volumes[0].Name} // by claim: a pod that has one twice never starts
	for _, p := range inputs {
		claim, known := s.DataClaims[p.Root]
		if !known {
			return fmt.Errorf("/%s lies in no claim of executor.kubernetes.dataClaims", p.At)
		}
		if volumes[claim] == "" {
			volumes[claim] = "data-" + strconv.Itoa(len(volumes))
			spec.Volumes = append(spec.Volumes, kube.Volume{Name: volumes[claim], Claim: &kube.Claim{Name: claim, ReadOnly: true}})
		}
		c.Mounts = append(c.Mounts, kube.Mount{Volume: volumes[claim], Path: "/" + p.At, Part: p.Path, ReadOnly: true})
	}
	return nil
}
