package kubernetes

import (
	"context"
	"fmt"
	"net/url"

	"starling/node/executor/kubernetes/kube"
)

// minCutBytes is how much containerd reads at a time. It wasn't behind with a log that is shorter.
const minCutBytes = 4 << 10

// cuttingRuntime names the runtime of a pod's machine if it drops the output that it hasn't logged when a program exits,
// as containerd does before 1.6.22 and 1.7.3. It returns "" for other runtimes, and if the site hides its machines.
func (s *System) cuttingRuntime(ctx context.Context, pod *kube.Pod) string {
	only := url.Values{"fieldSelector": {"metadata.name=" + pod.Spec.Node}} // the account may list nodes, but not get one
	nodes, _, err := kube.List[kube.Node](ctx, s.api, kube.Core+"/nodes", only)
	if err != nil || len(nodes) == 0 {
		return ""
	}
	runtime := nodes[0].Status.Info.Runtime
	var minor, patch int
	if _, err := fmt.Sscanf(runtime, "containerd://1.%d.%d", &minor, &patch); err != nil {
		return ""
	}
	if minor == 6 && patch < 22 || minor == 7 && patch < 3 {
		return runtime
	}
	return ""
}
