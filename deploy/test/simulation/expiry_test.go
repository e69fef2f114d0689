package simulation

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
)

// awaitAudited waits until the audit trail has an action, and returns its records as JSON.
func (s *site) awaitAudited(action string) (records string) {
	s.f.eventually("an audit record of "+action, func() bool {
		records = s.quietly(operator, "audit -o json --action "+action).out
		return strings.Contains(records, `"`+action+`"`)
	})
	return records
}

// alwaysOverdue is a retention into the future. Files bear the real time, which the simulation's never reaches.
const alwaysOverdue = -200 * 365 * 24 * time.Hour

// ageHomes makes all files in the site's homes overdue.
func (s *site) ageHomes() {
	s.kill()
	s.config.UserFiles.HomeRetention = alwaysOverdue
	s.config.Executor.Process.OutputRetention = 0 // so that what workflows have left goes by the other
	s.start()
}

func TestPromise25ExpiryIsAuditedAndCanBeUndone(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		f.a.do(alice, "cp %s home:obs/", f.file("vis", "raw"))
		f.a.do(alice, "cp %s home:.runs/failed/", f.file("step", "half"))
		f.a.do(operator, "enrol user:%s", alice.User)
		f.a.ageHomes()
		assert.Contains(t, f.a.awaitAudited("expire"), "in the trash: .runs/failed")
		assert.Contains(t, f.a.awaitAudited("announce"), "to expire in two weeks: obs")
		assert.Equal(t, "raw", f.a.do(alice, "cp home:obs/vis -"))

		assert.Contains(t, f.a.do(alice, "ls --stores"), "trash@a:")
		assert.Empty(t, f.a.do(bob, "ls trash:"))
		day := f.a.do(alice, "ls trash:")
		f.a.refusesWith(alice, "only expired files", "cp home:obs/vis trash:")
		f.a.refusesWith(alice, "another name", "mv trash:%s.runs/failed/step home:obs/vis", day)
		f.a.do(alice, "mv trash:%s.runs/failed home:", day)
		assert.Equal(t, "half", f.a.do(alice, "cp home:failed/step -"))

		f.a.do(operator, "erase %s --yes", alice.User)
		f.eventually("her files to be gone", func() bool { return len(f.a.inShared("home/*alice*")) == 0 })
		records := f.a.awaitAudited("expire")
		assert.NotContains(t, records, alice.User)
		assert.NotContains(t, records, ".runs")
	}, withShared)
}

func TestPromise25CommandsWarnOfExpiryAtAnyNode(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.a.do(alice, "cp %s home@b:obs/", f.file("vis", "raw"))
		assert.Contains(t, f.a.do(alice, "ls -o json home@b:obs"), `"expires"`)
		assert.Contains(t, f.a.do(alice, "ls -d -o json home@b:obs"), `"expires"`)
		assert.NotContains(t, f.a.do(alice, "ls -l home@b:"), "expires", "a pipe gets the same columns as ever")
		f.b.ageHomes()
		f.b.awaitAudited("announce")
		const warning = "warning: unused files in your home at b expire from"
		for site, line := range map[*site]string{f.a: "ls home@b:obs", f.b: "run --detach -- sim make 1s"} {
			assert.Equal(t, 1, strings.Count(site.try(alice, "%s", line).err, warning), line)
			assert.NotContains(t, site.try(bob, "%s", line).err, warning, line)
		}
		assert.Empty(t, f.b.try(alice, "ls -o json").err)
	})
}
