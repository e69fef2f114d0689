package simulation

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestPromise9ANearlyFullSiteMakesNoOfferAndSaysWhy(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.a.diskLow.Store(true)
		for _, asked := range []*site{f.a, f.b} {
			refused := asked.try(alice, "run --detach --site a -- sim refused 1s")
			require.NotZero(t, refused.status)
			require.Contains(t, refused.text(), "disk is nearly full")
		}
		f.a.submit(alice, "-- sim elsewhere 1s")
		require.NotEqual(t, "a", f.awaitStart("elsewhere").site)
		f.a.diskLow.Store(false)
		f.a.await(alice, f.a.submit(alice, "--site a -- sim again 1s"), "COMPLETED")
	})
}

func TestPromise2ResultsWaitForDiskSpaceBeyondTheJobsTime(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		for range 2 { // one for each executor
			f.a.await(alice, f.a.submit(alice, "--site a --cores %d --for 1m -- sim fit 50s", machineCores), "RUNNING")
		}
		f.a.fillDisk(true)
		f.a.diskLow.Store(true)
		time.Sleep(3 * time.Minute)
		f.a.fillDisk(false)
		time.Sleep(65 * time.Minute) // after an hour the node orders the stop
		f.a.diskLow.Store(false)
		for _, s := range f.starts("fit") {
			f.a.await(alice, s.id, "COMPLETED")
			require.Equal(t, s.result(), f.a.do(alice, "logs %s", s.id))
		}
		require.Len(t, f.starts("fit"), 2)
	})
}

func TestPromise9ARefusalThatIsPassedOnNamesTheNodeThatMadeIt(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.b.occupy(time.Hour)
		id := f.a.submit(alice, "--site b -- sim fit 1s")
		f.b.fillDisk(true)
		require.Contains(t, f.a.try(alice, "hold %s", id).err, "b can't accept anything")
		require.Contains(t, f.b.try(alice, "hold %s", id).err, "this node can't accept anything")
	})
}

func TestPromise10ASiteSoonNoticesThatItsDiskHasRoomAgain(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		f.a.diskLow.Store(true)
		time.Sleep(70 * time.Second) // the disk is measured once a minute
		f.a.diskLow.Store(false)
		time.Sleep(10 * time.Second)
		require.NotContains(t, f.a.try(alice, "run --detach -- sim fit 1s").err, "disk is")
	})
}

func TestPromise26AJobWaitsUntilItsSiteHasRoomForItsInputs(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		leader, full, _ := f.roles()
		full.holdOutbox(true) // so it can't fetch the upload yet
		id := leader.submit(alice, "--site %s --data %s -- sim fit 1s", full.name, f.file("table", "1 2 3"))
		full.diskLow.Store(true)
		full.holdOutbox(false)
		time.Sleep(10 * time.Minute)
		require.Empty(t, f.starts("fit"))
		require.Contains(t, leader.do(alice, "explain %s", id), "no room")
		full.diskLow.Store(false)
		leader.await(alice, id, "COMPLETED")
	})
}
