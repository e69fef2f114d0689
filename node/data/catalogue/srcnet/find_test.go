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

func TestPromise14TwoFilesAreNotTakenForCopiesOfOne(t *testing.T) {
	asked := service.DID{Scope: "s", Name: "all"}
	p := place{Element: "CAM", Dataset: true, Replicas: []string{"davs://a/night1/x.fits", "root://a/disk/night1/x.fits"}}
	files, err := New(Options{}).sort(asked, []place{p})
	require.NoError(t, err)
	require.Len(t, files, 1)

	p.Replicas = append(p.Replicas, "davs://a/night2/x.fits")
	_, err = New(Options{}).sort(asked, []place{p})
	require.ErrorContains(t, err, `would both be called "x.fits"`)
}
