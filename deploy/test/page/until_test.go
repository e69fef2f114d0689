package page

import (
	"context"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/deploy/test/browser"
)

// A test that chose from a list which the browser had read only in part would get its first entry.
func TestNoConditionHoldsOnAPageThatIsReadInPart(t *testing.T) {
	rest, send := context.WithCancel(t.Context())
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "text/html; charset=utf-8")
		_, _ = io.WriteString(w, strings.Repeat(" ", 2048)+`<select id="user"><option>ana</option>`)
		_ = http.NewResponseController(w).Flush()
		<-rest.Done()
		_, _ = io.WriteString(w, `<option>pia</option></select>`)
	}))
	t.Cleanup(server.Close)
	const hasList = `!!document.querySelector("#user")`
	tab := open(t, "about:blank")
	tab.See(t, do(`location.assign("`+server.URL+`")`))
	require.Eventually(t, func() bool {
		has, _ := chromedp.Run(tab, chromedp.Evaluate[bool](hasList))
		return has
	}, browser.Patience, 50*time.Millisecond)

	soon, cancel := context.WithTimeout(tab, time.Second)
	defer cancel()
	assert.Error(t, chromedp.Do(soon, until(hasList)))
	send()
	tab.See(t, until(hasList), do(`document.querySelector("#user").value = "pia"`))
	assert.Equal(t, "pia", browser.Find[string](t, tab, `document.querySelector("#user").value`))
}
