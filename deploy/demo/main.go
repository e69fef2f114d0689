// Command demo shows the main job of Starling on three sites: it starts a node for
// each, serves the data and the program of the Hubble example over HTTP as one site's
// storage, asks for offers, and runs jobs: one goes to its data, and one moves to a site that has become idle.
// All sites then tell the same of what ran and what it cost.
//
// It runs the starling binary as users at the sites would, prints each command before
// it runs it, takes ports that are free, and leaves nothing behind.
//
// With -sites it only starts the sites, for the reader's own commands, and keeps them until it is interrupted.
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

	"starling/deploy/test/terminal"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM, syscall.SIGHUP)
	defer stop()
	sitesOnly := flag.Bool("sites", false, "only start the sites, and keep them running until Ctrl-C")
	flag.Parse()
	if flag.NArg() != 2 {
		fmt.Fprintln(os.Stderr, "usage: demo [-sites] STARLING-BINARY EXAMPLES-DIRECTORY")
		os.Exit(2)
	}
	if err := demo(ctx, flag.Arg(0), flag.Arg(1), *sitesOnly); err != nil {
		fmt.Fprintln(os.Stderr, "demo:", err)
		os.Exit(1)
	}
}

func demo(ctx context.Context, binary, examples string, sitesOnly bool) (err error) {
	interrupted := ctx.Done()
	// However slow the machine, the start and the story end by themselves.
	ctx, cancel := context.WithTimeout(ctx, 5*time.Minute)
	defer cancel()
	dir, err := os.MkdirTemp("", "starling-demo-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	if binary, err = filepath.Abs(binary); err != nil {
		return err
	}
	hubble := filepath.Join(examples, "hubble")
	data, err := serveFiles(hubble)
	if err != nil {
		return err
	}
	defer data.Close()
	if err := writeWithData(filepath.Join(hubble, "request.yaml"), filepath.Join(dir, "request.yaml"), data.url); err != nil {
		return err
	}
	var configurations []string
	for _, name := range []string{"uksrc", "spsrc", "jpsrc"} {
		configurations = append(configurations, filepath.Join(examples, "sites", name+".yaml"))
	}
	all, err := startSites(ctx, binary, dir, configurations, data.url)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, all.stop()) }()
	if sitesOnly {
		fmt.Println("\nThe sites run until you press Ctrl-C, which also deletes their jobs and files.")
		fmt.Println("Open a site's address in a browser, or paste this line into another terminal:")
		fmt.Printf("\n    export STARLING_NODE=%s PATH=\"%s:$PATH\"\n", all.Nodes[0].URL, filepath.Dir(binary))
		<-interrupted
		return nil
	}
	return story{terminal.User{Binary: binary, Dir: dir}, all}.tell(ctx)
}
