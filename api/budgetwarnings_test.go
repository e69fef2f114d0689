package api

import (
	"net/http"
	"net/url"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestBudgetWarningsAreBoundedAndAlsoGivenAsAList(t *testing.T) {
	header := http.Header{}
	setBudgetWarnings(header, nil)
	assert.Empty(t, header)

	setBudgetWarnings(header, []string{"1,000 of Müller", "b", "c", "d", "e"})
	assert.Equal(t, []string{"1,000 of Müller", "b", "c", "more allocations are nearly used up, or end soon: see `starling budgets`"}, header.Values(budgetHeader))
	list, err := url.PathUnescape(header.Get(budgetListHeader))
	require.NoError(t, err)
	assert.JSONEq(t, `{"warnings": ["1,000 of Müller", "b", "c"], "more": true}`, list)
}
