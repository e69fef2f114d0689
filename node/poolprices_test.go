package node

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"starling/accounting"
	"starling/accounting/costs"
	"starling/api/despatch"
	"starling/federation/identity"
	"starling/node/site"
)

func TestTheCheapestOfManyEqualExecutorsGetsTheJob(t *testing.T) {
	inTime(t, func(t *testing.T) {
		prices, err := costs.New(costs.Config{
			Tariff: accounting.TariffConfig{Currency: "EUR"},
			Models: []costs.ModelConfig{{Name: "m", Cost: `session.pool == "lt-27" ? 1 : 2`}},
		})
		require.NoError(t, err)
		w := onlyLent(t, func(o *site.Options) { o.Costs = prices })
		var executors []identity.UUID
		for i := range 30 {
			executors = append(executors, w.lend(func(r *despatch.Registration) { r.Name = fmt.Sprint("lt-", i) }))
		}
		w.accepted(alice, request(1))
		d, _ := w.poll(executors[27])
		require.NotNil(t, d)
	})
}
