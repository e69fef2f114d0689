package workflow

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"starling/api/ivoa"
)

func TestArgumentsReachAnEngineWordByWord(t *testing.T) {
	const words = `["a b.png", "--config", "x=$y"]`
	assert.NoError(t, CheckOption(ivoa.EngineArguments, words))
	assert.Equal(t, []string{"a b.png", "--config", "x=$y", "--retries=3"},
		optionsOf(&ivoa.Workflow{EngineParameters: map[string]string{ivoa.EngineArguments: words, "retries": "3"}}))
	for _, wrong := range []string{"a b", `[1]`, `["\u0000"]`} {
		assert.Error(t, CheckOption(ivoa.EngineArguments, wrong), wrong)
	}
}
