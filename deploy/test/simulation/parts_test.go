package simulation

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"math"
	"math/rand/v2"
	"net/http"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

const (
	// A connection of these tests moves slowWindow bytes in each slowDelay, so a large file takes oneConnection over it.
	largeKiB      = 12 << 10
	slowWindow    = 32 << 10
	slowDelay     = 150 * time.Millisecond
	oneConnection = largeKiB << 10 / slowWindow * slowDelay
)

// moveAway puts two addresses 300 ms apart, and bounds the rate of each connection.
func (f *federation) moveAway(one, other netip.Addr) {
	f.network.Window(slowWindow)
	f.network.Delay(one, other, slowDelay)
	f.network.Delay(other, one, slowDelay)
}

// moveSitesAway also restarts them, since a node remembers a peer that it has found near.
func (f *federation) moveSitesAway(one, other *site) {
	f.moveAway(one.addr, other.addr)
	for _, s := range []*site{one, other} {
		s.kill()
		s.start()
		f.settle()
	}
}

func (f *federation) moveLaptopAway(from *site) {
	f.moveAway(netip.MustParseAddr("127.1.0.1"), from.addr)
}

// largeFile writes a file on the laptop.
func (f *federation) largeFile(name string) string {
	content := make([]byte, largeKiB<<10)
	_, _ = rand.NewChaCha8([32]byte{}).Read(content)
	require.NoError(f.t, os.MkdirAll(filepath.Dir(f.path(name)), 0o755))
	require.NoError(f.t, os.WriteFile(f.path(name), content, 0o640))
	return f.path(name)
}

// inParts runs a command, which must be three times as fast as one connection.
func (s *site) inParts(format string, args ...any) {
	s.f.t.Helper()
	o := s.try(alice, format, args...)
	require.Zero(s.f.t, o.status, o.err)
	assert.Less(s.f.t, o.took, oneConnection/3, format)
}

func requireSameFile(t *testing.T, one, other string) {
	t.Helper()
	a, err := os.ReadFile(one)
	require.NoError(t, err)
	b, err := os.ReadFile(other)
	require.NoError(t, err)
	require.True(t, bytes.Equal(a, b), "%s differs from %s", other, one)
}

func TestPromise23AFarLaptopMovesALargeFileInParts(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		cube := f.largeFile("cube")
		f.moveLaptopAway(f.a)
		f.moveSitesAway(f.a, f.b)
		for _, home := range []string{"home", "home@b"} {
			f.a.inParts("cp %s %s:", cube, home)
			f.a.inParts("cp %s:cube %s", home, f.path(home))
			requireSameFile(t, cube, f.path(home))
		}
		f.a.inParts("run --site a --data %s -- sim fit 1s", cube)
	})
}

func TestPromise23InputsAndResultsMoveBetweenFarSitesInParts(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		cube := f.largeFile("cube")
		f.a.do(alice, "cp %s home:cubes/", cube)
		f.moveSitesAway(f.a, f.b)
		f.b.inParts("run --site b --data starling://a/home/cubes/cube -- sim file 1s")
		f.b.inParts("run --site b --data starling://a/home/cubes/ -- sim directory 1s")
		f.b.inParts("run --site b --output /output=starling://a/home/out/ -- sim image 1s writes=%d", largeKiB)
		id := f.b.submit(alice, "--site b -- sim image 1s writes=%d", largeKiB)
		f.b.await(alice, id, "COMPLETED")
		f.a.inParts("files %s --all -d %s", id, f.path("results"))
		f.a.do(alice, "cp home:out/image %s", f.path("image"))
		requireSameFile(t, f.path("image"), f.path("results/output/image"))
		f.moveSitesAway(f.c, f.b)
		f.a.inParts("run --site b --data %s -- sim upload 1s", cube)
	})
}

func TestPromise23AFarExecutorMovesLargeFilesInParts(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		f.a.do(alice, "cp %s home:", f.largeFile("cube"))
		f.a.stopWorker() // it has found its node near
		f.moveAway(f.a.addr, f.a.addr.Next())
		f.a.startWorker()
		f.a.useOnly(worker)
		f.a.do(alice, "run -- sim first 1s")
		f.a.inParts("run --data starling://a/home/cube -- sim fit 1s")
		f.a.inParts("run --output /output -- sim image 1s writes=%d", largeKiB)
	})
}

// offered is how long the first offer for a job at a site says that its inputs take.
func (s *site) offered(location string) time.Duration {
	var answer struct {
		Offers []struct {
			Schedule struct{ Preparing struct{ Duration string } }
		}
	}
	out := s.do(alice, "offers -o json --site %s --data %s -- sim fit 1s", s.name, location)
	require.NoError(s.f.t, json.Unmarshal([]byte(out), &answer), out)
	require.NotEmpty(s.f.t, answer.Offers, out)
	d, err := time.ParseDuration(strings.ToLower(strings.TrimPrefix(answer.Offers[0].Schedule.Preparing.Duration, "PT")))
	require.NoError(s.f.t, err, out)
	return d
}

