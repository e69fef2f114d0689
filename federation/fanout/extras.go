package fanout

import (
	"strings"

	"starling/api/despatch"
	"starling/api/ivoa"
)

// mostExtras bounds what an offer has beside cores and memory.
const mostExtras = 1 + despatch.MaxAttributes

// extras checks that what is offered has the GPUs and the attributes that were asked for. A node
// of an earlier release doesn't know of them, and offers to do without.
func (c *checker) extras(extras []ivoa.Extra) error {
	wantsGPUs := c.wanted.Least.GPUs > 0
	if len(extras) == 0 && (wantsGPUs || len(c.wanted.Attributes) > 0) {
		return fault(Refused, "its release is too old for requests of GPUs or attributes")
	}
	if len(extras) > mostExtras {
		return fault(Broken, "its offer has %d extras", len(extras))
	}
	gpus, has := int64(0), map[string][]string{}
	for _, extra := range extras {
		name, values := "", ""
		switch e := extra.(type) {
		case *ivoa.GPUs:
			name, values = despatch.AttributeGPUModel, e.Model
			if e.Count == nil || e.Count.Min == nil || e.Count.Max == nil || *e.Count.Min != *e.Count.Max {
				return fault(Wrong, "its offer doesn't say how many GPUs it has")
			}
			gpus += *e.Count.Min
		case *ivoa.Attribute:
			name, values = e.Name, e.Value
		default:
			return fault(Wrong, "its offer has an extra of an unknown kind")
		}
		if values == "" {
			continue
		}
		has[name] = strings.Split(values, ",")
	}
	if err := despatch.CheckAttributes(has); err != nil {
		return fault(Broken, "its offer has an attribute that makes no sense")
	}
	if gpus < c.wanted.Least.GPUs || gpus > c.wanted.Most.Max(c.wanted.Least).GPUs {
		return fault(Wrong, "its offer has %d GPUs, where %d to %d were asked for", gpus, c.wanted.Least.GPUs, c.wanted.Most.GPUs)
	}
	for name, wanted := range c.wanted.Attributes {
		if len(despatch.Matching(has, name, wanted)) == 0 {
			return fault(Wrong, "its offer has no %s %s", short(name, 100), short(wanted, 100))
		}
	}
	return nil
}
