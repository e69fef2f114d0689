package request

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/ivoa"
	"starling/node/config"
)

func TestALimitInsideAComponentGetsAWarning(t *testing.T) {
	for _, limits := range []ivoa.Component{
		{Costs: []ivoa.CostItem{ivoa.NewFloatCost(ivoa.CostMonetary, 1)}},
		{Metrics: []ivoa.MetricItem{ivoa.NewFloatMetric(ivoa.MetricIOThroughput, 1)}},
	} {
		req := &ivoa.ExecutionRequest{}
		req.Executable, req.Compute = &ivoa.Process{Command: []string{"true"}}, &ivoa.SimpleComputeResource{Component: limits}
		q, err := Parse(req, nil, time.Now(), config.Offers{DefaultDuration: time.Hour, MaxDuration: time.Hour})
		require.NoError(t, err)
		require.NotEmpty(t, q.Remarks)
		assert.Contains(t, q.Remarks[len(q.Remarks)-1].Text, "top level of the request")
	}
}
