package kubernetes

import (
	"context"
	"math"
	"net/http"
	"strconv"

	"starling/node/executor/kubernetes/kube"
)

// ephemeral is what a container writes outside of its volumes.
const ephemeral = "ephemeral-storage"

// bounds are what the namespace's limit ranges demand of a pod together; 0: nothing.
type bounds struct {
	most amount
	// Of ephemeral storage: the least request and the greatest limit in bytes, and the greatest ratio of the two.
	minDisk, maxDisk, ratio float64
}

// readBounds asks for the limit ranges, and keeps them for the jobs that follow.
func (s *System) readBounds(ctx context.Context) (*bounds, error) {
	ranges, _, err := kube.List[kube.LimitRange](ctx, s.api, s.api.Path(kube.Core, "limitranges"), nil)
	b := &bounds{}
	switch {
	case kube.Is(err, http.StatusForbidden):
		if s.Queue == "" { // Kueue would want a quota for whatever is requested
			b.minDisk = 1 << 30 // a guess that most ranges admit
		}
	case err != nil:
		return nil, err
	}
	for _, r := range ranges {
		for _, l := range r.Spec.Limits {
			if l.Type != "Container" && l.Type != "Pod" {
				continue
			}
			b.most = b.most.within(s.amountOf(l.Max))
			b.minDisk = max(b.minDisk, l.Min[ephemeral].Value())
			b.maxDisk, b.ratio = tighter(b.maxDisk, l.Max[ephemeral].Value()), tighter(b.ratio, l.Ratio[ephemeral].Value())
		}
	}
	s.bounds.Store(b)
	return b, nil
}

func (b *bounds) limitsDisk() bool { return b.minDisk > 0 || b.maxDisk > 0 || b.ratio > 0 }

// disk is the request and the limit of ephemeral storage for a session that has booked some bytes. Its
// files lie in the claim, so no machine must have that much free: the request is as small as it may be.
func (b *bounds) disk(booked int64) (request, limit kube.Quantity) {
	most := max(tighter(float64(booked), b.maxDisk), b.minDisk)
	least := b.minDisk
	if b.ratio > 0 {
		least = max(least, math.Ceil(most/b.ratio)+1) // the server compares floats
	}
	return quantity(min(least, most)), quantity(most)
}

func quantity(bytes float64) kube.Quantity {
	if n := int64(bytes); n == 0 || n%(1<<30) != 0 {
		return kube.Quantity(strconv.FormatInt(n, 10))
	}
	return kube.GiB(int64(bytes) >> 30)
}
