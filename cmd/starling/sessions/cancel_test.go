package sessions

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/client"
	"starling/cmd/starling/internal/cli"
)

func TestAnEmptyProposalSelectsNoJobsToCancel(t *testing.T) {
	a := new(cli.App)
	cmd := NewCancel(a)
	a.Flags(cmd)
	require.NoError(t, cmd.ParseFlags([]string{"--proposal", ""}))
	_, err := checkSelection(cmd, nil, new(client.SessionFilter), true)
	assert.EqualError(t, err, "--proposal is empty")
	_, err = checkSelection(cmd, []string{"fit"}, new(client.SessionFilter), false)
	assert.NoError(t, err)
}
