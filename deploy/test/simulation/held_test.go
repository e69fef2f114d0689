package simulation

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"starling/api/ivoa"
)

// timedRequest has what only sbatch asks for, whose launcher the simulated machines can't run.
func timedRequest(name, tag, schedule string) string {
	return fmt.Sprintf(`{"executable": {"meta": {"name": %q}, "kind": %q, "command": ["sim", %q, "5s"], "environment": {"TAG": %[3]q}},
		"schedule": {%s},
		"storage": [{"kind": %q, "meta": {"name": "output"}}],
		"compute": {"kind": %q, "volumes": [{"kind": %q, "path": "/output", "mode": "READWRITE", "resource": "output"}]}}`,
		name, ivoa.KindProcess, tag, schedule, ivoa.KindSimpleStorage, ivoa.KindSimpleCompute, ivoa.KindSimpleVolume)
}

func (s *site) submitTimed(tag, schedule string) string {
	return s.do(alice, "run --detach -f %s", s.f.file(tag+".json", timedRequest(tag, tag, schedule)))
}

func TestAJobThatIsSubmittedHeldStartsOnlyWhenReleased(t *testing.T) {
	for name, c := range map[string]struct {
		members string
		starts  int
	}{"job": {"", 1}, "array": {`, "indices": "1-3"`, 3}, "successor": {`, "after": ["FIRST"]`, 1}} {
		for _, lost := range []bool{false, true} {
			t.Run(fmt.Sprintf("%s, site lost: %t", name, lost), func(t *testing.T) {
				simulate(t, 3, func(t *testing.T, f *federation) {
					members := strings.Replace(c.members, "FIRST", f.b.submit(alice, "--site %s -- sim first 5s", f.b.name), 1)
					id := f.a.submitTimed("held", fmt.Sprintf(`"timing": {"kind": %q%s}`, ivoa.KindHeldTiming, members))
					f.settle()
					if lost {
						f.isolate(f.a)
					}
					time.Sleep(pastTakeover(f.a))
					require.Empty(t, f.starts("held"))
					require.Contains(t, f.b.do(alice, "explain %s", id), "starling release")
					f.b.do(alice, "release %s", id)
					f.b.await(alice, id, "COMPLETED")
					require.Len(t, f.starts("held"), c.starts)
					f.b.do(alice, "rerun %s", id)
					require.Len(t, f.starts("held"), 2*c.starts, "a rerun isn't held")
				})
			})
		}
	}
}

func TestAJobWaitsForBothItsTimeAndItsPredecessor(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		began, first := time.Now(), f.a.submit(alice, "-- sim first 60s")
		submit := func(tag string, delay time.Duration) string {
			return f.a.submitTimed(tag, fmt.Sprintf(`"requested": {"start": "%s/P365D"}, "timing": {"kind": %q, "after": [%q]}`,
				began.Add(delay).UTC().Format(time.RFC3339), ivoa.KindArrayTiming, first))
		}
		early, late := submit("early", 10*time.Second), submit("late", 3*time.Minute)
		f.a.await(alice, early, "COMPLETED")
		require.WithinRange(t, time.Now(), began.Add(time.Minute), began.Add(2*time.Minute))
		f.a.await(alice, late, "COMPLETED")
		require.WithinRange(t, time.Now(), began.Add(3*time.Minute), began.Add(4*time.Minute))
	})
}

func TestAHeldJobStaysInTheQueueWhenItIsChanged(t *testing.T) {
	simulate(t, 1, func(t *testing.T, f *federation) {
		id := f.a.submit(alice, "--name fit --start now+1h -- sim fit 1s")
		f.a.do(alice, "hold %s", id)
		before := f.a.do(alice, "queue")
		f.a.do(alice, "change %s --memory 2", id)
		require.Equal(t, before, f.a.do(alice, "queue"))
		require.NotContains(t, f.a.do(carol, "queue"), "fit")
	})
}
