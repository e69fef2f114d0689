// Faults hurts a federation of five sites in containers while users and executors are at
// work (package load), and then checks from outside whether every promise was kept (package
// check).
//
//	go run ./deploy/test/faults                       all faults, in an order of chance
//	go run ./deploy/test/faults -seed 7 kill-leader   these, with the draws of that seed
//	go run ./deploy/test/faults -round-trip 300ms -loss 0.0001   as between continents
//
// After each fault (faults.go) the run goes on when the sites are one federation again. It
// never waits for a time, but for what must come true. If a promise was broken, logs, data and
// the record of all requests are kept.
//
// It shows what deploy/test/simulation can't: real signals, a frozen process, the kernel's TCP with TLS, a file system that is
// full, and real programs that pass files between sites. Combinations of features and faults belong to the simulation.
//
// It needs root, a Docker engine, iptables and nsenter, and what deploy/cluster needs.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"starling/deploy/test/far"
	"starling/deploy/test/faults/check"
	"starling/deploy/test/faults/load"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	seed := flag.Uint64("seed", 0, "of all that is drawn; 0: another one each time")
	var distance far.Distance
	flag.DurationVar(&distance.RoundTrip, "round-trip", 0, "between the nodes")
	flag.Float64Var(&distance.Loss, "loss", 0, "the share of the packets between the nodes that are lost")
	flag.Usage = func() {
		fmt.Fprintf(os.Stderr, "usage: faults [-seed N] [-round-trip TIME] [-loss SHARE] [fault...]\n\nThe faults are %s.\n", strings.Join(slices.Sorted(maps.Keys(faults)), ", "))
	}
	flag.Parse()
	if *seed == 0 {
		*seed = rand.Uint64N(1_000_000)
	}
	if err := run(ctx, *seed, distance, flag.Args()); err != nil {
		fmt.Fprintln(os.Stderr, "faults:", err)
		os.Exit(1)
	}
}

// run has a federation bear some faults, all if none is named.
func run(ctx context.Context, seed uint64, distance far.Distance, names []string) (err error) {
	random := rand.New(rand.NewPCG(seed, 0))
	for _, name := range names {
		if faults[name] == nil {
			return fmt.Errorf("there is no fault %q: they are %s", name, strings.Join(slices.Sorted(maps.Keys(faults)), ", "))
		}
	}
	if len(names) == 0 {
		names = slices.Sorted(maps.Keys(faults))
		random.Shuffle(len(names), func(i, j int) { names[i], names[j] = names[j], names[i] })
	}
	if slices.Contains(names, loseSite) {
		names = append(slices.DeleteFunc(names, func(name string) bool { return name == loseSite }), loseSite)
	}
	began := time.Now()
	say := func(format string, values ...any) {
		fmt.Printf("%5.1fs  %s\n", time.Since(began).Seconds(), fmt.Sprintf(format, values...))
	}
	say("seed %d: %s", seed, strings.Join(names, ", "))
	f, err := begin(ctx, random, distance)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, f.end(context.WithoutCancel(ctx), err != nil)) }()
	say("five sites are up")
	if f.load, err = load.Start(ctx, load.Options{Sites: f.asUsersSeeThem(), Seed: seed, Rate: 60, Pace: 200 * time.Millisecond, ChainInterval: 3 * time.Second}); err != nil {
		return err
	}
	for _, name := range names {
		if err = f.bear(ctx, name, say); err != nil {
			err = fmt.Errorf("%s: %w", name, err)
			break
		}
	}
	return errors.Join(err, f.verify(ctx, say))
}

// bear has the federation bear a fault and recover.
func (f *federation) bear(ctx context.Context, name string, say func(string, ...any)) error {
	ctx, cancel := context.WithTimeoutCause(ctx, patience, fmt.Errorf("not over after %s", patience))
	defer cancel()
	if err := f.load.GoesOn(ctx); err != nil {
		return err
	}
	did, err := faults[name](ctx, f)
	if err != nil {
		return err
	}
	healed := time.Now()
	if err := f.settled(ctx); err != nil {
		return fmt.Errorf("%s, and didn't recover: %w", did, err)
	}
	say("%s: %s; one federation again after %.1f s", name, did, time.Since(healed).Seconds())
	return nil
}

// verify ends the load, and holds the sites to all that was said.
func (f *federation) verify(ctx context.Context, say func(string, ...any)) error {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	record, err := f.load.Stop(ctx)
	say("%s", f.load.Figures())
	if err == nil && f.lost != nil {
		record.Loss.Ended, err = endedAt(f.lost, record.Accepted())
	}
	if text, err := json.Marshal(record); err == nil {
		_ = os.WriteFile(filepath.Join(f.Dir, "record.json"), text, 0o600)
	}
	if err != nil {
		return err
	}
	if err := f.dropDistance(); err != nil { // the check makes thousands of requests, one after the other
		return err
	}
	found, err := check.Promises(ctx, f.asUsersSeeThem(), record, f.cuts...)
	if err != nil {
		return err
	}
	for _, what := range slices.Sorted(maps.Keys(found.Looked)) {
		fmt.Printf("%8d %s\n", found.Looked[what], what)
	}
	if len(found.Broken) > 0 {
		return errors.New("promises were broken:\n" + strings.Join(found.Broken, "\n"))
	}
	say("all promises were kept")
	return nil
}
