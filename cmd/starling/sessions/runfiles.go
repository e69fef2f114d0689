package sessions

import (
	"context"
	"errors"
	"fmt"
	"io"
	"path"
	"path/filepath"

	"starling/api/client"
	"starling/api/ivoa"
	"starling/api/wire"
	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/display"
)

// files lists what the runs have written, each file below its run's index, or fetches all or some.
func (r *runs) files(ctx context.Context, get []string, all bool, dir string) error {
	switch {
	case r == nil:
		return nil
	case all:
		return r.download(ctx, dir)
	case len(get) > 0 && r.single:
		return errors.New("the job has not started, so it has no files")
	}
	found, err := r.listFiles(ctx)
	if err != nil {
		return err
	}
	if len(get) == 0 {
		return errors.Join(printFiles(r.app, found), r.missing)
	}
	if err := checkMatches(get, found, true); err != nil {
		return errors.Join(err, r.missing, r.unfinished)
	}
	return r.downloadEach(ctx, func(a *cli.App, _ *ivoa.Session) *downloader {
		return &downloader{app: a, dir: dir, place: placeMatches(get)}
	})
}

// listFiles has each file below its run's index.
func (r *runs) listFiles(ctx context.Context) (*client.FileList, error) {
	type listed struct {
		*client.FileList
		err error
	}
	found := &client.FileList{Files: []client.File{}}
	list := func(results *client.Results, err error) (l listed) {
		l.err = err
		if err == nil {
			l.FileList, l.err = results.List(ctx)
		}
		return l
	}
	err := client.EachJob(ctx, r.client, r.list, []string{wire.PartList}, func(ctx context.Context, c *client.Client, run *ivoa.Session) listed {
		return list(c.Results(ctx, run.UUID(), ""))
	}, func(_ *client.Client, run *ivoa.Session, l listed) error {
		if run.Stopping {
			l = list(finalResults(r.app, ctx, r.client, run.UUID(), ""))
		}
		if l.err != nil {
			return fmt.Errorf("run %s: %w", run.Part, l.err)
		}
		for _, f := range l.Files {
			f.Name = path.Join(run.Part, f.Name)
			found.Files = append(found.Files, f)
		}
		for _, o := range l.Others {
			o.Name = path.Join(run.Part, o.Name)
			found.Others = append(found.Others, o)
		}
		return nil
	})
	return found, err
}

// download fetches what the runs have written, into a directory for each.
func (r *runs) download(ctx context.Context, dir string) error {
	return r.downloadEach(ctx, func(a *cli.App, run *ivoa.Session) *downloader {
		return &downloader{app: a, dir: filepath.Join(dir, run.Part)}
	})
}

// downloadEach fails unless the runs have written all that the array writes.
func (r *runs) downloadEach(ctx context.Context, downloaderOf func(*cli.App, *ivoa.Session) *downloader) error {
	listed := map[string]int{} // two runs of one index would write into one directory
	for _, run := range r.list {
		listed[run.Part]++
	}
	save := func(ctx context.Context, a *cli.App, c *client.Client, run *ivoa.Session, early bool) error {
		if early && (r.lone() || run.Stopping || listed[run.Part] > 1) {
			return errNotEarly
		}
		results, err := finalResults(a, ctx, c, run.UUID(), "")
		switch {
		case err != nil || results.Empty():
			return err
		case early && results.TotalBytes > maxEarlyResults:
			return errNotEarly
		}
		return downloaderOf(a, run).run(ctx, results)
	}
	var failed []string
	err := client.EachJob(ctx, r.client, r.list, []string{wire.PartFiles}, func(ctx context.Context, c *client.Client, run *ivoa.Session) *earlyWork {
		return tryEarly(r.app, func(a *cli.App) error { return save(ctx, a, c, run, true) })
	}, func(c *client.Client, run *ivoa.Session, early *earlyWork) error {
		err := early.finish(r.app, func() error { return save(ctx, r.app, c, run, false) })
		if err != nil && ctx.Err() == nil {
			cli.Say(r.app.Err, "run %s: %v", run.Part, err)
			failed = append(failed, run.Part)
		}
		return ctx.Err()
	})
	if err != nil {
		return err
	}
	var incomplete error
	if len(failed) > 0 {
		incomplete = fmt.Errorf("the files of %s are incomplete: %s", display.Many(len(failed), "run"), display.Some(failed, 10))
	}
	return errors.Join(incomplete, r.missing, r.unfinished)
}

// print prints what all runs have written to an output, with its run's index before each line.
func (r *runs) print(ctx context.Context, output string, follow bool) error {
	if r == nil {
		return nil
	}
	if r.lone() {
		return r.client.CopyOutput(ctx, r.list[0].UUID(), output, follow, r.app.Out)
	}
	if follow && !r.single {
		return cli.Usage("the runs of an array can only be followed one at a time: `starling logs --follow %s_INDEX`", r.of)
	}
	err := client.EachJob(ctx, r.client, r.list, []string{output}, func(ctx context.Context, c *client.Client, run *ivoa.Session) *earlyOutput {
		return readEarly(func(w io.Writer) error { return c.CopyOutput(ctx, run.UUID(), output, false, w) })
	}, func(c *client.Client, run *ivoa.Session, early *earlyOutput) error {
		lines := &labelled{to: r.app.Out, label: run.Part + ": "}
		err := early.copyTo(lines, func(w io.Writer) error { return c.CopyOutput(ctx, run.UUID(), output, false, w) })
		if err == nil {
			err = lines.end()
		}
		if err != nil && !client.NotFound(err) {
			return fmt.Errorf("run %s: %w", run.Part, err)
		}
		return nil
	})
	if err != nil {
		return err
	}
	return r.missing
}
