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

func TestPromise5ANodeOfAnEarlierRestoreIsRefused(t *testing.T) {
	simulate(t, 2, func(t *testing.T, f *federation) {
		f.beginDrills()
		backup := f.a.backUp("--record")
		restore := func() {
			f.b.stop()
			f.a.loseDisk()
			f.a.restoreBy("restore --record", backup)
		}
		restore()
		f.b.rejoin()
		f.work()
		restore()
		f.b.start()
		time.Sleep(2 * time.Minute)
		require.Contains(t, f.b.warnings(), "debug recover --rejoin")
		f.b.rejoin()
		f.endDrills()
	})
}

func TestPromise27TheOnlyNodeCannotRejoin(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		f.a.stop()
		f.a.refusesWith(operator, "no other node has its record", "debug recover --rejoin --yes --data %s", f.a.config.Data)
	})
}

func TestPromise27ABackupFromBeforeOthersJoinedStartsNoSecondRecord(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		backup := f.a.backUp("")
		for i := 1; i < 3; i++ {
			f.sites = append(f.sites, newSite(f, i, nil))
			f.sites[i].start()
		}
		f.beginDrills()
		f.a.loseDisk()
		f.a.config.Federation.Join = []string{f.sites[1].config.Federation.Gossip}
		f.a.restoreBy("restore --data", backup)
		f.endDrills()
	})
}

func TestPromise27TheMoneyOfLostNodesIsFreedWhenTheyAreRemoved(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.beginDrills()
		f.b.loseDisk()
		f.c.loseDisk()
		f.a.stop()
		require.NoError(t, os.Remove(filepath.Join(f.a.config.Data, "peers.json"))) // gossip forgets a node after three days
		f.a.recoverAlone()
		assert.Contains(t, f.a.warnings(), "starling nodes remove")
		f.a.removeLost(f.b)
		f.a.removeLost(f.c)
		f.endDrills()
		assert.NotContains(t, f.a.warnings(), "starling nodes remove")
	})
}

func TestPromise17ARecoveryGivesUpNoSitesSignature(t *testing.T) {
	simulate(t, 2, func(t *testing.T, f *federation) {
		f.beginDrills()
		f.awaitIdle()
		f.a.do(operator, "close 2026A --early")
		f.b.stop()
		f.a.recoverAlone()
		time.Sleep(3 * time.Minute)
		require.Len(t, f.a.attempts(), 4)
		assert.Equal(t, 1, f.a.try(operator, "rates set EUR 2 USD").status, "it still takes two sites")
		f.b.rejoin()
		f.b.do(operator, "close 2026A --early")
		f.eventually("the attempts to be deleted", func() bool { return len(f.a.attempts()) == 0 })
	})
}

func TestPromise27ALostAttemptBlocksNoErasure(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		o := f.a.despatchToOutsider(carol, outsiderCores, "--no-restart")
		f.a.await(carol, o.attempt.Session.UUID, "FAILED")
		f.a.erase(carol)
		f.a.awaitErased(carol)
	})
}

func TestPromise27ASiteThatHasLeftErasesWhenItReturns(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.c.do(carol, "run --site c -- sim fit 1s")
		f.c.leave()
		for range 2 { // she comes back in between
			f.a.do(carol, "run --site a -- sim fit 1s")
			f.a.erase(carol)
			time.Sleep(time.Minute)
			assert.Empty(t, f.a.documents(carol, ""))
		}
		assert.Contains(t, f.a.do(operator, "approvals"), "not yet at c")
		f.c.start()
		f.settle()
		f.c.awaitErased(carol)
	})
}

func TestPromise27AUserIsErasedAgainAfterARestore(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.b.do(carol, "run --site b -- sim fit 1s")
		f.b.afterBackup(func() {
			f.a.erase(carol)
			f.b.awaitErased(carol)
		})
		f.a.refusesWith(operator, "starling enrol", "erase carol --yes")
		f.a.follow("privacy.md", "enrol", "alice", "carol")
		f.a.erase(carol)
		f.b.awaitErased(carol)
	})
}

func TestPromise16ARestartedNodeWaitsBeforeItTakesJobsOver(t *testing.T) {
	const takeoverDelay = 3 * time.Minute
	simulate(t, 3, func(t *testing.T, f *federation) {
		time.Sleep(takeoverDelay)
		ids := f.runAtC(8)
		f.a.kill()
		f.c.powerOff()
		time.Sleep(10 * time.Second)
		f.a.start()
		time.Sleep(takeoverDelay - 20*time.Second)
		for _, s := range f.starts("fit") {
			assert.Equal(t, "c", s.site)
		}
		for _, id := range ids {
			f.b.await(alice, id, "COMPLETED")
		}
	}, func(c *config.Config) { c.Sessions.Takeover = takeoverDelay }, roomyC)
}

