//go:build linux

package slurm

import (
	"slices"
	"strings"
	"time"
)

// fields reads a line of `scontrol --oneliner`. Of a key that is repeated, the first counts.
func fields(line string) map[string]string {
	all := map[string]string{}
	for word := range strings.FieldsSeq(line) {
		key, value, is := strings.Cut(word, "=")
		if _, known := all[key]; is && !known {
			all[key] = value
		}
	}
	return all
}

// partition is one of the cluster's.
type partition struct {
	name      string
	isDefault bool
	exclusive bool          // a job gets whole machines
	maxTime   time.Duration // 0: none
	maxMemory int64         // GiB of a machine; 0: all
	qos       string
}

// parsePartitions reads `scontrol show partitions`.
func parsePartitions(text string) (all []partition) {
	for line := range strings.Lines(text) {
		if f := fields(line); f["PartitionName"] != "" {
			all = append(all, partition{
				name: f["PartitionName"], isDefault: f["Default"] == "YES", maxTime: duration(f["MaxTime"]), qos: f["QoS"],
				maxMemory: number(f["MaxMemPerNode"]) >> 10,
				exclusive: f["OverSubscribe"] == "EXCLUSIVE" || f["Exclusive"] == "NODE" || f["Exclusive"] == "TOPO" || f["ExclusiveTopo"] == "YES", // a topology block is whole machines
			})
		}
	}
	return all
}

// reservation is a time in which some machines, or some of their cores, are kept for someone.
type reservation struct {
	name       string
	start, end time.Time
	// cores are the physical ones that it has of each machine; 0: all.
	cores map[string]int64
	// total is how many it has of all machines together, where Slurm doesn't say how they are
	// spread. Then cores are a guess.
	total int64
	// loose says that its jobs can run at other times too: it repeats, or is flexible.
	loose bool
}

var looseFlags = []string{"FLEX", "HOURLY", "DAILY", "WEEKDAY", "WEEKEND", "WEEKLY", "TIME_FLOAT"}

// parseReservations reads `scontrol show reservations`, given the physical cores of all machines.
func parseReservations(text string, physical map[string]int64) (all []reservation) {
	for line := range strings.Lines(text) {
		f := fields(line)
		r := reservation{name: f["ReservationName"], start: instant(f["StartTime"]), end: instant(f["EndTime"]), cores: map[string]int64{}}
		if r.name == "" || !r.start.Before(r.end) {
			continue
		}
		r.loose = slices.ContainsFunc(strings.Split(f["Flags"], ","), func(flag string) bool { return slices.Contains(looseFlags, flag) })
		var there int64
		for _, host := range expandHosts(f["Nodes"]) {
			r.cores[host], there = 0, there+physical[host]
		}
		if count := number(f["CoreCnt"]); count > 0 && count < there && !strings.Contains(line, "CoreIDs=") {
			r.total = count
			for host := range r.cores {
				r.cores[host] = max(1, physical[host]*count/there)
			}
		}
		for _, part := range strings.Split(line, " NodeName=")[1:] {
			host, _, _ := strings.Cut(part, " ")
			r.cores[host] = int64(len(numbers(fields(part)["CoreIDs"])))
		}
		all = append(all, r)
	}
	return all
}

// parseSettings reads `scontrol show config`.
func parseSettings(text string) map[string]string {
	all := map[string]string{}
	for line := range strings.Lines(text) {
		if key, value, is := strings.Cut(line, "="); is {
			all[strings.TrimSpace(key)] = strings.TrimSpace(value)
		}
	}
	return all
}
