package simulation

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/node/broker/request"
	"starling/node/config"
)

// withShared gives a site a shared directory, which is lost with its other disks.
func withShared(c *config.Config) { c.Shared.Directory = filepath.Join(filepath.Dir(c.Data), "shared") }

var writesLarge = fmt.Sprint("writes=", request.MinShared>>10)

func TestPromise22LargeResultsAreReadInPlaceAtTheirSite(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.b.do(operator, "drain --executor %s", builtIn)
		one := f.a.submit(alice, "--name one --site b -- sim first 1s %s", writesLarge)
		f.a.submit(alice, "--name two --site b --array 1-2 -- sim first 1s %s", writesLarge)
		small := f.a.submit(alice, "--site b -- sim first 1s")
		for options, want := range map[string][]string{
			"--site b --data session:one":              {"input/one/output"},
			"--site b --data session:one/output/image": {"input/one/output/image"},
			"--site b --data session:two":              {"input/two/1/output", "input/two/2/output"},
			"--data session:two/2/output":              {"input/two/2/output"},
			"--site b --data session:one:rw":           nil,
			"--site c --data session:one":              nil,
			"--site b --data session:" + small:         nil,
		} {
			id := f.a.submit(alice, "%s -- sim second 1s", options)
			f.a.await(alice, id, "COMPLETED")
			started := f.startsWhere(func(s start) bool { return s.id == id })[0]
			assert.Equal(t, want, started.inPlace, options)
		}
		f.b.kill()
		f.b.start()
		assert.Len(t, f.c.do(alice, "cp session:%s/output/image -", one), request.MinShared-1)
	}, withShared)
}

func TestPromise22AHomeIsReadInPlaceUnlessALinkWouldLeadNowhere(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.b.do(alice, "cp %s home:set/", f.file("vis", strings.Repeat("x", request.MinShared)))
		f.a.do(alice, "run --data home@b:set/ -- sim plain 1s")
		assert.Equal(t, []string{"input/set"}, f.starts("plain")[0].inPlace)

		f.b.do(alice, "cp %s home:", f.file("model", "1 2 3"))
		homes, err := filepath.Glob(filepath.Join(f.b.config.Shared.Directory, "home/*/set"))
		require.NoError(t, err)
		require.NoError(t, os.Symlink("../model", filepath.Join(homes[0], "model")))
		f.a.do(alice, "run --data home@b:set/ -- sim linked 1s")
		assert.Empty(t, f.starts("linked")[0].inPlace)
		assert.Equal(t, "1 2 3", f.starts("linked")[0].inputs["set/model"])
	}, withShared)
}
