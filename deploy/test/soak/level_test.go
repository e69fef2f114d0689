package main

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"starling/deploy/test/launch"
)

// rested is a soak of one node, whose samples a test makes.
func rested(change func(minute int, s *sample)) *soak {
	usual := sample{Node: "a", Live: 5 << 20, Anonymous: 20 << 20, Goroutines: 80, Files: 40, Disk: map[string]int64{"state.db": 16 << 20}}
	s := &soak{
		duration: time.Hour, size: 1, nodes: []*launch.Member{{Name: "a"}},
		level: map[string]sample{"a": usual}, final: map[string]sample{"a": usual},
	}
	for minute := range 60 {
		one := usual
		one.After = time.Duration(minute) * time.Minute
		one.Goroutines += int64(minute % 7) // a load has its ups and downs
		one.Live += int64(minute%3) << 20
		if change != nil {
			change(minute, &one)
		}
		s.samples = append(s.samples, one)
	}
	return s
}

func TestWhatComesAndGoesIsNoLeak(t *testing.T) {
	assert.Empty(t, rested(nil).findLeaks())
}

func TestWhatDoesNotComeBackIsALeak(t *testing.T) {
	for name, leak := range map[string]func(*sample){
		"live heap was 5.0 MiB": func(s *sample) { s.Live = 30 << 20 },
		"anonymous memory was":  func(s *sample) { s.Anonymous = 200 << 20 },
		"goroutines was 80":     func(s *sample) { s.Goroutines = 120 },
		"open files was 40":     func(s *sample) { s.Files = 70 },
	} {
		s := rested(nil)
		final := s.final["a"]
		leak(&final)
		s.final["a"] = final
		leaks := s.findLeaks()
		require.Len(t, leaks, 1, name)
		assert.Contains(t, leaks[0], name)
	}
}

// What grows as long as the load lasts is a leak, even if it is gone at the end.
func TestWhatGrowsSteadilyIsALeak(t *testing.T) {
	for name, leak := range map[string]func(minute int, s *sample){
		"live heap rose":  func(minute int, s *sample) { s.Live += int64(minute) << 18 },
		"goroutines rose": func(minute int, s *sample) { s.Goroutines += int64(minute) / 2 },
		"open files rose": func(minute int, s *sample) { s.Files += int64(minute) / 2 },
	} {
		leaks := rested(leak).findLeaks()
		require.Len(t, leaks, 1, name)
		assert.Contains(t, leaks[0], name)
	}
}

// What is filled once, at the beginning, doesn't grow.
func TestTheFirstTenthIsNotFitted(t *testing.T) {
	s := rested(func(minute int, s *sample) {
		if minute < 6 {
			s.Live, s.Goroutines = 1<<20, 10
		}
	})
	assert.Empty(t, s.findLeaks())
}

// A leader has more connections than the others. That another leads at the end is no
// leak; that the leader has more than the leader had is.
func TestTheLeadMayMove(t *testing.T) {
	of := func(name string, leads bool, goroutines int64) sample {
		return sample{Node: name, Live: 5 << 20, Anonymous: 20 << 20, Goroutines: goroutines, Files: 40, Leads: leads}
	}
	s := &soak{
		duration: time.Hour, size: 3, nodes: []*launch.Member{{Name: "a"}, {Name: "b"}, {Name: "c"}},
		level: map[string]sample{"a": of("a", true, 90), "b": of("b", false, 60), "c": of("c", false, 60)},
		final: map[string]sample{"a": of("a", false, 62), "b": of("b", true, 93), "c": of("c", false, 61)},
	}
	for minute := range 60 {
		b := of("b", minute >= 30, 62)
		if b.Leads {
			b.Goroutines = 92
		}
		b.After = time.Duration(minute) * time.Minute
		s.samples = append(s.samples, b)
	}
	assert.Empty(t, s.findLeaks())
	s.final["b"] = of("b", true, 110)
	assert.Len(t, s.findLeaks(), 1)
	s.final["b"] = of("b", false, 90)
	assert.Len(t, s.findLeaks(), 1)
	s.final["b"] = of("b", false, 60)
	for i := range s.samples { // it grows whether it leads or not
		s.samples[i].Goroutines += int64(i) / 2
	}
	assert.Len(t, s.findLeaks(), 1)
}

// Raft's pools of connections are full after an hour, not after a minute.
func TestPoolsMayHaveFilled(t *testing.T) {
	s := rested(nil)
	s.size = 5
	for files, leaks := range map[int64]int{40 + 15 + 24: 0, 40 + 15 + 25: 1} {
		final := s.final["a"]
		final.Files = files
		s.final["a"] = final
		assert.Len(t, s.findLeaks(), leaks, "%d files", files)
	}
	s = rested(func(minute int, one *sample) { one.Files += int64(minute) / 3 })
	s.size = 5
	assert.Len(t, s.findLeaks(), 1, "they don't go on filling")
}

func TestParallelLinesAreFitted(t *testing.T) {
	assert.InDelta(t, 2, slope([]point{{0, 5}, {1, 7}, {2, 9}, {3, 11}}), 1e-9)
	assert.InDelta(t, 2, slope([]point{{0, 5}, {1, 7}}, nil, []point{{2, 90}, {3, 92}}), 1e-9)
	assert.Zero(t, slope([]point{{1, 0}, {1, 9}}))
	assert.Zero(t, slope())
}
