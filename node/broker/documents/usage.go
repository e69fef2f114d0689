package documents

import (
	"math"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/node/store"
)

func viewUsage(u *despatch.Usage) *ivoa.Usage {
	if u == nil || u.CPUSeconds == nil && u.PeakMemoryBytes == 0 {
		return nil
	}
	view := &ivoa.Usage{Seconds: u.Seconds, CPUSeconds: u.CPUSeconds}
	if u.PeakMemoryBytes > 0 {
		view.PeakMemoryBytes = new(u.PeakMemoryBytes)
	}
	return view
}

// minInterval is the shortest interval, in seconds, over which CPU time says how many cores were busy.
const minInterval = 0.01

// ViewSessionUsage shows what a session has booked and used, with the samples of its last attempt.
func ViewSessionUsage(s *store.Session, samples []despatch.Sample) *ivoa.SessionUsage {
	machine := s.Plan.PerMachine()
	view := &ivoa.SessionUsage{
		Phase: s.Phase, Started: store.Instant(s.Attempt.Running), Usage: viewUsage(s.Attempt.Usage), Samples: []ivoa.UsageSample{},
		Booked: ivoa.Booked{Cores: machine.Cores, MemoryBytes: machine.Memory << 30, Machines: max(1, s.Plan.Machines)},
	}
	if view.Usage == nil {
		view.Reason = whyNoUsage(s)
		return view
	}
	var before despatch.Sample
	for _, sample := range samples {
		cores := (sample.CPUSeconds - before.CPUSeconds) / max(sample.Seconds-before.Seconds, minInterval)
		view.Samples = append(view.Samples, ivoa.UsageSample{Seconds: sample.Seconds, Cores: math.Round(cores*100) / 100, MemoryBytes: sample.MemoryBytes})
		before = sample
	}
	return view
}

func whyNoUsage(s *store.Session) string {
	switch {
	case s.Array != nil:
		return "Usage is measured for each run of the array."
	case s.Absent != nil:
		return "The job's site can't be reached."
	case s.Attempt.Running == 0 && !s.Attempt.Ended:
		return "The job has not run."
	case !s.Attempt.Ended:
		return "No measurement has arrived yet. Some sites don't measure usage."
	}
	return "Not measured: the job was too short, or its site doesn't measure usage."
}
