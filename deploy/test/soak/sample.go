package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"time"

	"starling/api/client"
	"starling/deploy/test/launch"
)

// sample is what a node has at one instant.
type sample struct {
	Node  string
	After time.Duration // since the load began
	// Live is what the collector found in use when it last came, in bytes:
	// the heap at which it comes again, less the growth that GOGC allows.
	Live int64
	// Anonymous is the resident memory of the process that is no file's. What bbolt
	// maps of its files is the kernel's to give and take.
	Anonymous  int64
	Goroutines int64
	Files      int64            // open
	Leads      bool             // the log
	Disk       map[string]int64 // bytes of each file and directory of the data
}

func mib(bytes int64) string { return fmt.Sprintf("%.1f MiB", float64(bytes)/(1<<20)) }

// take takes a sample of a node.
func take(ctx context.Context, m *launch.Member) (sample, error) {
	s := sample{Node: m.Name, Disk: map[string]int64{}}
	metrics, err := scrape(ctx, m.URL)
	if err != nil {
		return s, err
	}
	s.Live = int64(metrics["go_memstats_next_gc_bytes"] / (1 + metrics["go_gc_gogc_percent"]/100))
	s.Goroutines = int64(metrics["go_goroutines"])
	s.Leads = metrics["starling_log_leads"] == 1
	if s.Goroutines == 0 || s.Live == 0 {
		return s, errors.New("/metrics doesn't tell how many goroutines there are, and how large the heap")
	}
	process := fmt.Sprintf("/proc/%d/", m.Pid())
	open, err := os.ReadDir(process + "fd")
	if err != nil {
		return s, err
	}
	s.Files = int64(len(open))
	status, err := os.ReadFile(process + "status")
	if err != nil {
		return s, err
	}
	for line := range strings.Lines(string(status)) {
		var kib int64
		if n, _ := fmt.Sscanf(line, "RssAnon: %d kB", &kib); n == 1 {
			s.Anonymous = kib << 10
		}
	}
	return s, s.measure(m.Data)
}

// measure adds up what lies below each entry of a data directory.
func (s *sample) measure(data string) error {
	return filepath.WalkDir(data, func(path string, entry fs.DirEntry, err error) error {
		if errors.Is(err, fs.ErrNotExist) {
			return nil // it was removed meanwhile
		}
		if err != nil || entry.IsDir() {
			return err
		}
		info, err := entry.Info()
		if errors.Is(err, fs.ErrNotExist) {
			return nil
		}
		if err != nil {
			return err
		}
		below, _ := filepath.Rel(data, path)
		top, _, _ := strings.Cut(below, string(filepath.Separator))
		s.Disk[top] += info.Size()
		return nil
	})
}

// scrape reads a node's metrics that have no labels.
func scrape(ctx context.Context, url string) (map[string]float64, error) {
	api := client.Plain{Base: url, HTTP: &http.Client{Transport: &http.Transport{DisableKeepAlives: true}}, Timeout: 10 * time.Second}
	text, err := api.Expect(ctx, http.StatusOK, http.MethodGet, "/metrics", nil)
	if err != nil {
		return nil, err
	}
	found := map[string]float64{}
	for line := range strings.Lines(string(text)) {
		var name string
		var value float64
		if n, _ := fmt.Sscanf(line, "%s %g", &name, &value); n == 2 {
			found[name] = value
		}
	}
	return found, nil
}
