package proxy

import (
	"context"
	"io"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/labstack/echo/v4"
	"github.com/stretchr/testify/assert"

	"starling/api/internal/web"
)

func TestAnUploadThatItsClientInterruptsIsNoInternalError(t *testing.T) {
	ctx, leave := context.WithCancel(t.Context())
	leave()
	request := httptest.NewRequestWithContext(ctx, http.MethodPost, "/stores/home/files/half", nil)
	p := proxiedRequest{Context: &web.Context{Context: echo.New().NewContext(request, httptest.NewRecorder())}, ctx: ctx}
	assert.ErrorIs(t, p.explain(io.ErrUnexpectedEOF), context.Canceled)
}