func roomyC(c *config.Config) {
	if c.Name == "c" {
		c.Capacity.Cores = 16
	}
}

// runAtC returns jobs that run at c, and may move to b.
func (f *federation) runAtC(jobs int) (ids []string) {
	f.b.do(operator, "drain")
	for range jobs {
		ids = append(ids, f.c.submit(alice, "--site b,c --for 2m -- sim fit 30s"))
	}
	f.settle()
	f.b.do(operator, "resume")
	return ids
}

func TestPromise16ANodeWithoutTheLogLeavesNoJobBehind(t *testing.T) {
	simulate(t, 5, func(t *testing.T, f *federation) {
		ids := f.runAtC(18)
		f.others(f.leader(), f.b, f.c)[0].holdOutbox(true)
		f.c.powerOff()
		for _, id := range ids {
			f.b.await(alice, id, "COMPLETED")
		}
	}, roomyC)
}

func TestPromise27ErasingReachesFilesAtASiteThatHasLeftWithoutAJob(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.c.do(carol, "cp %s home:", f.file("table", "1 2 3"))
		f.a.do(carol, "run --site a -- sim fit 1s")
		f.c.leave()
		f.a.erase(carol)
		time.Sleep(time.Minute)
		f.a.refusesWith(operator, "starling enrol", "erase carol --yes") // it would delete nothing
		f.c.start()
		f.settle()
		f.c.awaitErased(carol)
		assert.NotContains(t, f.c.try(carol, "ls home:").out, "table")
	})
}

func TestPromise27AFailedJoinKeepsTheRestoredRecord(t *testing.T) {
	simulate(t, 2, func(t *testing.T, f *federation) {
		f.beginDrills()
		f.a.leave()
		backup := f.b.backUp("")
		f.b.loseDisk()
		f.b.follow(backupPage, "restore --data", "/backup/starling-2026-11-22", backup)
		p := &process{name: "b", host: f.network.Host(f.b.addr)}
		_, err := f.b.openNode(f.b.config, p, new(*machine))
		require.Error(t, err)
		p.host.Kill()
		f.b.config.Federation.Join = nil
		f.b.start()
		f.endDrills()
	})
}

func TestPromise27ARejoiningNodeClosesWhatAnOlderRecordHasOpen(t *testing.T) {
	simulate(t, 2, func(t *testing.T, f *federation) {
		f.beginDrills()
		backup := f.a.backUp("--record")
		f.awaitIdle()
		f.work()
		time.Sleep(2 * time.Minute)
		f.b.stop()
		f.a.loseDisk()
		f.b.start() // without a leader, its comparison doesn't finish
		f.b.do(carol, "run --site b -- sim fit 1s")
		f.b.stop()
		f.a.restoreBy("restore --record", backup)
		f.b.rejoin()
		f.endDrills()
	})
}

func TestPromise27NoNodeLeavesJustAfterAnotherHasStopped(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.beginDrills()
		f.awaitIdle()
		f.a.stop()
		f.c.refusesWith(operator, "a majority takes", "leave")
		f.b.do(operator, "allocate proposal:P-2 1 EUR --reason test")
	})
}

func TestPromise27AUserIsErasedAgainWhileASiteIsDown(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.a.do(carol, "run --site a -- sim fit 1s")
		f.c.stop()
		f.a.erase(carol)
		time.Sleep(time.Minute)
		f.a.do(carol, "cp %s home:", f.file("table", "1 2 3"))
		f.a.follow("privacy.md", "enrol", "alice", "carol")
		f.a.erase(carol)
		f.eventually("her file to be deleted", func() bool { return !strings.Contains(f.a.quietly(carol, "ls home:").out, "table") })
	})
}

func TestPromise27APeriodIsClosedAgainAfterARestore(t *testing.T) {
	simulate(t, 2, func(t *testing.T, f *federation) {
		f.beginDrills()
		backup, closePeriod := f.a.backUp("--record"), drills()["close a period"].run
		closePeriod(f, f.a)
		f.b.stop()
		f.a.loseDisk()
		f.a.restoreBy("restore --record", backup)
		f.b.rejoin()
		f.work()
		f.a.follow(backupPage, "close", "PERIOD", "2026A")
		closePeriod(f, f.a)
		f.endDrills()
	})
}

func TestPromise27TheLastSiteIsRestoredFromBeforeTheOthersLeft(t *testing.T) {
	simulate(t, 2, func(t *testing.T, f *federation) {
		f.beginDrills()
		backup := f.a.backUp("--record")
		f.b.leave()
		f.a.loseDisk()
		f.a.restoreBy("restore --record", backup)
		f.a.removeLost(f.b)
		f.endDrills()
	})
}
