package store

import (
	"encoding/json/v2"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/submit"
	"starling/federation/identity"
	"starling/scheduling"
)

func TestPromise13OptionsAreReadAndWrittenWhereFormat3HasThem(t *testing.T) {
	const released = `{"sites": ["a"], "priority": "low", "shared": true,
		"custody": {"epoch": 2, "noRestart": true}, "array": {"indices": "1-3", "total": 3, "placement": "cheapest"}}`
	var s Session
	require.NoError(t, json.Unmarshal([]byte(released), &s))
	assert.Equal(t, submit.Options{Placement: "cheapest", Sites: []identity.NodeName{"a"}, Priority: scheduling.Low, NoRestart: true, Shared: true}, s.Options)

	written, err := json.Marshal(Portable(&s))
	require.NoError(t, err)
	var want, got map[string]any
	require.NoError(t, json.Unmarshal([]byte(released), &want))
	require.NoError(t, json.Unmarshal(written, &got))
	assert.Subset(t, got["array"], want["array"])
	delete(want, "array")
	assert.Subset(t, got, want)
}

func TestAnOriginRestoresOptionsButNeverSharesAgain(t *testing.T) {
	var origin Origin
	require.NoError(t, json.Unmarshal([]byte(`{"placement": "cheapest", "shared": true}`), &origin))
	s := &Session{Carried: Carried{Options: submit.Options{NoRestart: true}}}
	origin.RestoreOptions(s)
	assert.Equal(t, submit.Options{Placement: "cheapest", NoRestart: true}, s.Options)
}
