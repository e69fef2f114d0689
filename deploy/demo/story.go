package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"time"

	"starling/deploy/test/launch"
	"starling/deploy/test/terminal"
)

// story is what happens at the three sites.
type story struct {
	terminal.User
	*sites
}

// types has the user type at a site.
func (s story) types(ctx context.Context, at *launch.Member, arguments ...string) (string, error) {
	return s.Types(ctx, terminal.Site{Name: at.Name, URL: at.URL}, arguments...)
}

// looks is types for a command that shows less at a terminal than in a script.
func (s story) looks(ctx context.Context, at *launch.Member, arguments ...string) (string, error) {
	s.Brief = true
	return s.types(ctx, at, arguments...)
}

// tell tells it. A chapter that goes wrong is the end.
func (s story) tell(ctx context.Context) error {
	for _, chapter := range []struct {
		about string
		tell  func(context.Context) error
	}{
		{"Ask any site, and get offers from all.", s.offers},
		{"Data decide: uksrc has a cube of 100 GB, which the others would have to copy.", s.byCatalogue},
		{"A program goes to its data: Hubble's table of 1929 lies at jpsrc.", s.byData},
		{"Work moves: a job waits at uksrc, until spsrc becomes idle.", s.moves},
		{"All sites hold the same history, with what each attempt has cost.", s.oneRecord},
	} {
		fmt.Printf("\n== %s\n", chapter.about)
		if err := chapter.tell(ctx); err != nil {
			return err
		}
	}
	return nil
}

// offers asks what README.md asks first.
func (s story) offers(ctx context.Context) error {
	_, err := s.looks(ctx, s.Nodes[0], "offers", "--cores", "4", "--for", "8h")
	return err
}

// byCatalogue names data as their catalogue does.
func (s story) byCatalogue(ctx context.Context) error {
	_, err := s.looks(ctx, s.Nodes[1], "offers", "--data", "sky:cube.fits", "--for", "10m")
	return err
}

// byData asks at one site, runs at another, and fetches the result by way of the first.
func (s story) byData(ctx context.Context) error {
	if _, err := s.types(ctx, s.Nodes[0], "run", "-f", "request.yaml", "--placement", "data-local", "--download", "results"); err != nil {
		return err
	}
	const result = "results/output/hubble.txt"
	text, err := os.ReadFile(filepath.Join(s.Dir, result))
	if err != nil {
		return fmt.Errorf("read the result: %w", err)
	}
	fmt.Printf("\n%s:\n", result)
	return terminal.Print(text)
}

// moves fills two sites, queues a job at the one that will be free first, and frees the other.
func (s story) moves(ctx context.Context) error {
	uksrc, spsrc := s.Nodes[0], s.Nodes[1]
	for _, arguments := range [][]string{
		{"run", "--detach", "--name", "first", "--site", uksrc.Name, "--cores", "8", "--for", "1h", "--", "sleep", "3600"},
		{"run", "--detach", "--name", "second", "--site", spsrc.Name, "--cores", "8", "--for", "3h", "--", "sleep", "3600"},
		{"run", "--detach", "--name", "mover", "--placement", "fastest", "--cores", "6", "--for", "10m", "--", "echo", "moved"},
		{"queue", "--site", uksrc.Name},
		{"cancel", "second"},
		{"wait", "mover"},
	} {
		if _, err := s.types(ctx, uksrc, arguments...); err != nil {
			return err
		}
	}
	explained, err := s.looks(ctx, uksrc, "explain", "mover")
	if err != nil {
		return err
	}
	if !strings.Contains(strings.Join(strings.Fields(explained), " "), "moved from uksrc to spsrc") {
		return errors.New("the job hasn't moved from uksrc to spsrc")
	}
	if _, err := s.types(ctx, uksrc, "cancel", "first"); err != nil {
		return err
	}
	return s.idle(ctx, uksrc)
}

// oneRecord shows the record at one site, and compares it with the others'.
func (s story) oneRecord(ctx context.Context) error {
	if err := s.same(ctx, "/history"); err != nil {
		return err
	}
	if err := s.same(ctx, "/accounts"); err != nil {
		return err
	}
	if _, err := s.types(ctx, s.Nodes[2], "history"); err != nil {
		return err
	}
	fmt.Println("\nuksrc, spsrc and jpsrc have been asked for their history and their accounts:\nthey are the same. To try your own commands there, run `make demo-sites`.")
	return nil
}

// same waits until all sites answer the same.
func (s story) same(ctx context.Context, path string) error {
	for {
		answers := make([]map[string]any, len(s.Nodes))
		for i, m := range s.Nodes {
			if err := m.Get(ctx, path, &answers[i]); err != nil {
				return err
			}
		}
		if reflect.DeepEqual(answers[0], answers[1]) && reflect.DeepEqual(answers[0], answers[2]) {
			return nil
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("the sites do not tell the same at %s: %w", path, ctx.Err())
		case <-time.After(50 * time.Millisecond):
		}
	}
}
