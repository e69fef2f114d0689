package simulation

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/node/config"
)

func (s *site) inShared(pattern string) []string {
	found, err := filepath.Glob(filepath.Join(s.config.Shared.Directory, pattern))
	require.NoError(s.f.t, err)
	return found
}

func TestPromise22ASiteThatAddsASharedDirectoryKeepsAllItHad(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.a.do(alice, "cp %s home:obs/", f.file("vis", "raw"))
		f.a.powerOff()
		f.a.config.Shared.Directory = f.path("lustre")
		f.a.start()
		assert.Equal(t, "raw", f.a.do(alice, "cp home:obs/vis -"))
		require.Len(t, f.a.inShared("home/*/obs/vis"), 1)

		id := f.a.produce(alice, 10)
		backup := f.a.backup()
		assert.NoDirExists(t, filepath.Join(backup, "home"))
		f.a.loseDisk()
		f.a.restore(backup)
		assert.Equal(t, "raw", f.a.do(alice, "cp home:obs/vis -"))
		f.a.do(alice, "cp -r session:%s/ home:made", id)

		require.NotEmpty(t, f.a.inShared("jobs/*/"+id+".*"))
		f.a.do(operator, "erase %s --yes", alice.User)
		f.eventually("her files to be gone", func() bool { return len(f.a.inShared("home/*"))+len(f.a.inShared("jobs/*/"+id+".*")) == 0 })
	})
}

func TestPromise22AHomeThatJobsHaveFilledTakesNoNewWork(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		obs := f.atSite()
		require.NoError(t, os.WriteFile(filepath.Join(f.b.inShared("home/*/obs")[0], "image"), make([]byte, 2<<20), 0o600))
		time.Sleep(2 * time.Minute)
		const why = "more than its quota of 1MiB (shared.quota)"
		f.a.refusesWith(alice, why, "run --detach %s -- sim flag 1s", obs)
		f.a.refusesWith(alice, why, "run --detach --output /output=home@b:out/ -- sim make 1s")
		f.a.refusesWith(alice, why, "cp home@b:obs/vis home@b:copy")
		f.a.completes(alice, "--data home@b:obs/vis -- sim read 1s")
		f.a.do(alice, "rm home@b:obs/image")
		f.a.completes(alice, "%s -- sim flag 1s", obs)
	}, withShared, func(c *config.Config) { c.Shared.Quota = 1 << 20 })
}

func TestPromise22WhatAJobHasMountedDoesNotExpire(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		id := f.a.submit(alice, "%s -- sim flag 1h", f.atSite())
		f.a.do(alice, "cp %s home@b:", f.file("unused", "x"))
		f.a.await(alice, id, "RUNNING")
		f.b.ageHomes()
		announced := f.b.awaitAudited("announce")
		assert.Contains(t, announced, "unused")
		assert.NotContains(t, announced, "obs")
	}, withShared)
}

func TestPromise22FilesAreCopiedAndRenamedAtTheirSite(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.atSite()
		const size = 1 << 40 // which no client could read
		require.NoError(t, os.Truncate(f.b.inShared("home/*/obs/vis")[0], size))
		f.a.do(alice, "cp -r home@b:obs proposal@b:survey/")
		f.c.do(alice, "mv proposal@b:survey/obs home@b:obs2")
		f.c.do(alice, "mv home@b:obs* home@b:raw/")
		assert.Equal(t, []string{"obs/", "obs2/"}, strings.Fields(f.a.do(alice, "ls home@b:raw")))
		copied, err := os.Stat(f.b.inShared("home/*/raw/obs2/vis")[0])
		require.NoError(t, err)
		assert.EqualValues(t, size, copied.Size())

		id := f.b.produce(alice, 10)
		f.a.do(alice, "cp -r session:%s/ home@b:made", id)
		f.a.do(alice, "cp -r session:%s/ home@c:made", id)
		assert.Equal(t, readTree(f.c.inShared("home/*/made")[0]), readTree(f.b.inShared("home/*/made")[0]))
		f.a.refusesWith(alice, "starling cp -r", "mv home@b:raw home@c:")
		f.a.refusesWith(alice, "lies in it", "mv home@b:raw home@b:raw/obs")
		f.a.refusesWith(bob, "no such file", "mv home@b:raw home@b:mine")
	}, withShared)
}

func TestPromise8NoJobFollowsItsDirectoryIntoAnothersHome(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.a.do(alice, "cp %s proposal@b:survey/obs/", f.file("vis", "raw"))
		f.a.do(alice, "cp %s proposal@b:other/", f.file("vis", "raw"))
		his := f.a.submit(bob, "--workdir proposal@b:survey/obs -- sim flag 1m")
		f.a.await(bob, his, "RUNNING")
		f.a.refusesWith(alice, "a job of another user has it mounted", "mv proposal@b:survey home@b:")
		f.a.do(alice, "mv proposal@b:other proposal@b:survey/obs/vis home@b:")
		f.a.await(bob, his, "COMPLETED")
		f.a.do(alice, "mv proposal@b:survey home@b:")
	}, withShared)
}

func TestPromise13HomesDoNotMoveUnderARunningJob(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		f.a.do(alice, "cp %s home:obs/", f.file("vis", "raw"))
		id := f.a.submit(alice, "--workdir home:obs -- sim flag 1h")
		f.a.await(alice, id, "RUNNING")
		f.a.powerOff()
		f.a.awaitStopped()
		added := f.a.config
		added.Shared.Directory = f.path("lustre")
		_, err := f.a.openNode(added, &process{name: "a", host: f.network.Host(f.a.addr)}, new(*machine))
		require.ErrorContains(t, err, "job "+id+" has a home mounted")
		require.NoError(t, os.Remove(filepath.Join(added.Data, "shared.marker")))
		f.a.start()
		assert.Equal(t, "raw", f.a.do(alice, "cp home:obs/vis -"))
	})
}
