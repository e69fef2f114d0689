package main

import (
	"context"
	"fmt"
	"io"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"text/tabwriter"
	"time"

	"starling/deploy/test/faults/load"
	"starling/deploy/test/launch"
	"starling/federation/backoff"
)

const (
	warmUp = time.Minute
	// rest is until the collector has come, which it does every two minutes at least.
	rest  = 2*time.Minute + 30*time.Second
	every = 10 * time.Second // a sample is taken
)

// soak is one federation that is soaked.
type soak struct {
	size     int
	duration time.Duration
	nodes    []*launch.Member

	samples      []sample
	level, final map[string]sample // of each node, before the load and after it
	figures      load.Figures
	leaks        []string
}

func (s *soak) run(ctx context.Context, program, dir string) error {
	defer func() {
		for _, m := range s.nodes {
			m.Kill()
		}
	}()
	sites, err := s.start(ctx, program, filepath.Join(dir, fmt.Sprint(s.size)))
	if err != nil {
		return err
	}
	if err := s.load(ctx, sites, warmUp, 1); err != nil {
		return fmt.Errorf("warm %d nodes up: %w", s.size, err)
	}
	if s.level, err = s.rested(ctx); err != nil {
		return err
	}
	sampling, stop := context.WithCancel(ctx)
	var sampler sync.WaitGroup
	sampler.Go(func() { s.keepSampling(sampling) })
	err = s.load(ctx, sites, s.duration, 2)
	stop()
	sampler.Wait()
	if err != nil {
		return fmt.Errorf("load %d nodes: %w", s.size, err)
	}
	if s.final, err = s.rested(ctx); err != nil {
		return err
	}
	s.leaks = s.findLeaks()
	for _, m := range s.nodes {
		if err := m.Stop(time.Minute); err != nil { // an hour's figures are not thrown away for that
			why, _, _ := strings.Cut(err.Error(), "\n")
			s.leaks = append(s.leaks, fmt.Sprintf("%s: %s", m.Name, why))
		}
	}
	return nil
}

// start has the nodes make a federation. What they hold for somebody lapses within seconds,
// and what lapsed is forgotten soon.
func (s *soak) start(ctx context.Context, program, dir string) (sites []load.Site, err error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, err
	}
	flags := []string{
		"--executors", "", "--log-level", "warn", "--set", "offers.holdTime=20s", "--set", "sessions.offerRetention=30s",
		"--set", "offers.holdGroupsPerUser=1000", "--set", "uploads.retention=1m", "--set", "sessions.lease=20s",
	}
	f, err := launch.NewFederation(program, dir, s.size, flags...)
	if err != nil {
		return nil, err
	}
	if s.size == 1 { // alone, it has neither gossip nor voters
		if f.Nodes[0].Node, err = launch.NewNode(program, "a", filepath.Join(dir, "a"), flags...); err != nil {
			return nil, err
		}
	}
	for _, m := range f.Nodes {
		if err := m.Start(); err != nil {
			return nil, err
		}
		s.nodes = append(s.nodes, m)
		if err := m.Ready(ctx); err != nil {
			return nil, err
		}
		client := &http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: 32, IdleConnTimeout: 10 * time.Second}}
		sites = append(sites, load.Development(m.Name, m.URL, m.Data, client))
	}
	return sites, nil
}

// load has users come for a while, and waits until all that they wanted has ended.
func (s *soak) load(ctx context.Context, sites []load.Site, lasting time.Duration, seed uint64) error {
	l, err := load.Start(ctx, load.Options{Sites: sites, Seed: seed, Rate: 12, Pace: time.Second, Forget: true})
	if err != nil {
		return err
	}
	backoff.Sleep(ctx, lasting)
	ending, cancel := context.WithTimeout(ctx, 2*time.Minute)
	defer cancel()
	_, err = l.Stop(ending)
	s.figures = l.Figures()
	return err
}

// rested waits until nothing is left of the load but what is kept, and takes a sample of each
// node.
func (s *soak) rested(ctx context.Context) (map[string]sample, error) {
	backoff.Sleep(ctx, rest)
	last := map[string]sample{}
	for _, m := range s.nodes {
		one, err := take(ctx, m)
		if err != nil {
			return nil, err
		}
		last[m.Name] = one
	}
	return last, nil
}

// keepSampling takes samples of all nodes until it is told to stop. One that can't be taken is
// left out.
func (s *soak) keepSampling(ctx context.Context) {
	began := time.Now()
	for backoff.Sleep(ctx, every) {
		for _, m := range s.nodes {
			if one, err := take(ctx, m); err == nil {
				one.After = time.Since(began)
				s.samples = append(s.samples, one)
			}
		}
	}
}

// report tells what each node had, and what leaked.
func (s *soak) report(to io.Writer) {
	fmt.Fprintf(to, "\n%d nodes: %s\n\n", s.size, s.figures)
	table := tabwriter.NewWriter(to, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "node\tmeasure\tlevel\trise\tend")
	for _, node := range s.nodes {
		for _, m := range measures {
			level, final := s.told(m, s.level[node.Name]), s.told(m, s.final[node.Name])
			fmt.Fprintf(table, "%s\t%s\t%s\t%s\t%s\n", node.Name, m.name, m.text(level), m.text(s.rise(node.Name, m)), m.text(final))
		}
	}
	table.Flush()
	first, sessions := s.nodes[0].Name, int64(max(1, s.figures.Answered[load.Complete]))
	for _, file := range slices.Sorted(maps.Keys(s.final[first].Disk)) {
		grown := s.final[first].Disk[file] - s.level[first].Disk[file]
		fmt.Fprintf(to, "%s of %s grew by %d bytes for each session\n", file, first, grown/sessions)
	}
	for _, leak := range s.leaks {
		fmt.Fprintln(to, "LEAK:", leak)
	}
}
