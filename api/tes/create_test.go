package tes

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"starling/api/ivoa"
	"starling/node/problem"
)

func TestARefusalNamesTheTasksMember(t *testing.T) {
	set := &ivoa.OfferSet{}
	set.NeedMeta().Messages = []ivoa.Message{ivoa.NewMessage(time.Time{}, ivoa.LevelError, "", "{path}: there is no {name}", "path", "/data/3/location", "name", "a.csv")}
	set.AddMessages(ivoa.NewMessage(time.Time{}, ivoa.LevelError, "", "input inputs/4: there is no b.csv"))
	err := refusal(&problem.Problem{Code: problem.CodeRefused, Offers: set})
	assert.ErrorContains(t, err, "no site runs this task: /inputs/3/url: there is no a.csv; /inputs/4/url: there is no b.csv")
}
