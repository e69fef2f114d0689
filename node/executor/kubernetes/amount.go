package kubernetes

import (
	"math"

	"starling/api/despatch"
	"starling/node/executor/kubernetes/kube"
)

// amount is what machines have, or pods use: cores, GiB of memory, and GPUs.
type amount struct{ cores, memory, gpus float64 }

// amountOf is that of Kubernetes' resources.
func (s *System) amountOf(r kube.Resources) amount {
	return amount{r["cpu"].Value(), r["memory"].Value() / (1 << 30), r[s.GPU].Value()}
}

func (a amount) plus(b amount) amount {
	return amount{a.cores + b.cores, a.memory + b.memory, a.gpus + b.gpus}
}

func (a amount) minus(b amount) amount {
	return amount{a.cores - b.cores, a.memory - b.memory, a.gpus - b.gpus}
}

// within is an amount within limits, of which 0 is none.
func (a amount) within(limit amount) amount {
	return amount{tighter(a.cores, limit.cores), tighter(a.memory, limit.memory), tighter(a.gpus, limit.gpus)}
}

// tighter is the lesser of two limits, of which 0 is none.
func tighter(a, b float64) float64 {
	if a == 0 || b == 0 {
		return max(a, b)
	}
	return min(a, b)
}

// whole is an amount in whole units: no session has parts of two.
func (a amount) whole() amount {
	return amount{math.Floor(a.cores), math.Floor(a.memory), math.Floor(a.gpus)}
}

// capacity is what sessions can book of an amount: as much as the configuration allows.
func (s *System) capacity(a amount) despatch.Capacity {
	within := func(has float64, most int64) int64 {
		n := max(0, int64(has))
		if most > 0 {
			n = min(n, most)
		}
		return n
	}
	return despatch.Capacity{
		Cores: within(a.cores, s.Capacity.Cores), Memory: within(a.memory, s.Capacity.Memory), GPUs: within(a.gpus, s.Capacity.GPUs),
		Storage: s.Capacity.Storage,
	}
}
