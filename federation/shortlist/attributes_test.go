package shortlist

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"starling/federation/digest"
)

// A node is asked for machines that it says it has. One of an earlier release would leave out what
// it doesn't know of the request, and isn't asked.
func TestNodesAreAskedForMachinesThatTheyHave(t *testing.T) {
	of := func(name string, attributes ...digest.Attribute) digest.Known {
		return with(site(name, 16), func(k *digest.Known) {
			k.Fast.Capacity.GPUs, k.Fast.Largest.GPUs, k.Fast.Profile[0].Free.GPUs = 4, 4, 4
			k.Slow.Attributes = attributes
		})
	}
	known := []digest.Known{
		of("right", digest.Attribute{Name: "GPU_model", Values: []string{"Tesla V100", "NVIDIA A100"}}),
		of("wrong", digest.Attribute{Name: "gpu-model", Values: []string{"Tesla V100"}}),
		with(of("old"), func(k *digest.Known) { k.Slow.Extras = false }),
	}
	wants := job(1)
	wants.Demand.Min.GPUs, wants.Attributes = 1, map[string]string{"gpu-model": "a100,h100"}
	asked, left := Choose(wants, known, nil, steady(1))
	assert.Len(t, asked, 1)
	assert.EqualValues(t, "right", asked[0].Node)
	reasons := map[string]string{}
	for _, l := range left {
		reasons[string(l.Node)] = l.Reason().Template
	}
	assert.Equal(t, map[string]string{
		"wrong": "not asked: none of its machines has {attribute} {wanted}",
		"old":   "not asked: its release is too old for requests of GPUs or attributes",
	}, reasons)
}
