//go:build real

package program

import (
	"encoding/json"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"starling/deploy/test/upstream"
)

func realSRCNetClient(t *testing.T, n *Node, method string, arguments keywords) (result any, refusal string) {
	encoded, err := json.Marshal(arguments)
	require.NoError(t, err)
	python := filepath.Join(upstream.Directory(t, "srcnet-client"), "bin", "python")
	client := exec.CommandContext(t.Context(), python, "testdata/srcnet_client.py", method, string(encoded))
	var stderr strings.Builder
	client.Env, client.Stderr = []string{"BROKER_URL=" + n.URL, "BROKER_TOKEN=" + n.bearer, "BROKER_IMAGE=" + srcnetImage}, &stderr
	printed, err := client.Output()
	require.NoError(t, err, stderr.String())
	var answer struct {
		Result  any
		Refusal string
	}
	require.NoError(t, json.Unmarshal(printed, &answer), "%s", printed)
	return answer.Result, answer.Refusal
}

func TestRealSRCNetsClient(t *testing.T) {
	n := srcnetContract(t, realSRCNetClient)
	_, refusal := realSRCNetClient(t, n, "other_calls", keywords{"job_id": "hello", "printed": "a=b, c"})
	require.Empty(t, refusal)
}
