//go:build linux

package shim

import (
	"fmt"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"

	"starling/node/executor/shim/procs"
)

// overMemory reports whether a job uses more memory than it may. Memory that is only reserved,
// and mapped files on disk, don't count.
func (s *server) overMemory(j *job) bool {
	if j.Memory == 0 {
		return false
	}
	// The first sum counts shared pages once for each process. The exact one is expensive.
	return s.memory(j, resident) > j.Memory && s.memory(j, proportional) > j.Memory
}

// memory adds up what a job's processes and its files in memory use.
func (s *server) memory(j *job, of func(pid int) (private, shared uint64)) uint64 {
	var private, shared uint64
	s.visit(j, func(pid, depth int) {
		if depth >= j.Depth { // above, the sandbox may not be complete yet
			j.tmpfs.open(pid, j.Tmpfs)
		}
		p, s := of(pid)
		private, shared = private+p, shared+s
	})
	return private + max(shared, j.tmpfs.bytes()) // a mapped file of /dev/shm is in both
}

// resident is the anonymous and the shared memory that a process has mapped.
func resident(pid int) (private, shared uint64) {
	private, shared, _ = readSizes(fmt.Sprintf("/proc/%d/status", pid), "RssAnon:", "RssShmem:")
	return private, shared
}

// proportional is like resident, but divides each page among the processes that map it.
func proportional(pid int) (private, shared uint64) {
	private, shared, found := readSizes(fmt.Sprintf("/proc/%d/smaps_rollup", pid), "Pss_Anon:", "Pss_Shmem:")
	if !found { // an older kernel
		return resident(pid)
	}
	return private, shared
}

// readSizes reads two lines like "RssAnon: 12 kB" of a file in /proc, and returns bytes.
func readSizes(file, first, second string) (a, b uint64, found bool) {
	text, _ := procs.Read(file) // a process that is gone uses nothing
	size := func(name string) uint64 {
		_, rest, there := strings.Cut(string(text), "\n"+name)
		kib, _, _ := strings.Cut(rest, "kB")
		n, _ := strconv.ParseUint(strings.TrimSpace(kib), 10, 64)
		found = found || there
		return n << 10
	}
	a, b = size(first), size(second)
	return a, b, found
}

// tmpfsUsage measures a sandbox's file systems in memory. It keeps them open, so that they can
// still be measured when the job has ended.
type tmpfsUsage struct{ fds []int }

// open opens the file systems at the paths that a process sees, unless they are open.
func (t *tmpfsUsage) open(pid int, paths []string) {
	if len(t.fds) == len(paths) {
		return
	}
	for _, path := range paths {
		fd, err := unix.Open(fmt.Sprintf("/proc/%d/root%s", pid, path), unix.O_PATH|unix.O_DIRECTORY|unix.O_CLOEXEC, 0)
		if err != nil { // the process has ended; the next one will do
			t.close()
			return
		}
		t.fds = append(t.fds, fd)
	}
}

// inodeBytes is about how much of the kernel's memory an empty file takes.
const inodeBytes = 1 << 10

func (t *tmpfsUsage) bytes() (used uint64) {
	for _, fd := range t.fds {
		var fs unix.Statfs_t
		if unix.Fstatfs(fd, &fs) == nil && fs.Type == unix.TMPFS_MAGIC {
			used += (fs.Blocks-fs.Bfree)*uint64(fs.Bsize) + (fs.Files-fs.Ffree)*inodeBytes
		}
	}
	return used
}

func (t *tmpfsUsage) close() {
	for _, fd := range t.fds {
		unix.Close(fd)
	}
	t.fds = nil
}
