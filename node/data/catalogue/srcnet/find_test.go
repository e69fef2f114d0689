package srcnet

import (
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"starling/node/data/catalogue"
	"starling/node/data/catalogue/internal/service"
)

func TestADatasetHasAtMostSoManyFiles(t *testing.T) {
	p := place{Element: "CAM", Dataset: true}
	for i := range catalogue.MostFiles + 1 {
		p.Replicas = append(p.Replicas, "davs://a/s/"+strconv.Itoa(i))
	}
	_, err := New(Options{}).sort(service.DID{Scope: "s", Name: "all"}, []place{p})
	require.ErrorIs(t, err, catalogue.ErrTooMany)
}
