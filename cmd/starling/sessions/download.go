package sessions

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"time"

	"starling/api/client"
	"starling/api/ivoa"
	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/display"
	"starling/federation/backoff"
	"starling/node/data/transfer"
	"starling/node/data/tree"
)

// finalResults finds the results of an attempt; "": of the last. A session that is cancelled has
// ended before its program has saved its work: that is waited for.
func finalResults(a *cli.App, ctx context.Context, c *client.Client, id, attempt string) (*client.Results, error) {
	poll := backoff.Backoff{Min: firstLook, Max: time.Second}
	for {
		results, err := c.Results(ctx, id, attempt)
		if err != nil || !results.Open {
			return results, err
		}
		session, err := c.Session(ctx, id)
		if err != nil || !client.Terminal(session.Phase) {
			return results, err
		}
		if poll.Peek() == 4*firstLook {
			cli.Say(a.Err, "waiting for the program to stop and for its files to be saved")
		}
		if err := a.Sleep(ctx, poll.Next()); err != nil {
			return nil, err
		}
	}
}

// download fetches all that a session has written.
func download(a *cli.App, ctx context.Context, c *client.Client, id, attempt, dir string) error {
	results, err := finalResults(a, ctx, c, id, attempt)
	if err != nil || results.Empty() {
		if s, unknown := c.Session(ctx, id); unknown == nil && neverRan(s) {
			return errNeverRan(id, s.Phase)
		}
	}
	switch {
	case err != nil:
		return err
	case results.Empty() && results.Open:
		return fmt.Errorf("job %s has not ended, and has no files yet; `starling wait %s` waits for it", id, id)
	case results.Empty():
		cli.Say(a.Err, "job %s has no files", id)
		return nil
	case results.Open:
		cli.Say(a.Err, "job %s has not ended: these are its files so far", id)
	}
	return (&downloader{app: a, dir: dir, place: withoutUploads(ctx, results)}).run(ctx, results)
}

// neverRan reports whether a job has ended without an attempt.
func neverRan(s *ivoa.Session) bool {
	return client.Terminal(s.Phase) && s.Phase != ivoa.SessionCompleted && s.Started.IsZero() && len(s.Connectors) == 0 && s.ResultsLost() == ""
}

func errNeverRan(id string, phase ivoa.SessionPhase) error {
	return fmt.Errorf("job %s is %s and never ran, so it has no files; `starling explain %[1]s` says why", id, phase)
}

// errUnknownEnd is nil unless the site of a job that was under way is unreachable.
func errUnknownEnd(s *ivoa.Session, id string) error {
	if why := s.Unreachable(); why != "" {
		return fmt.Errorf("it isn't known whether job %s has ended: %s", id, why)
	}
	return nil
}

// downloader writes results into a directory, and reports on it. It goes on after an entry fails.
type downloader struct {
	app *cli.App
	dir string
	// place says where below dir an entry belongs; "": nowhere. Without it, all keep their paths.
	place func(*tree.Writer, *tree.Entry) string
	// staged says that the files are of use only if all arrive, and that its caller reports on them.
	staged bool

	line             *display.Progress
	done             tree.Totals
	progress         *display.Transfer
	failed           int
	partial, outside []string // directories that lack unchanged files; links that lead elsewhere
}

const (
	// maxSaid is how many files get a line each, and how many failures.
	maxSaid = 50
	// maxUnanswered is how many files in a row may get no answer before the node counts as away.
	maxUnanswered = 2
)

func (d *downloader) run(ctx context.Context, results *client.Results) error {
	into, err := tree.NewWriter(d.dir)
	if err != nil {
		return fmt.Errorf("save the files: %w", err)
	}
	d.line = d.app.NewProgress()
	d.progress = display.NewTransfer(d.line, time.Now, "fetching", results.TotalBytes)
	fetcher := results.Download(into, d.progress)
	err = d.fetchAll(ctx, results, fetcher)
	fetcher.Close()
	d.line.Clear()
	if err = errors.Join(err, into.Close()); err != nil || d.staged {
		return err
	}
	return d.report()
}

func (d *downloader) fetchAll(ctx context.Context, results *client.Results, fetcher *transfer.Download) (unlisted error) {
	wanted := func(yield func(tree.Entry, string) bool) {
		for e, err := range results.Entries(ctx) {
			if err != nil {
				unlisted = fmt.Errorf("the download is incomplete: %w", err)
				return
			}
			path := filepath.Clean(e.Path)
			if d.place != nil {
				path = d.place(fetcher.Into, &e)
			}
			if path != "" && !yield(e, path) {
				return
			}
		}
	}
	unanswered := 0
	err := fetcher.FetchAll(ctx, wanted, func(e tree.Entry, path string, err error) error {
		switch {
		case ctx.Err() != nil:
			return ctx.Err()
		case err == nil:
			d.fetched(e, path)
			unanswered = 0
			return nil
		case d.staged:
			return fmt.Errorf("download %s: %w", tree.Printable(e.Name()), tree.Cause(err))
		}
		d.fail(e, err)
		if errors.As(err, new(*client.Unreachable)) || errors.Is(err, transfer.ErrStalled) {
			unanswered++
		}
		if unanswered == maxUnanswered {
			return errors.New("the download is incomplete; `starling files` with the same directory resumes it")
		}
		return nil
	})
	return cmp.Or(err, unlisted)
}

func (d *downloader) fetched(e tree.Entry, path string) {
	d.done.Add(e)
	if e.Kind == tree.File {
		d.progress.Rename("fetching, " + display.Many(int(d.done.Files), "file") + " done")
	}
	here := display.Clean(filepath.Join(d.dir, tree.Printable(path)))
	switch {
	case e.Partial && (len(d.partial) == 0 || !tree.Within(here, d.partial[len(d.partial)-1])):
		d.partial = append(d.partial, here)
	case e.Kind == tree.Link && !tree.StaysInside(tree.Entry{Path: path, Target: e.Target}):
		d.outside = append(d.outside, here)
	case d.staged || e.Kind != tree.File || d.done.Files > maxSaid:
	case e.SHA256 == "":
		d.line.Say(fmt.Sprintf("%s  %s, it has no checksum", here, display.Size(e.Size)))
	default:
		d.line.Say(fmt.Sprintf("%s  %s, checksum verified", here, display.Size(e.Size)))
	}
}

func (d *downloader) fail(e tree.Entry, err error) {
	if errors.Is(err, tree.ErrEscapes) {
		err = fmt.Errorf("it would be written outside %s", d.dir)
	}
	if d.failed++; d.failed <= maxSaid {
		d.line.Say(fmt.Sprintf("%s is not saved: %v", tree.Printable(e.Name()), tree.Cause(err)))
	}
}

func (d *downloader) report() error {
	if d.done.Files > maxSaid {
		cli.Say(d.app.Err, "… in all %s, %s, in %s", display.Many(int(d.done.Files), "file"), display.Size(d.done.Bytes), d.dir)
	}
	if len(d.partial) > 0 {
		cli.Say(d.app.Err, "these downloads are partial: %s. Uploaded files that the job left unchanged are not fetched; `starling run --workdir . --sync` writes the changes into the original directory", display.Some(d.partial, 5))
	}
	tellOutside(d.app, d.outside)
	if d.failed > 0 {
		return fmt.Errorf("%d of the results could not be saved", d.failed)
	}
	return nil
}

func tellOutside(a *cli.App, links []string) {
	if len(links) > 0 {
		cli.Say(a.Err, "these links lead out of the results, and their targets are not fetched: %s", display.Some(links, 5))
	}
}