func TestPromise23OffersKnowHowLongALinkTakesOnceItWasUsed(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		for _, name := range []string{"first/cube", "second"} {
			f.a.do(alice, "cp %s home:%s", f.largeFile("cube"), name)
		}
		f.moveSitesAway(f.a, f.b)
		f.network.Window(slowWindow / 8)
		for range 3 { // all but the first find the directory at b, which says nothing about the link
			f.b.do(alice, "run --site b --data starling://a/home/first/ -- sim first 1s")
		}
		offered := f.b.offered("starling://a/home/second")
		f.b.do(alice, "run --site b --data starling://a/home/second -- sim second 1s")
		start := f.awaitStart("second")
		assert.InDelta(t, 0, math.Log2(offered.Seconds()/start.began.Sub(start.despatched).Seconds()), 1, "%s were offered", offered)
	})
}

func TestPromise23ACopyBetweenSitesDoesNotPassThroughTheLaptop(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		cube := f.largeFile("cubes/cube")
		f.file("cubes/notes", "small")
		f.a.do(alice, "cp -r %s home:", f.path("cubes"))
		f.moveLaptopAway(f.a)
		// The laptop's node is the source, neither end, and the target.
		for _, way := range []string{"home:cubes home@b:", "home@b:cubes home@c:", "home@c:cubes home:back"} {
			o := f.a.try(alice, "cp -r %s", way)
			require.Zero(t, o.status, o.err)
			assert.Less(t, o.took, oneConnection/8, "%s: less than the laptop's eight connections take", way)
		}
		f.a.do(alice, "cp -r home:back %s", f.path("back"))
		requireSameFile(t, cube, f.path("back/cube"))
		requireSameFile(t, f.path("cubes/notes"), f.path("back/notes"))
		sent, _ := os.Stat(cube)
		back, _ := os.Stat(f.path("back/cube"))
		assert.Equal(t, []any{sent.Mode(), sent.ModTime()}, []any{back.Mode(), back.ModTime()})
	})
}

func TestPromise23ACopyPassesThroughTheLaptopIfTheSitesCannotDoIt(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		cube := f.largeFile("cube")
		f.a.do(alice, "cp %s home@b:", cube)
		f.cut(f.c, f.b)
		f.a.do(alice, "cp home@b:cube home@c:")
		f.a.do(alice, "cp home@c:cube %s", f.path("back"))
		requireSameFile(t, cube, f.path("back"))
	})
}

func TestCopiesBetweenSitesCountAsTheirUsersTransfers(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.a.do(alice, "cp %s home:", f.file("table", "1 2 3"))
		var signed struct{ Grant string }
		request := `{"owner": "", "copier": "b", "places": [{"location": "starling://a/home/table", "use": "read"}]}`
		require.NoError(t, f.a.call(t.Context(), f.a.token(alice), http.MethodPost, "/store-grants", request, &signed))
		file := fmt.Sprintf(`{"grant": %q, "bytes": 6, "sha256": "%x", "mode": 420, "modified": "2026-01-01T00:00:00Z"}`, signed.Grant, sha256.Sum256([]byte("1 2 3\n")))
		f.moveSitesApart()
		var pulls sync.WaitGroup
		errs, token := make([]error, 70), f.b.token(alice)
		for i := range errs {
			pulls.Go(func() {
				errs[i] = f.b.call(t.Context(), token, http.MethodPost, fmt.Sprint("/store-copies?from=starling://a/home/table&to=starling://b/home/", i), file, new(struct{}))
			})
		}
		pulls.Wait()
		refused := slices.DeleteFunc(errs, func(err error) bool { return err == nil })
		require.Len(t, refused, 6)
		assert.ErrorContains(t, refused[0], "429")
	})
}

func TestPromise8AGrantForACopyIsForOneNodeOnePlaceAndOneHour(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.a.do(alice, "cp %s %s home:", f.file("table", "1 2 3"), f.file("private", "1 2 3"))
		grantFor := func(copier string) string {
			var signed struct{ Grant string }
			request := fmt.Sprintf(`{"owner": "", "copier": %q, "places": [{"location": "starling://a/home/table", "use": "read"}]}`, copier)
			require.NoError(t, f.a.call(t.Context(), f.a.token(alice), http.MethodPost, "/store-grants", request, &signed))
			return signed.Grant
		}
		pull := func(at *site, u user, name, grant string) error {
			file := fmt.Sprintf(`{"grant": %q, "bytes": 6, "sha256": "%x", "mode": 420, "modified": "2026-01-01T00:00:00Z"}`, grant, sha256.Sum256([]byte("1 2 3\n")))
			path := fmt.Sprintf("/store-copies?from=starling://a/home/%s&to=starling://%s/home/%s", name, at.name, time.Now().Format("150405.000"))
			return at.call(t.Context(), at.token(u), http.MethodPost, path, file, new(struct{}))
		}
		grant := grantFor("b")
		require.NoError(t, pull(f.b, alice, "table", grant))
		assert.Error(t, pull(f.c, alice, "table", grant), "another node")
		assert.Error(t, pull(f.b, alice, "private", grant), "another place")
		assert.Error(t, pull(f.b, bob, "table", grant), "another user")
		assert.Error(t, pull(f.b, alice, "table", grantFor("")), "a job's grant")
		time.Sleep(time.Hour)
		assert.Error(t, pull(f.b, alice, "table", grant), "too late")
	})
}
