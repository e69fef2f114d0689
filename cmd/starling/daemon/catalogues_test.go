package daemon

import (
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/ivoa"
	"starling/federation/outbound"
)

func TestBucketsThatUsersNameAreSubjectToTheOutboundRules(t *testing.T) {
	private := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { t.Error("it was asked") }))
	defer private.Close()
	var o Options
	o.Config.Transfers.Catalogues = time.Minute
	var stops stack
	finder, err := openCatalogues(o, &stops)
	require.NoError(t, err)
	found := finder.Find(t.Context(), "ada", &ivoa.S3DataResource{Component: ivoa.Component{Kind: ivoa.KindS3Data}, Endpoint: private.URL, Bucket: "survey", Object: "a"}, nil)
	assert.ErrorAs(t, found.Err, new(*outbound.Refusal))
	require.NoError(t, stops.unwind())
}
