package simulation

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/api/despatch"
	"starling/node/config"
)

// withProject gives the site b two stores that only its users' logins may enter. They don't exist when the node starts.
func withProject(c *config.Config) {
	if c.Name == "b" {
		c.Stores = []config.Store{
			{Name: "project", Directory: filepath.Join(filepath.Dir(c.Data), "project"), AsUser: true},
			{Name: "archive", Directory: filepath.Join(filepath.Dir(c.Data), "archive"), AsUser: true, ReadOnly: true},
		}
	}
}

func TestPromise22AJobUsesAStoreThatItsNodeCannotOpen(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		vis := filepath.Join(f.b.config.Stores[0].Directory, "p1/obs/vis")
		require.NoError(t, writeFile(vis, "raw"))
		first := f.a.submit(alice, "--env APPEND=vis --workdir project@b:p1/obs -- sim flag 5s")
		f.c.await(alice, f.c.submit(alice, "--after %s --array 1-2 --data archive@b:night{index}.ms --data project@b:p1/ -- sim read 1s", first), "COMPLETED")
		text, err := os.ReadFile(vis)
		require.NoError(t, err)
		assert.Equal(t, "raw flag\n", string(text))
		for _, s := range f.starts("read") {
			assert.Equal(t, "b", s.site)
			assert.ElementsMatch(t, []string{"input/night" + s.index + ".ms", "input/p1"}, s.inPlace)
			assert.Empty(t, s.inputs)
		}

		one := f.a.submit(alice, "--data archive@b:night1.ms -- sim one 1s")
		f.a.await(alice, one, "COMPLETED")
		f.a.do(alice, "rerun %s", one)
		assert.Equal(t, "b", f.starts("one")[1].site)
		assert.Contains(t, f.a.do(alice, "provenance %s", one), "starling://b/archive/night1.ms")
		assert.Contains(t, oneLine(f.a.do(alice, "offers --data archive@b:x -- sim x 1s")), "can't look into the store archive before the job starts")
		assert.Contains(t, oneLine(f.a.do(alice, "ls --stores b")), "project@b: read, write in jobs archive@b: read in jobs")
	}, withLogins, withProject)
}

func TestPromise11WhatNeedsTheNodeToOpenSuchAStoreIsRefused(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.a.do(alice, "cp %s home@c:obs/", f.file("vis", "raw"))
		const closed = "only jobs at b can use the store project"
		for line, reason := range map[string]string{
			"ls project@b:": closed, "cp project@b:vis -": closed, "rm project@b:vis": closed, "cp " + f.path("vis") + " project@b:": closed,
			"run --output /output=project@b:out/ -- sim no 1s":                      closed,
			"run --each project@b:*.ms -- sim no 1s":                                closed,
			"run --site a --data project@b:vis -- sim no 1s":                        "a doesn't have the job's directory",
			"run --workdir home@c:obs --data project@b:vis -- sim no 1s":            closed,
			"run --data project@b:vis:rw -- sim no 1s":                              "can only be mounted read-only",
			"run --workdir archive@b:obs -- sim no 1s":                              "read-only",
			"run --workdir home@b:obs -- sim no 1s":                                 "--workdir project@b:DIRECTORY",
			"run --data " + f.path("vis") + ":rw --data project@b:cal -- sim no 1s": "such as :/data",
		} {
			refused := f.a.try(alice, "%s", line)
			assert.NotZero(t, refused.status, line)
			assert.Contains(t, oneLine(refused.text()), reason, line)
		}
		assert.Empty(t, f.starts("no"))
		assert.Contains(t, oneLine(f.a.try(alice, "offers --workdir project@b:obs -- ./job.sh").err), "#SBATCH")
		assert.Contains(t, oneLine(f.a.try(alice, "offers --workdir project@b:obs -- job.sh").err), "write ./job.sh")
	}, withLogins, withProject)
}

func TestHealthNamesAStoreThatNoExecutorHas(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		assert.NotContains(t, f.a.warnings(), "lacks the store")
		f.a.reregister(func(r *despatch.Registration) { r.Live = nil })
		assert.Contains(t, f.a.warnings(), "executor worker lacks the store project")
		assert.NotContains(t, f.a.warnings(), "archive")
	}, func(c *config.Config) { c.Name = "b" }, withLogins, withProject)
}
