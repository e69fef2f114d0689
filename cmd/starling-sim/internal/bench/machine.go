package bench

import (
	"errors"
	"fmt"
	"os"
	"runtime"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

// machine describes this machine, as far as the figures depend on it.
func machine(dir string) string {
	flush := "unknown"
	if median, err := flushTime(dir); err == nil {
		flush = median.Round(10 * time.Microsecond).String()
	}
	load, _, _ := strings.Cut(read("/proc/loadavg"), " ")
	return fmt.Sprintf("%s, %d cores, load average %s, one fsync in %s", processor(), runtime.NumCPU(), load, flush)
}

func processor() string {
	for line := range strings.Lines(read("/proc/cpuinfo")) {
		if name, model, _ := strings.Cut(line, ":"); strings.TrimSpace(name) == "model name" {
			return strings.TrimSpace(model)
		}
	}
	return runtime.GOARCH
}

func read(path string) string {
	text, _ := os.ReadFile(path) // where it isn't there, less is said
	return string(text)
}

// flushTime is the median of appending 4 KiB and making them durable.
func flushTime(dir string) (time.Duration, error) {
	f, err := os.CreateTemp(dir, "starling-bench-")
	if err != nil {
		return 0, err
	}
	defer os.Remove(f.Name())
	defer f.Close()
	times := make([]time.Duration, 101)
	for i := range times {
		from := time.Now()
		if _, err := f.Write(make([]byte, 4096)); err != nil {
			return 0, err
		}
		if err := f.Sync(); err != nil {
			return 0, err
		}
		times[i] = time.Since(from)
	}
	slices.Sort(times)
	return times[len(times)/2], nil
}

// evict drops a file from the page cache, as a reboot would.
func evict(path string) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	return errors.Join(f.Sync(), unix.Fadvise(int(f.Fd()), 0, 0, unix.FADV_DONTNEED), f.Close())
}
