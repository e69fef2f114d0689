package simulation

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/accounting"
)

func TestAMemberHearsOfHisLimitAlsoAfterASecondAllocation(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		f.a.do(operator, "allocate proposal:P-1 100 EUR --reason test")
		f.a.await(alice, f.a.submit(alice, "--for 100s -- sim first 90s"), "COMPLETED")
		f.a.do(operator, "allocate proposal:P-1 1000 EUR --period extra --start 2026-03-01 --end 2026-12-31 --reason test")
		f.a.do(operator, "limit bob 30 EUR --proposal P-1 --period extra")
		f.a.refusesWith(bob, "A manager of the proposal can raise it", "run --detach --for 1m -- sim second 1s")
	}, perSecond(nil))
}

func TestAKeyReturnsItsJobWhateverHasBecomeOfItsInputs(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		first := f.a.submit(alice, "-- sim first 1s")
		f.a.await(alice, first, "COMPLETED")
		second := f.a.submit(alice, "--key K --data session:%s -- sim second 1s", first)
		f.a.await(alice, second, "COMPLETED")
		f.a.do(alice, "rm -r session:%s", first)
		assert.Equal(t, second, f.a.submit(alice, "--key K --data session:%s -- sim second 1s", first))
	})
}

func TestPromise10AShortJobStartsJustBeforeMaintenance(t *testing.T) {
	for _, drain := range []string{"--from now+3m", "--from now+3m --to now+1h", "--from now+40s"} {
		t.Run(drain, func(t *testing.T) {
			simulate(t, 1, func(t *testing.T, f *federation) {
				f.a.await(alice, f.a.submit(alice, "-- sim first 1s"), "COMPLETED") // a new node starts no job until its log has a leader
				f.a.do(operator, "drain %s", drain)
				asked := time.Now()
				f.a.submit(alice, "--for 20s -- sim short 1s")
				assert.WithinDuration(t, asked, f.awaitStart("short").began, 2*time.Second)
			})
		})
	}
}

func TestAJobThatHasUsedUpItsRetriesWithMoreIsNotAdvisedToAskForThem(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		o := f.a.try(alice, "run --retries 1 --retry-with-more 1 -- sim fit 1s needs=9")
		assert.Contains(t, oneLine(o.err), "--retry-with-more 1 is used up")
		assert.NotContains(t, oneLine(o.err), "gives it more")
	})
}

func TestASeriesCountsAnExecutionWhoseRetryMissesItsWindow(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		id := f.submitEdited(alice, "--start now/PT30S --for 1m -- sim fit 20s fail", func(r map[string]any) {
			r["schedule"].(map[string]any)["timing"] = map[string]any{"kind": "monitor", "period": "PT10M", "window": "PT30S", "maximum": 3}
		}, "--retries 5")
		time.Sleep(5 * time.Minute)
		require.NotEmpty(t, f.starts("fit"))
		shown := oneLine(f.a.try(alice, "jobs %s", id).text())
		assert.NotContains(t, shown, "no execution could begin")
		assert.Contains(t, shown, "1 failed")
	})
}

func TestPromise14AJobSaysThatTheResultsWhichItReadWereSuperseded(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		f.only(f.b)
		first := f.b.submit(alice, "--name first -- sim first 1m")
		f.awaitStart("first")
		f.eventually("a knows the job", func() bool {
			return len(list[accounting.HistoryEntry](f.a, operator, "/history?session="+first, "history")) > 0
		})
		f.a.do(operator, "resume")
		f.isolate(f.b)
		f.b.await(alice, first, "COMPLETED")
		second := f.b.submit(alice, "--no-restart --site b --data session:%s -- sim second 1s", first)
		f.b.await(alice, second, "COMPLETED")
		assert.NotContains(t, f.b.try(alice, "jobs %s", second).text(), "superseded")
		time.Sleep(takeover + 3*time.Minute)
		require.Len(t, f.starts("first"), 2)
		f.mendLinks()
		f.settle()
		f.awaitSameRecord()

		third := f.b.submit(alice, "--data session:%s -- sim third 1s", first)
		f.b.await(alice, third, "COMPLETED")
		for _, s := range []*site{f.a, f.b} {
			assert.Equal(t, "COMPLETED", s.phase(alice, second))
			for _, command := range []string{"jobs", "explain", "provenance"} {
				assert.Contains(t, oneLine(s.try(alice, "%s %s", command, second).text()), "an attempt of job "+first+" at b that was superseded", command)
				assert.NotContains(t, s.try(alice, "%s %s", command, third).text(), "that was superseded", command)
			}
			assert.Contains(t, s.try(alice, "provenance %s -o json", second).out, "Superseded attempt of job "+first)
		}
	})
}

func TestStorageIsKeptIfItsJobEndsBetweenAttempts(t *testing.T) {
	for name, end := range map[string]func(f *federation, id string){
		"cancelled": func(f *federation, id string) { f.a.do(alice, "cancel %s", id) },
		"given up": func(f *federation, id string) {
			f.a.addRule("closed", "memory.min > 1.0")
			time.Sleep(3 * time.Hour)
			f.a.await(alice, id, "FAILED")
		},
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, 1, func(t *testing.T, f *federation) {
				withStorage := func(meta map[string]any) func(map[string]any) {
					return func(r map[string]any) {
						r["storage"] = []any{map[string]any{"kind": "simple-storage", "meta": meta, "schedule": map[string]any{"available": map[string]any{"duration": "P2D"}}}}
						r["compute"].(map[string]any)["volumes"] = []any{map[string]any{"kind": "simple-volume-mount", "path": "/kept", "mode": "READWRITE", "resource": "kept"}}
					}
				}
				id := f.submitEdited(alice, "--memory 2 -- sim first 1s fail", withStorage(map[string]any{"name": "kept"}), "--retries 9")
				time.Sleep(50 * time.Second)
				end(f, id)
				var job struct {
					Storage []struct{ Meta struct{ UUID string } }
				}
				require.NoError(t, f.a.get(alice, "/sessions/"+id, &job))
				f.a.await(alice, f.submitEdited(alice, "-- sim second 1s", withStorage(map[string]any{"name": "kept", "uuid": job.Storage[0].Meta.UUID})), "COMPLETED")
			})
		})
	}
}
