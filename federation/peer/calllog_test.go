package peer

import (
	"context"
	"log/slog"
	"net/http"
	"net/netip"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/federation/sockets/memnet"
)

const someJob = "01950200-0000-8000-8000-000000000001"

func TestCallsAreLoggedWhetherOrNotTheyAreAnswered(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, network, logged := dev(t), memnet.New(), &buffer{}
		on := func(addr string) func(*Options) {
			return func(o *Options) { o.Host, o.Listen = network.Host(netip.MustParseAddr(addr)), addr+":7735" }
		}
		a := w.port("a", "f", on("127.0.1.1"), func(o *Options) {
			o.Log = slog.New(slog.NewTextHandler(logged, &slog.HandlerOptions{Level: slog.LevelDebug}))
		})
		b := w.port("b", "f", on("127.0.2.1"))
		b.Serve(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
			if r.URL.Path == "/peer/silent" {
				<-r.Context().Done()
			}
		}))
		client := a.Client(at(map[string]string{"b": b.Addr()}))
		get := func(ctx context.Context, url string) {
			ctx, cancel := context.WithTimeout(ctx, 3*time.Second)
			defer cancel()
			r, err := http.NewRequestWithContext(ctx, http.MethodGet, url, http.NoBody)
			require.NoError(t, err)
			answer, err := client.Do(r)
			if err == nil {
				answer.Body.Close()
			}
		}
		get(t.Context(), "http://b/peer/api/sessions/"+someJob+"/links/lab/hunter2?sig=hunter2")
		get(t.Context(), "http://b/peer/sent?path=hunter2&hold="+someJob)
		get(About(t.Context(), slog.String("kind", "submit")), "http://b/peer/silent")
		get(t.Context(), "http://c/peer/log?sig=hunter2")

		for _, line := range []string{
			`msg="peer call sent" to=b method=GET route=/peer/api/sessions/:uuid/links/* session=` + someJob + "\n",
			`msg="peer call ended" to=b method=GET route=/peer/api/sessions/:uuid/links/* session=` + someJob + " status=200 ms=0",
			`route=/peer/sent hold=` + someJob + " status=200",
			`route=/peer/silent kind=submit error="context deadline exceeded" ms=3000`,
			`to=c method=GET route=/peer/log error="call c: no node of this name is known"`,
		} {
			assert.Contains(t, logged.String(), line)
		}
		assert.NotContains(t, logged.String(), "hunter2")
	})
}

func TestARouteHasNothingThatAUserHasNamed(t *testing.T) {
	for path, want := range map[string]string{
		"/peer/api/requests":                            "/peer/api/requests",
		"/peer/api/sessions/" + someJob + "_3":          "/peer/api/sessions/:uuid",
		"/peer/api/sessions/private":                    "/peer/api/sessions/*",
		"/peer/api/history/" + someJob + "/files/a/b":   "/peer/api/history/:uuid/files/*",
		"/peer/api/data/home/private":                   "/peer/api/data/*",
		"/peer/api/federation/nodes/b":                  "/peer/api/federation/nodes/*",
		"/peer/api/sessions/" + someJob + "/connect/x/": "/peer/api/sessions/:uuid/connect/*",
		"": "",
	} {
		route, _ := routeOf(path)
		assert.Equal(t, want, route)
	}
}
