//go:build docker

package containers

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"starling/deploy/test/launch"
)

// federation is the cluster of all tests, and program what its images are made of.
var (
	federation *launch.Cluster
	program    string
)

// laboratory is the site whose executor runs containers; those of the others run programs.
const laboratory = "cansrc"

func TestMain(m *testing.M) {
	status, err := withCluster(m.Run)
	if err != nil {
		fmt.Fprintln(os.Stderr, "the tests in containers:", err)
		status = 1
	}
	os.Exit(status)
}

// withCluster makes five sites, runs the tests with them, and removes everything, also where
// somebody presses Ctrl-C or the tests take too long.
func withCluster(tests func() int) (status int, err error) {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	const most = 12 * time.Minute // less than `go test` has, which would leave the containers behind
	ctx, cancel := context.WithTimeout(ctx, most)
	defer cancel()
	dir, err := os.MkdirTemp("", "starling-containers-")
	if err != nil {
		return 1, err
	}
	defer os.RemoveAll(dir)
	program = filepath.Join(dir, "starling")
	if err := launch.Build(ctx, program); err != nil {
		return 1, err
	}
	images, err := launch.BuildImages(ctx, program)
	if err != nil {
		return 1, err
	}
	defer func() { err = errors.Join(err, images.Remove(context.WithoutCancel(ctx))) }()
	const programs = 11 // five nodes, as many executors, the issuer
	restore, err := launch.Favour(programs)
	if err != nil {
		return 1, err
	}
	defer func() { err = errors.Join(err, restore()) }()
	// Lost work is noticed soon, and sites that are asked for offers have the time to answer.
	set := map[string]string{"sessions.lease": "15s", "placement.deadline": "20s"}
	if federation, err = launch.NewCluster(ctx, launch.ClusterOptions{Images: images, Set: set}); err != nil {
		return 1, err
	}
	defer func() { err = errors.Join(err, federation.Remove(context.WithoutCancel(ctx))) }()
	federation.Site(laboratory).Containers = true
	if err := federation.Up(ctx); err != nil {
		return 1, err
	}
	done := make(chan int, 1)
	go func() { done <- tests() }()
	select {
	case status = <-done:
		return status, nil
	case <-ctx.Done():
		return 1, fmt.Errorf("ended before they were done: %w", ctx.Err())
	}
}
