package kubernetes

import (
	"cmp"
	"encoding/json/v2"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"starling/api/despatch"
	"starling/node/executor/kubernetes/kube"
)

// Options says how a System works; each zero value but those of Access, Claim and Mounted
// means the default.
type Options struct {
	Access kube.Access
	// Claim is the PersistentVolumeClaim that pods mount, and Mounted where this executor has
	// it. The directories of sessions lie there.
	Claim, Mounted string
	// DataClaims are the other claims that pods mount, by where this executor has them.
	DataClaims map[string]string
	// Attempts is the directory, in one of these, in which sessions work instead of Mounted; "": none.
	Attempts string
	// Program is a static starling below Mounted, the agent in containers; "": they have none.
	Program string
	// Machines says that sessions can have several machines. It needs Program.
	Machines bool
	// Queue is the one of Kueue in which jobs wait; "": the cluster has none.
	Queue string
	// Capacity is how much sessions may have together; what is 0 is as much as the cluster has.
	// Dedicated says that nobody else uses it.
	Capacity  despatch.Capacity
	Dedicated bool
	// Reachable says that the node reaches the addresses of pods.
	Reachable bool
	// GPU is the resource that GPUs are, and GPULabel the label of nodes that names their
	// model: nvidia.com/gpu and nvidia.com/gpu.product.
	GPU, GPULabel string
	// Pod has what else the site wants in the specification of pods: a NodeSelector, and members
	// that have no field.
	Pod kube.TemplateSpec
	// Labels and Annotations are the site's own for jobs and their pods.
	Labels, Annotations map[string]string
	// Pulling is how long an image may take to be had where that fails: 10 minutes.
	Pulling time.Duration
	// Keep is how long a job is there after its end for an executor that is away: a week.
	Keep   time.Duration
	Logger *slog.Logger // nil: slog.Default()
}

func (o Options) withDefaults() Options {
	o.GPU = cmp.Or(o.GPU, "nvidia.com/gpu")
	o.GPULabel = cmp.Or(o.GPULabel, "nvidia.com/gpu.product")
	o.Pulling = cmp.Or(o.Pulling, 10*time.Minute)
	o.Keep = cmp.Or(o.Keep, 7*24*time.Hour)
	o.Logger = cmp.Or(o.Logger, slog.Default())
	if o.Capacity.Storage == 0 {
		o.Capacity.Storage = free(cmp.Or(o.Attempts, o.Mounted))
	}
	return o
}

// free is nine tenths of what is free where a directory is, in GiB.
func free(dir string) int64 {
	var disk unix.Statfs_t
	if unix.Statfs(dir, &disk) != nil {
		return 0
	}
	return int64(disk.Bavail) / 10 * 9 * disk.Bsize >> 30
}

// check says why the options make no sense.
func (o Options) check() error {
	if o.Claim == "" || o.Mounted == "" {
		return errors.New("pods need a volume claim that holds the jobs' directories")
	}
	for name := range maps.Keys(merged(o.Labels, o.Annotations)) {
		if strings.HasPrefix(name, "starling/") {
			return fmt.Errorf("the label or annotation %s is reserved for Starling", name)
		}
	}
	rest := o.Pod
	rest.NodeSelector, rest.More = nil, nil
	if text, err := json.Marshal(rest); err != nil || string(text) != "{}" {
		return fmt.Errorf("a site can't override the pod settings that Starling manages: %s", text)
	}
	return nil
}

// merged has the entries of both maps; those of the second count.
func merged(first, second map[string]string) map[string]string {
	all := map[string]string{}
	maps.Copy(all, first)
	maps.Copy(all, second)
	return all
}
