package despatch

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestAttributesAreLinesOfText(t *testing.T) {
	for _, good := range []map[string][]string{nil, {"gpu-model": {"NVIDIA A100"}}, {"instrument": {"IO:O", "SPRAT"}, "Filter": {"SDSS r'"}}} {
		assert.NoError(t, CheckAttributes(good), "%v", good)
	}
	for _, bad := range []map[string][]string{
		{"": {"x"}}, {"a=b": {"x"}}, {"a,b": {"x"}}, {"a": nil}, {"a": {""}}, {"a": {"--"}}, {"a": {"x\ny"}}, {"a": {"x, y"}}, {"a": {"\xff1"}},
		{"a": {strings.Repeat("x", MaxAttribute+1)}},
	} {
		assert.Error(t, CheckAttributes(bad), "%v", bad)
	}
}

func TestAttributesMatchAsPeopleTypeThem(t *testing.T) {
	for _, c := range []struct {
		value string
		is    []string
		isnt  []string
	}{
		{"NVIDIA A100-SXM4-40GB", []string{"A100", "a100", "nvidia a100", "A100 40GB", "a100-40gb", "NVIDIA_A100", "v100,A100", " A100 ", "NVIDIA A100-SXM4-40GB"}, []string{"A10", "100", "V100", "A1000", "", "-", "A100 80GB", "T4,V100"}},
		{"NVIDIA GeForce RTX 4090", []string{"rtx4090", "RTX 4090", "4090", "geforce"}, []string{"409", "RTX 409", "4080", "GTX 4090"}},
		{"nvidia_l40s", []string{"L40S"}, []string{"L40", "L4"}},
		{"IO:O", []string{"io:o", "IO"}, []string{"IO:I", "I"}},
		{"Python 3.11.4", []string{"python 3.11", "python3.11", "Python"}, []string{"python 3.4", "python 3.1", "python 311"}},
		{"CASA 5.6.1", []string{"casa 5", "casa 5.6", "5.6.1"}, []string{"casa 6", "casa 6.1", "casa 1"}},
		{"A100 MIG 1g.10gb", []string{"10gb", "1g.10gb"}, []string{"5gb"}},
		{"Hα 656", []string{"hα"}, []string{"h"}},
	} {
		has := map[string][]string{"gpu-model": {c.value, "other"}}
		for _, wanted := range c.is {
			assert.Equal(t, []string{c.value}, Matching(has, "GPU_Model", wanted), "%s is %s", c.value, wanted)
		}
		for _, wanted := range c.isnt {
			assert.Empty(t, Matching(has, "gpu-model", wanted), "%s isn't %s", c.value, wanted)
		}
		assert.Empty(t, Matching(has, "model", c.value))
	}
}
