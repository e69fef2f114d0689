package record

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"starling/accounting"
)

func TestPledgesAreReadAsPeopleTypeThem(t *testing.T) {
	for resource, cases := range map[accounting.Resource]map[string]accounting.Decimal{
		accounting.CoreSeconds: {"250000": "250000", "250,000": "250000", "250k": "250000", "1.5M": "1500000", "2e6": "2000000", "10 h": "10", "0": "0", "1,5": "", "-1": "", "3d": "", "": ""},
		accounting.Storage:     {"500TB": "500000000000000", "2 tib": "2199023255552", "1.5P": "1500000000000000", "1Gi": "1073741824", "5kB": "5000", "0": "0", "500": "", "5h": ""},
	} {
		for text, want := range cases {
			q, ok := parsePledged(resource, text)
			if assert.Equal(t, want != "", ok, text) && ok {
				assert.Equal(t, want, q.Amount.Format(q.Unit), text)
				assert.Equal(t, accounting.PledgeUnit(resource), q.Unit, text)
			}
		}
	}
}
