package stageout

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/federation/outbound"
	"starling/node/data/catalogue/rucio"
	"starling/node/data/checksum"
	"starling/node/data/tree"
	"starling/node/problem"
	"starling/node/site"
	"starling/node/worker"
)

const (
	// maxRucioBytes bounds a batch for Rucio: its files are registered only when all have been uploaded.
	maxRucioBytes = 1 << 30
	// cleanUpTimeout bounds the removal of unregistered files after a cancel, or while the node stops.
	cleanUpTimeout = 5 * time.Second
)

// aimAtRucio notes where in Rucio an item goes.
func (s *sender) aimAtRucio(it *item) error {
	file, is := site.ParseRucio(it.Location.Unredacted())
	if !is {
		return nil
	}
	if s.RucioAt(file.Host) == nil {
		return problem.New(problem.CodeNotFound, "this site doesn't send results to Rucio at %s", file.Host)
	}
	if !it.root.IsZero() {
		directory, _ := site.ParseRucio(it.root.Below("").Unredacted())
		file.Dataset = directory.Dataset
	}
	it.rucio, it.path = file.RucioGroup, file.Name
	if it.Kind == tree.Directory {
		return errNoDirectories
	}
	return nil
}

func (it *item) forRucio() bool { return it.rucio != site.RucioGroup{} }

// rucioBatch is files of one scope and dataset on their way to the site's storage element.
type rucioBatch struct {
	*sender
	writer rucio.Writer
	files  []*rucioFile
}

// rucioFile is one file of a batch. A refusal is noted in its item.
type rucioFile struct {
	*item
	rucio.File
	stored   bool   // Rucio has its replica at the element
	url      string // on the storage element
	uploaded bool   // by this batch, and not registered yet
	partial  bool   // its upload failed, and may have left a part
}

// sendToRucio uploads items, registers them, and has a rule keep them. The error is one that passes.
func (s *sender) sendToRucio(ctx context.Context, items []*item) error {
	group := items[0].rucio
	b := &rucioBatch{sender: s}
	for _, it := range items {
		if it.err == nil {
			b.files = append(b.files, &rucioFile{item: it, File: rucio.File{Name: it.path, Bytes: it.Size}})
		}
	}
	if len(b.files) == 0 {
		return nil
	}
	target := s.RucioAt(group.Host)
	b.writer = target.Writer(group, func(ctx context.Context, _ string) (identity.Secret, error) {
		return s.tokens.to(ctx, target.ScopeURL(group.Scope))
	})
	err := fromRucio(b.send(ctx))
	b.removeUnregistered(ctx)
	if err == nil || passing(err) {
		return err
	}
	for _, f := range b.left() {
		f.refuse(err)
	}
	return nil
}

// send takes the steps in an order in which most refusals come before anything is uploaded.
func (b *rucioBatch) send(ctx context.Context) error {
	if group := b.files[0].rucio; group.Dataset != "" && !b.datasets[group] {
		if err := b.writer.MakeDataset(ctx); err != nil {
			return err
		}
		b.datasets[group] = true
	}
	if err := b.lookUp(ctx, b.files); err != nil {
		return err
	}
	failed := b.upload(ctx) // what has arrived is registered even so, and needn't be sent again
	if err := b.register(ctx); err != nil || failed != nil {
		return cmp.Or(failed, err)
	}
	if left := b.left(); len(left) > 0 {
		return b.writer.Keep(ctx, namesOf(left))
	}
	return nil
}

// lookUp refuses the files whose names are forbidden or taken, and notes which are stored already. Rucio
// refuses a whole list for one name, so such a list is halved until it is known which are to blame.
func (b *rucioBatch) lookUp(ctx context.Context, files []*rucioFile) error {
	entries, err := b.writer.Lookup(ctx, namesOf(files))
	switch forbidden := errors.Is(err, rucio.ErrName); {
	case forbidden && len(files) == 1:
		files[0].refuse(fromRucio(err))
		return nil
	case forbidden:
		if err := b.lookUp(ctx, files[:len(files)/2]); err != nil {
			return err
		}
		return b.lookUp(ctx, files[len(files)/2:])
	case err != nil:
		return err
	}
	for _, f := range files {
		entry, taken := entries[f.File.Name]
		if !taken {
			continue
		}
		all, err := b.sourceOf(f).checksums(ctx)
		f.setSums(all)
		switch {
		case err != nil && passing(err):
			return err
		case err != nil:
			f.refuse(err)
		case !entry.Is(f.File):
			f.refuseAsTaken()
		default:
			f.stored = entry.Stored
		}
	}
	return nil
}

