package docker

import (
	"encoding/json/jsontext"
	"fmt"
	"testing"

	"starling/node/executor/executortest"
)

func TestSuite(t *testing.T) {
	t.Parallel()
	engineOf(t)
	executortest.Suite{
		Backend: executortest.Lives(func(t testing.TB, dir string) *Backend { return newBackend(t, dir+"/work") }),
		Program: func(seconds float64, exit int) jsontext.Value {
			return executable(theImage(), nil, fmt.Sprint(seconds), fmt.Sprint(exit))
		},
		Does: func(own map[string]any, steps ...string) jsontext.Value {
			return executable(theImage(), own, steps...)
		},
		Holds:       []string{"memory:64", "sleep:100"},
		InPlace:     true,
		Outlives:    true,
		Many:        8,
		BackendOnly: true,
		AtOnce:      true,
	}.Run(t)
}
