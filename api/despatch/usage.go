package despatch

import (
	"errors"
	"fmt"
	"math"
	"slices"
)

// Usage is what the program of an attempt has really used so far. It is for the job's owner to read, and
// nothing is charged by it. Each report has all of it, and replaces the one before.
type Usage struct {
	// Seconds is how long the program had run at the last measurement.
	Seconds float64 `json:"seconds"`
	// CPUSeconds is the CPU time of all its processes until then. Nil: not measured.
	CPUSeconds *float64 `json:"cpuSeconds,omitempty"`
	// PeakMemoryBytes is the most that they had together. 0: not measured.
	PeakMemoryBytes int64 `json:"peakMemoryBytes,omitzero"`
	// Samples are in the order of time, and at most MaxSamples.
	Samples []Sample `json:"samples,omitempty"`
}

// Sample describes the interval since the sample before it.
type Sample struct {
	Seconds     float64 `json:"seconds"`     // since the program started
	CPUSeconds  float64 `json:"cpuSeconds"`  // likewise
	MemoryBytes int64   `json:"memoryBytes"` // the most within the interval
}

// MaxSamples is enough for a chart, and keeps a Usage below 10 kB.
const MaxSamples = 120

// maxSeconds bounds times, so that sums and quotients of them are numbers: a million cores for 30 years.
const maxSeconds = 1e15

// Add returns the usage with one more measurement.
func (u Usage) Add(s Sample) Usage {
	if u.CPUSeconds != nil { // the time of a process that has just ended is missing until its parent has waited for it
		s.CPUSeconds = max(s.CPUSeconds, *u.CPUSeconds)
	}
	s.Seconds = max(s.Seconds, u.Seconds)
	return Usage{
		Seconds: s.Seconds, CPUSeconds: &s.CPUSeconds, PeakMemoryBytes: max(u.PeakMemoryBytes, s.MemoryBytes),
		Samples: thin(append(slices.Clone(u.Samples), s)),
	}
}

// Then returns the usage of two programs that ran one after the other. Nil is a program that wasn't measured.
func (u *Usage) Then(next *Usage) *Usage {
	if u == nil {
		return next
	}
	if next == nil {
		return u
	}
	sum := &Usage{Seconds: u.Seconds + next.Seconds, PeakMemoryBytes: max(u.PeakMemoryBytes, next.PeakMemoryBytes)}
	if u.CPUSeconds == nil || next.CPUSeconds == nil {
		return sum
	}
	sum.CPUSeconds, sum.Samples = new(*u.CPUSeconds+*next.CPUSeconds), slices.Clone(u.Samples)
	for _, s := range next.Samples {
		sum.Samples = append(sum.Samples, Sample{u.Seconds + s.Seconds, *u.CPUSeconds + s.CPUSeconds, s.MemoryBytes})
	}
	sum.Samples = thin(sum.Samples)
	return sum
}

// thin merges samples, in place, into intervals of 1, 2, 4… seconds: the shortest of which MaxSamples cover them all.
func thin(samples []Sample) []Sample {
	if len(samples) == 0 {
		return nil
	}
	interval := 1.0
	for samples[len(samples)-1].Seconds >= interval*MaxSamples {
		interval *= 2
	}
	merged := samples[:1]
	for _, s := range samples[1:] {
		last := &merged[len(merged)-1]
		if math.Floor(s.Seconds/interval) != math.Floor(last.Seconds/interval) {
			merged = append(merged, s)
			continue
		}
		*last = Sample{s.Seconds, s.CPUSeconds, max(s.MemoryBytes, last.MemoryBytes)}
	}
	return merged
}

// Check says why a node would refuse the usage; nil: it wouldn't.
func (u *Usage) Check() error {
	if u == nil {
		return nil
	}
	between := func(low, value, high float64) bool { return low <= value && value <= high }
	if !between(0, u.Seconds, maxSeconds) || u.CPUSeconds != nil && !between(0, *u.CPUSeconds, maxSeconds) || u.PeakMemoryBytes < 0 {
		return errors.New("seconds, cpuSeconds or peakMemoryBytes is negative, or too large")
	}
	if len(u.Samples) > MaxSamples {
		return fmt.Errorf("there are %d samples; merge them into at most %d", len(u.Samples), MaxSamples)
	}
	var before Sample
	for i, s := range u.Samples {
		if !between(before.Seconds, s.Seconds, u.Seconds) || !between(before.CPUSeconds, s.CPUSeconds, maxSeconds) || s.MemoryBytes < 0 {
			return fmt.Errorf("sample %d is negative or out of order: seconds and cpuSeconds count from the start of the program, up to the usage's own seconds", i)
		}
		before = s
	}
	return nil
}
