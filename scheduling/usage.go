package scheduling

import "math"

// Usage is resources times time: core-seconds, GiB-seconds of memory and GPU-seconds.
type Usage struct {
	Cores, Memory, GPUs float64
}

// For returns the usage of r over a span.
func (r Resources) For(s Span) Usage {
	return Usage{float64(r.Cores), float64(r.Memory), float64(r.GPUs)}.Times(float64(s) / float64(Second))
}

// Add returns u + v.
func (u Usage) Add(v Usage) Usage {
	return Usage{u.Cores + v.Cores, u.Memory + v.Memory, u.GPUs + v.GPUs}
}

// Times returns u scaled by a factor.
func (u Usage) Times(factor float64) Usage {
	return Usage{u.Cores * factor, u.Memory * factor, u.GPUs * factor}
}

func (u Usage) sub(v Usage) Usage { return u.Add(v.Times(-1)) }

func (u Usage) max(v Usage) Usage {
	return Usage{max(u.Cores, v.Cores), max(u.Memory, v.Memory), max(u.GPUs, v.GPUs)}
}

// dominant returns for how many seconds u would fill the resource of which it takes the largest part. A resource that
// the site lacks doesn't count.
func (u Usage) dominant(capacity Resources) float64 {
	part := func(used float64, there int64) float64 {
		if there <= 0 {
			return 0
		}
		return used / float64(there)
	}
	return max(0, part(u.Cores, capacity.Cores), part(u.Memory, capacity.Memory), part(u.GPUs, capacity.GPUs))
}

// decay returns the part of a usage that still counts after a time.
func (p *Policy) decay(after Span) float64 {
	return math.Exp2(-float64(max(after, 0)) / float64(p.halfLife()))
}
