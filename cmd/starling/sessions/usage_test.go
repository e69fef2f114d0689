package sessions

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"starling/api/ivoa"
)

// measuredJob has completed after some seconds, in which it kept so many cores busy.
func measuredJob(cores, gib int64, seconds, busy float64, peakMiB int64, changes ...func(*ivoa.Session)) *ivoa.Session {
	began := time.Date(2026, 12, 1, 12, 0, 0, 0, time.UTC)
	s := &ivoa.Session{Phase: ivoa.SessionCompleted, Started: ivoa.At(began), Ended: ivoa.At(began.Add(time.Duration(seconds * float64(time.Second))))}
	s.Compute = &ivoa.SimpleComputeResource{Cores: ivoa.Exactly(cores), Memory: ivoa.Exactly(gib)}
	s.Usage = &ivoa.Usage{Seconds: seconds, CPUSeconds: new(busy * seconds)}
	if peakMiB > 0 {
		s.Usage.PeakMemoryBytes = new(peakMiB << 20)
	}
	for _, change := range changes {
		change(s)
	}
	return s
}

func TestUsageIsComparedWithWhatWasBooked(t *testing.T) {
	unmeasured := func(s *ivoa.Session) { s.Usage = nil }
	running := func(s *ivoa.Session) { s.Phase = ivoa.SessionRunning }
	failed := func(s *ivoa.Session) { s.Phase = ivoa.SessionFailed }
	waiting := func(s *ivoa.Session) { s.Phase, s.Started, s.Usage = ivoa.SessionWaiting, ivoa.Time{}, nil }
	machines := func(s *ivoa.Session) { s.Compute.(*ivoa.SimpleComputeResource).Machines = 4 }
	jobs := func(all ...*ivoa.Session) []*ivoa.Session { return all }
	for name, c := range map[string]struct {
		jobs        []*ivoa.Session
		text, flags string
	}{
		"too much memory":  {jobs(measuredJob(2, 4, 64, 1.875, 159)), "memory 159 MiB of 4 GiB, CPU 93 % of 2 cores", "--memory 1"},
		"one thread":       {jobs(measuredJob(16, 64, 64, 1.0625, 6<<10)), "memory 6.0 GiB of 64 GiB, CPU 6 % of 16 cores", "--cores 1 --memory 9"},
		"a good fit":       {jobs(measuredJob(2, 4, 64, 1, 2<<10)), "memory 2.0 GiB of 4 GiB, CPU 50 % of 2 cores", ""},
		"the defaults":     {jobs(measuredJob(1, 1, 3600, 0, 1)), "memory 1.0 MiB of 1 GiB, CPU 0 % of 1 core", ""},
		"trivial":          {jobs(measuredJob(8, 8, 0.25, 1, 0)), "too short to measure memory, CPU 12 % of 8 cores", ""},
		"CPU time alone":   {jobs(measuredJob(8, 8, 64, 2, 0)), "memory not measured, CPU 25 % of 8 cores", "--cores 2"},
		"failed":           {jobs(measuredJob(8, 8, 64, 1, 100, failed)), "memory 100 MiB of 8 GiB, CPU 12 % of 8 cores", ""},
		"running":          {jobs(measuredJob(8, 8, 64, 1, 100, running)), "memory 100 MiB of 8 GiB, CPU 12 % of 8 cores so far", ""},
		"several machines": {jobs(measuredJob(8, 8, 64, 1, 100, machines)), "memory 100 MiB of 8 GiB, CPU 12 % of 8 cores, on the first of 4 machines", ""},
		"not yet":          {jobs(measuredJob(8, 8, 64, 1, 100, running, unmeasured)), "no measurement yet", ""},
		"not there":        {jobs(measuredJob(8, 8, 64, 1, 100, unmeasured)), "not measured at this site", ""},
		"a short one":      {jobs(measuredJob(8, 8, 1, 1, 100, unmeasured)), "too short to measure", ""},
		"never started":    {jobs(measuredJob(8, 8, 64, 1, 100, waiting)), "", ""},
		"the largest run counts": {
			jobs(measuredJob(8, 16, 8, 2, 100), measuredJob(8, 16, 8, 1, 2<<10), measuredJob(8, 16, 8, 1, 100, unmeasured)),
			"memory up to 2.0 GiB of 16 GiB, CPU 18 % of 8 cores (2 of 3 runs measured)", "--cores 2 --memory 3",
		},
	} {
		u := usageOf(c.jobs...)
		assert.Equal(t, c.text, u.text(), name)
		if c.flags != "" {
			c.flags = "far more was booked than used; next time try " + c.flags
		}
		assert.Equal(t, c.flags, u.advice(c.jobs[0].Phase), name)
	}
}