// upload sends the files that the element doesn't have, several at a time.
func (b *rucioBatch) upload(ctx context.Context) error {
	files := slices.DeleteFunc(b.left(), func(f *rucioFile) bool { return f.stored })
	if len(files) == 0 {
		return nil
	}
	urls, err := b.writer.Locations(ctx, namesOf(files))
	if err != nil {
		return err
	}
	uploads, ctx := worker.WithContext(ctx)
	uploads.SetLimit(atOnce)
	for i, f := range files {
		f.url = urls[i]
		uploads.Try(func() error {
			if ctx.Err() != nil {
				return ctx.Err()
			}
			err := b.whole(b.put(ctx, f))
			if err != nil && !passing(err) {
				f.refuse(err)
				return nil
			}
			return about(f.Entry, err)
		})
	}
	return uploads.Wait()
}

// put uploads one file.
func (b *rucioBatch) put(ctx context.Context, f *rucioFile) error {
	ctx, cancel := b.patiently(ctx, hostOf(f.url))
	defer cancel()
	token, err := b.tokens.to(ctx, f.url)
	if err != nil {
		return err
	}
	source := b.sourceOf(f)
	sent, err := b.web.store(ctx, f.url, source, token)
	var refusal *problem.Problem
	if errors.As(err, &refusal) && refusal.Code == problem.CodeForbidden {
		// Storage that overwrites nothing may have this very file from a round that was interrupted.
		if sent, _ = source.checksums(ctx); sent == nil || !b.web.has(ctx, f.url, token, sent) {
			return err
		}
	} else if err != nil {
		f.partial = true
		return err
	}
	if sent[checksum.Adler32] == "" { // the server answered before it had read all
		if sent, err = source.checksums(ctx); err != nil {
			return err
		}
	}
	f.setSums(sent)
	f.uploaded = true
	return nil
}

// register tells Rucio of the files that were uploaded.
func (b *rucioBatch) register(ctx context.Context) error {
	files := slices.DeleteFunc(b.left(), func(f *rucioFile) bool { return !f.uploaded })
	if len(files) == 0 || ctx.Err() != nil {
		return ctx.Err()
	}
	all := make([]rucio.File, len(files))
	for i, f := range files {
		all[i] = f.File
	}
	taken, err := b.writer.Register(ctx, all)
	if errors.Is(err, rucio.ErrRefused) {
		return err
	}
	for _, f := range files {
		f.uploaded = false // without an answer it may be registered, and must stay
		if slices.Contains(taken, f.File.Name) {
			f.refuseAsTaken()
		}
	}
	return err
}

// removeUnregistered deletes what was uploaded and is unknown to Rucio: nobody else would.
func (b *rucioBatch) removeUnregistered(ctx context.Context) {
	if ctx.Err() != nil {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(context.WithoutCancel(ctx), cleanUpTimeout)
		defer cancel()
	}
	files := slices.DeleteFunc(slices.Clone(b.files), func(f *rucioFile) bool { return !f.uploaded && !f.partial })
	for i, f := range files {
		token, err := b.tokens.to(ctx, f.url)
		if err == nil {
			err = b.web.remove(ctx, f.url, token)
		}
		if err != nil { // the others would fare no better
			b.Log.WarnContext(site.ThreadOf(b.session), "files that Rucio doesn't know may be left on the storage element",
				"session", b.session.ID.String(), "files", len(files)-i, "first", ivoa.SplitURL(f.url).Redacted(), "error", reasonOf(err))
			return
		}
	}
}

// left are the files that weren't refused.
func (b *rucioBatch) left() []*rucioFile {
	return slices.DeleteFunc(slices.Clone(b.files), func(f *rucioFile) bool { return f.err != nil })
}

func (b *rucioBatch) sourceOf(f *rucioFile) source { return source{f.Entry, b.results.Open} }

func namesOf(files []*rucioFile) []string {
	names := make([]string, len(files))
	for i, f := range files {
		names[i] = f.File.Name
	}
	return names
}

func (f *rucioFile) setSums(all checksum.Sums) {
	f.Adler32, f.MD5 = all[checksum.Adler32], all[checksum.MD5]
}

func (f *rucioFile) refuse(err error) { f.err = about(f.Entry, err) }

func (f *rucioFile) refuseAsTaken() {
	f.refuse(problem.New(problem.CodeConflict, "Rucio already has different data named %s:%s, and never reuses a name; choose another", f.rucio.Scope, f.File.Name))
}

// fromRucio makes the errors final that will be the same at another try.
func fromRucio(err error) error {
	if errors.Is(err, rucio.ErrRefused) || outbound.Permanent(err) != nil {
		return problem.New(problem.CodeForbidden, "%v", err)
	}
	return err
}
