package main

import (
	"fmt"
	"time"
)

// measure is something that a node must give back.
type measure struct {
	name string
	of   func(sample) int64
	// A node may have so much more than its level at the end, of it and on top of it.
	share float64
	slack int64
	// pooled is what it may keep for each other node, once it was needed.
	pooled int64
	text   func(int64) string
}

func number(n int64) string { return fmt.Sprint(n) }

// measures are all that is judged. What is in use after a collection is the truth about
// memory; what the process has of the kernel follows it, late and in large steps.
var measures = []measure{
	{"live heap", func(s sample) int64 { return s.Live }, 0.25, 8 << 20, 0, mib},
	{"anonymous memory", func(s sample) int64 { return s.Anonymous }, 0.5, 48 << 20, 0, mib},
	{"goroutines", func(s sample) int64 { return s.Goroutines }, 0, 15, 0, number},
	{"open files", func(s sample) int64 { return s.Files }, 0, 15, 2 * raftPool, number},
}

// raftPool is how many idle connections raft keeps to another node, and that one to this.
// A short load to warm up doesn't fill the pools.
const raftPool = 3

// allowed is by how much a node may rise whose level is so high.
func (m measure) allowed(level int64) int64 { return int64(m.share*float64(level)) + m.slack }

// most is what it may have at the end, beside so many others.
func (m measure) most(level int64, others int) int64 {
	return level + m.allowed(level) + m.pooled*int64(others)
}

// steady is how long a load must last for a line through its samples to tell anything.
const steady = 10 * time.Minute

// findLeaks compares what each node has at the end with its level, and looks for what
// has grown steadily.
func (s *soak) findLeaks() (leaks []string) {
	for _, node := range s.nodes {
		for _, m := range measures {
			level, final := s.told(m, s.level[node.Name]), s.told(m, s.final[node.Name])
			if most := m.most(level, s.size-1); final > most {
				leaks = append(leaks, fmt.Sprintf("%s: %s was %s, and is %s at the end; at most %s are allowed", node.Name, m.name, m.text(level), m.text(final), m.text(most)))
			}
			if rise := s.rise(node.Name, m); s.duration >= steady && rise > m.allowed(level) {
				leaks = append(leaks, fmt.Sprintf("%s: %s rose by %s during the load; at most %s are allowed", node.Name, m.name, m.text(rise), m.text(m.allowed(level))))
			}
		}
	}
	return leaks
}

// told is what a sample tells of a measure, whoever leads: from a leader so much is taken
// off as the leader had more than the others on average when the level was taken. It
// keeps a connection to each of them, and the lead may move meanwhile.
func (s *soak) told(m measure, one sample) int64 {
	if !one.Leads || m.share > 0 { // memory doesn't move with the lead
		return m.of(one)
	}
	var leads, follow, followers int64
	for _, at := range s.level {
		if at.Leads {
			leads = m.of(at)
			continue
		}
		follow, followers = follow+m.of(at), followers+1
	}
	if leads == 0 || followers == 0 {
		return m.of(one)
	}
	return m.of(one) - max(0, leads-follow/followers)
}

// rise is by how much the lines rise that are fitted through a node's samples, from the
// end of the load's first tenth, in which connections are opened and caches filled. What
// it has while it leads has a line of its own, as steep as the other.
func (s *soak) rise(node string, m measure) int64 {
	var lines [2][]point // while it follows, and while it leads
	var first, last float64
	for _, one := range s.samples {
		if one.Node != node || one.After <= s.duration/10 {
			continue
		}
		last = one.After.Seconds()
		if first == 0 {
			first = last
		}
		at := 0
		if one.Leads && m.share == 0 { // memory doesn't move with the lead
			at = 1
		}
		lines[at] = append(lines[at], point{last, float64(m.of(one))})
	}
	return int64(slope(lines[:]...) * (last - first))
}

type point struct{ x, y float64 }

// slope is that of the parallel lines with the least squares, one through each set of
// points.
func slope(lines ...[]point) float64 {
	var above, below float64
	for _, points := range lines {
		var mean point
		for _, p := range points {
			mean.x += p.x / float64(len(points))
			mean.y += p.y / float64(len(points))
		}
		for _, p := range points {
			above += (p.x - mean.x) * (p.y - mean.y)
			below += (p.x - mean.x) * (p.x - mean.x)
		}
	}
	if below == 0 {
		return 0
	}
	return above / below
}
