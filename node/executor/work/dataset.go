package work

import (
	"bytes"
	"context"
	"encoding/json/v2"
	"fmt"
	"sync"

	"golang.org/x/sync/errgroup"

	"starling/api/despatch"
	"starling/federation/text"
	"starling/node/data/transfer"
)

// parallelFiles is how many files of a dataset are fetched at a time.
const parallelFiles = 8

// stageDataset fetches the files that the node lists for an action. The first that fails ends the others.
func (in *inputs) stageDataset(ctx context.Context, whole *despatch.Stage) error {
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(parallelFiles + 1)
	progress, listed := &datasetProgress{in: in, whole: whole}, 0
	group.Go(func() error {
		for next := whole.Listing; next != ""; {
			page, err := in.listing(ctx, next)
			if err != nil {
				return err
			}
			for _, s := range page.Files {
				if ctx.Err() != nil {
					return ctx.Err()
				}
				group.Go(func() error { return progress.follow(ctx, &s) })
			}
			next, listed = page.Next, listed+len(page.Files)
		}
		return nil
	})
	if err := group.Wait(); err != nil {
		return err
	}
	if listed != whole.Files {
		return transfer.Permanent(fmt.Errorf("the node lists %d files for %s, but there should be %d", listed, whole.Name, whole.Files))
	}
	return nil
}

// listing reads a page of files from the node.
func (in *inputs) listing(ctx context.Context, location string) (page despatch.Listing, err error) {
	var body memory
	if _, err := in.Stager.Stream(ctx, transfer.Request{URL: location, Here: true, Limit: maxListing}, &body); err != nil {
		return page, err
	}
	return page, json.Unmarshal(body.Bytes(), &page)
}

// maxListing bounds a page, in bytes.
const maxListing = 64 << 20

// memory is a transfer.Part that no disk sees, for what holds tokens.
type memory struct{ bytes.Buffer }

func (m *memory) Restart(string) error {
	m.Reset()
	return nil
}

// datasetProgress sums up the transfers of a dataset, and reports now and then.
type datasetProgress struct {
	in    *inputs
	whole *despatch.Stage

	mu    sync.Mutex
	files int
	bytes int64
}

// follow stages one file.
func (p *datasetProgress) follow(ctx context.Context, s *despatch.Stage) error {
	counted := int64(0)
	err := p.in.stageFile(ctx, s, func(have, _ int64) {
		p.add(0, have-counted)
		counted = have
	})
	if err == nil {
		p.add(1, max(s.Bytes-counted, 0))
	}
	return err
}

func (p *datasetProgress) add(files int, bytes int64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.files, p.bytes = p.files+files, p.bytes+bytes
	if p.files == p.whole.Files || !p.in.reportDue() {
		return
	}
	done := float64(p.files) / float64(p.whole.Files)
	if p.whole.Bytes > 0 {
		done = (done + min(float64(p.bytes)/float64(p.whole.Bytes), 1)) / 2
	}
	p.in.Report.Progress(p.in.action, done, fmt.Sprintf("%d of %d files, %s", p.files, p.whole.Files, text.Bytes(float64(p.bytes))))
}
