//go:build linux

package podagent

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"strconv"
	"strings"
	"time"
)

// measure plays the role Measure. root is the container's file system.
func measure(root fs.FS, requests io.Reader, answers io.Writer) error {
	for {
		if _, err := io.ReadFull(requests, make([]byte, 1)); err != nil {
			return nil // the executor has gone
		}
		cpu, memory, err := readCgroup(root)
		if err != nil {
			return err
		}
		own := counters(root, "proc/self/status")["RssAnon:"] << 10
		if _, err := fmt.Fprintln(answers, cpu.Nanoseconds(), max(0, memory-own)); err != nil {
			return err
		}
	}
}

// readCgroup returns the container's usage. Memory leaves out cached files, as with Docker.
func readCgroup(root fs.FS) (cpu time.Duration, memory int64, err error) {
	const dir = "sys/fs/cgroup/"
	if v2 := counters(root, dir+"memory.stat"); len(v2) > 0 {
		return time.Duration(counters(root, dir+"cpu.stat")["usage_usec"]) * time.Microsecond, v2["anon"] + v2["shmem"], nil
	}
	v1 := counters(root, dir+"memory/memory.stat")
	text, _ := fs.ReadFile(root, dir+"cpuacct/cpuacct.usage")
	if _, err := fmt.Sscan(string(text), &cpu); err != nil || len(v1) == 0 {
		return 0, 0, errors.New("the container's cgroup isn't in /sys/fs/cgroup")
	}
	return cpu, v1["total_rss"] + v1["total_shmem"], nil
}

// counters reads a file whose lines have a name and a number. A missing file has none.
func counters(root fs.FS, path string) map[string]int64 {
	text, _ := fs.ReadFile(root, path)
	all := map[string]int64{}
	for line := range strings.Lines(string(text)) {
		if fields := strings.Fields(line); len(fields) > 1 {
			all[fields[0]], _ = strconv.ParseInt(fields[1], 10, 64)
		}
	}
	return all
}
