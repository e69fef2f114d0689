package placement

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"starling/scheduling"
)

func TestAJobMovesOnlyForASureAndMuchEarlierStart(t *testing.T) {
	const minute = scheduling.Instant(scheduling.Minute)
	for name, c := range map[string]struct {
		Move
		want bool
	}{
		"to an idle site":                 {Move{Here: minute}, true},
		"not for a few seconds":           {Move{Here: minute / 12}, false},
		"not if its data take too long":   {Move{Here: 60 * minute, There: 40 * minute}, false},
		"if they take less":               {Move{Here: 60 * minute, There: 20 * minute}, true},
		"to an earlier reservation":       {Move{Here: 60 * minute, Slot: 5 * minute, There: 5 * minute, Reserved: true}, true},
		"not from one queue into another": {Move{Here: 60 * minute, Slot: 5 * minute, There: 5 * minute}, false},
	} {
		assert.Equal(t, c.want, c.Worthwhile(0), name)
	}
}
