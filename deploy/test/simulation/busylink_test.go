package simulation

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// On a busy link a user gets only a few transfers at a time, fewer than commands ask for.
func TestManySmallFilesArriveOverABusyLink(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		const runs = 32
		array := f.b.submit(alice, "--site b --array 1-%d -- sim wide 0s writes=300", runs)
		f.b.await(alice, array, "COMPLETED")
		for i := range runs {
			f.file(fmt.Sprint("in/", i), fmt.Sprint("file ", i))
		}
		for i := range 7 {
			f.file(fmt.Sprint("large/", i), strings.Repeat("x", 1<<20))
		}
		f.b.do(alice, "cp -r %s %s home:", f.path("in"), f.path("large"))
		f.moveSitesApart()
		for _, u := range []user{alice, carol} {
			id := f.b.submit(u, "--site b -- sim long 50m")
			for range 36 {
				request, err := http.NewRequest(http.MethodGet, f.a.config.URL+"/sessions/"+id+"/events", nil)
				require.NoError(t, err)
				request.Header.Set("Authorization", "Bearer "+f.a.token(u))
				events, err := f.a.api("").HTTP.Do(request)
				require.NoError(t, err)
				defer events.Body.Close()
				require.Equal(t, http.StatusOK, events.StatusCode)
			}
		}

		for _, line := range []string{
			fmt.Sprintf("files %s --all -d %s", array, f.path("far")),
			fmt.Sprintf("cp home@b:in/* %s/", f.path("back")),
		} {
			o := f.a.try(alice, "%s", line)
			assert.Zero(t, o.status, "%s: %.600s", line, o.err)
		}
		var commands sync.WaitGroup
		for i := range 6 { // they ask for 42 transfers
			commands.Go(func() {
				o := f.a.try(alice, "cp -r home@b:large %s", f.path(fmt.Sprint("large", i)))
				assert.Zero(t, o.status, "%.600s", o.err)
			})
		}
		commands.Wait()
		for run := 1; run <= runs; run++ {
			_, err := os.Stat(filepath.Join(f.path("far"), fmt.Sprint(run), "output", "image"))
			require.NoError(t, err)
		}
		assert.Equal(t, readTree(f.path("in")), readTree(f.path("back")))
	}, manyCores)
}
