// Soak runs federations of one node and of five under load for an hour, or as long as it is
// told, and looks whether they give back what they took: memory, goroutines, open files.
//
//	go run ./deploy/test/soak -duration 1h bin/starling
//
// A short load first fills what fills once. Then the nodes rest until offers, keys and leases
// have lapsed, and what each has then is its level. After the load and the same rest it must
// have that again, and a line that is fitted through the samples of the load must not rise:
// what grows steadily for an hour grows for a year (level.go).
//
// What is on disk grows with the history, and that is no leak; how much each session takes is
// told.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"syscall"
	"time"

	"golang.org/x/sync/errgroup"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	duration := flag.Duration("duration", time.Hour, "of the load")
	flag.Parse()
	if flag.NArg() != 1 {
		fmt.Fprintln(os.Stderr, "usage: soak [-duration 1h] bin/starling")
		os.Exit(2)
	}
	if err := run(ctx, flag.Arg(0), *duration); err != nil {
		fmt.Fprintln(os.Stderr, "soak:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, program string, duration time.Duration) error {
	program, err := filepath.Abs(program)
	if err != nil {
		return err
	}
	dir, err := os.MkdirTemp("", "starling-soak-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	soaks := []*soak{{size: 1, duration: duration}, {size: 5, duration: duration}}
	group, ctx := errgroup.WithContext(ctx)
	for _, s := range soaks {
		group.Go(func() error { return s.run(ctx, program, dir) })
	}
	if err := group.Wait(); err != nil {
		return err
	}
	leaks := 0
	for _, s := range soaks {
		s.report(os.Stdout)
		leaks += len(s.leaks)
	}
	if leaks > 0 {
		return errors.New("not everything was given back")
	}
	return nil
}
