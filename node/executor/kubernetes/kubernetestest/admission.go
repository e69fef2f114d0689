package kubernetestest

import (
	"fmt"

	core "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
)

// Deny has an admission webhook refuse new jobs with a message; "": it admits them.
func (t *Traps) Deny(message string) { t.set(func() { t.denied = message }) }

// Mesh gives new pods a second container that runs until the pod is ended, unless their annotation
// sidecar.istio.io/inject is "false".
func (t *Traps) Mesh() { t.set(func() { t.mesh = true }) }

// Requests is how many requests there have been.
func (t *Traps) Requests() (n int) {
	t.set(func() { n = t.requests })
	return n
}

func (t *Traps) denial() (message string) {
	t.set(func() { message = t.denied })
	return message
}

const sidecar = "istio-proxy"

func (t *Traps) inject(pod *core.Pod) {
	t.set(func() {
		if t.mesh && pod.Annotations["sidecar.istio.io/inject"] != "false" {
			pod.Spec.Containers = append(pod.Spec.Containers, core.Container{Name: sidecar, Image: "proxy"})
		}
	})
}

// outOfRange says what the limit ranges have against a container; "": nothing.
func (c *Cluster) outOfRange(has core.ResourceRequirements) string {
	all, _, _ := c.store.all(limitRanges)
	for _, o := range all {
		for _, l := range o.(*core.LimitRange).Spec.Limits {
			for name, least := range l.Min {
				if request := has.Requests[name]; request.Cmp(least) < 0 {
					return fmt.Sprintf("minimum %s usage per %s is %s, but request is %s", name, l.Type, &least, &request)
				}
			}
			for name, most := range l.Max {
				if limit := has.Limits[name]; limit.Cmp(most) > 0 {
					return fmt.Sprintf("maximum %s usage per %s is %s, but limit is %s", name, l.Type, &most, &limit)
				}
			}
			for name, ratio := range l.MaxLimitRequestRatio {
				if value(has.Limits[name]) > value(ratio)*value(has.Requests[name]) {
					return fmt.Sprintf("%s max limit to request ratio per %s is %s, but the request is too small", name, l.Type, &ratio)
				}
			}
		}
	}
	return ""
}

func value(q resource.Quantity) float64 { return q.AsApproximateFloat64() }
