//go:build long

package reference

import (
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/assert"

	"starling/node/executor/slurm/slurmtest"
)

// loginRows are those of a site whose jobs run under their users' logins.
var loginRows = []row{
	{name: "the centre's own directory", script: `
		says 'as the login ada; files that it fetches or returns are copied' starling offers --estimate -- true
		first=$(submit --workdir project@$SITE:obs -- sh -c 'id -un >who; stat -c %i who'); starling wait $first
		SITE= says "^ada $(logs $first) \$" starling exec --data project@$SITE:obs/who -- sh -c 'cat /input/who; stat -c %i /input/who' </dev/null
		refused 'only jobs' starling ls project@$SITE:obs`},
}

// refusedWithLogins has the reasons of the rows that get a NO there.
var refusedWithLogins = map[string]string{
	"a stop that saves": notInAHome, "a directory at the site": notInAHome, "a stale local file beside a directory at the site": notInAHome,
	"a needed directory at the site": notInAHome, "each file of a directory at the site": notInAHome,
	"a shell in a directory at the site": notInAHome, "sbatch in a directory at the site": notInAHome, "copies and renames at the site": notInAHome,

	"a workflow without steps":           "uksrc: it doesn't run workflows",
	"a workflow that outlasts its token": "uksrc: it doesn't run workflows",
	"kept storage":                       "uksrc: it doesn't support storage that outlives its job",
}

const notInAHome = "use one of its own stores, as in --workdir project@uksrc:DIRECTORY"

// rowsOfInodes look into the shared directory, which that site lacks. Its offers say that files are copied.
var rowsOfInodes = []string{"results lie still", "a home is read in place", "a large copy is a job of its own", "links lead to nobody else"}

func TestPromise12ARowPassesOrGetsANoAtASiteWithLogins(t *testing.T) {
	slurmtest.WithLogins(t, func(t *testing.T) {
		t.Run("exchange", func(t *testing.T) {
			c := oneMachine()
			c.hasLogins = true
			f := start(t, "exchange", c, nil)
			f.logInStaff(t)
			s, scriptAt, all := f.sites[0], scripts(t), newTables()
			for _, r := range slices.Concat(rows, sharedRows, engineRows, loginRows) {
				if (r.only == "" || strings.Contains(r.only, s.backend)) && !slices.Contains(rowsOfInodes, r.name) {
					all.add(r, s, func(t *testing.T) { f.astronomer(t, s).doOrIsRefused(t, scriptAt(r, s), refusedWithLogins[r.name]) })
				}
			}
			all.run(t, make(chan struct{}, maxComputing), new(sync.WaitGroup))
		})
	})
}

// doOrIsRefused wants a script to end at a NO, if that has a reason.
func (u *user) doOrIsRefused(t *testing.T, script, reason string) {
	if reason == "" {
		u.do(t, script)
		return
	}
	printed, status := u.try(t, "set -eo pipefail\n"+script)
	assert.NotZero(t, status)
	assert.Contains(t, strings.Join(strings.Fields(printed), " "), reason)
	u.do(t, `starling jobs --phase FAILED -o json >failed; ! grep '"phase"' failed`)
}
