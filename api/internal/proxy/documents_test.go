package proxy

import (
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/labstack/echo/v4"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/internal/web"
	"starling/api/ivoa"
)

func TestAJobWhoseResultsAreSentAgainIsPassedOnInEveryFormat(t *testing.T) {
	c := echo.New().NewContext(httptest.NewRequest(http.MethodPost, "/sessions/u/results", nil), httptest.NewRecorder())
	c.SetPath("/sessions/:uuid/results")
	p := proxiedRequest{Context: &web.Context{Context: c}}
	for _, media := range []ivoa.Media{ivoa.JSON, ivoa.YAML, ivoa.XML} {
		body, err := ivoa.Encode(media, &ivoa.Session{Phase: ivoa.SessionFailed})
		require.NoError(t, err)
		passed, err := p.checkDocument(http.StatusOK, media.String(), body)
		require.NoError(t, err)
		assert.Equal(t, string(body), string(passed))
	}
}
