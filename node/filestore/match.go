package filestore

import (
	"cmp"
	"context"
	"path"
	"slices"
	"strings"

	"starling/api/ivoa"
	"starling/node/data/tree"
	"starling/node/problem"
)

// maxSearched bounds how many entries one pattern is compared with.
const maxSearched = 200_000

// Match returns the sorted paths below a directory that match a shell pattern. Those of directories end
// with a slash; a pattern that ends with one matches only directories. The empty pattern is *.
func Match(ctx context.Context, s Store, dir, pattern string) ([]string, error) {
	if strings.Contains(pattern, "[") { // a path that exists means itself, as for cp
		found, err := match(ctx, s, dir, ivoa.QuotePattern(pattern))
		if err != nil || len(found) > 0 {
			return found, err
		}
	}
	return match(ctx, s, dir, pattern)
}

func match(ctx context.Context, s Store, dir, pattern string) ([]string, error) {
	if info, err := s.Stat(ctx, strings.TrimSuffix(dir, "/")); err == nil && !info.Directory {
		return nil, problem.New(problem.CodeConflict, "%s is a file: name a directory, or a pattern", quoted(strings.TrimSuffix(dir, "/")))
	}
	parsed, err := ivoa.ParsePattern(cmp.Or(pattern, "*"))
	if err != nil {
		return nil, problem.New(problem.CodeInvalid, "%v", err)
	}
	listDir := func(below string, limit int) ([]Info, error) {
		return s.List(ctx, tree.Join(strings.TrimSuffix(dir, "/"), below), "", limit)
	}
	if bucket, is := s.(*Bucket); is {
		listDir = bucket.matchLister(ctx, strings.TrimSuffix(dir, "/"), parsed)
	}
	if results, is := s.(*sessionStore); is {
		if sel, is := ivoa.ParseSelection(dir); is && sel.Runs > 0 && sel.Path == "" && !sel.Layer {
			if listDir, err = results.runLister(ctx, sel); err != nil {
				return nil, err
			}
		}
	}
	left := maxSearched
	found, err := parsed.Find(func(below string) (entries []ivoa.DirEntry, err error) {
		list, err := listDir(strings.TrimSuffix(below, "/"), left+1)
		if left -= len(list); left < 0 {
			return nil, problem.New(problem.CodeTooLarge, "%s has more than %d entries to search: name a smaller directory", quoted(dir), maxSearched)
		}
		for _, e := range list {
			entries = append(entries, ivoa.DirEntry{Name: e.Name, Directory: e.Directory, Link: e.Link != ""})
		}
		return entries, err
	})
	slices.Sort(found)
	return found, err
}

// matchLister returns what lists the directories below dir. It fails at a key such as d//two that the pattern is meant for.
func (b *Bucket) matchLister(ctx context.Context, dir string, pattern ivoa.Pattern) func(below string, limit int) ([]Info, error) {
	wanted := func(key string) bool { return pattern.Covers(path.Clean("./" + strings.TrimPrefix(key, b.prefix+dir))) }
	return func(below string, limit int) ([]Info, error) {
		list, lost, err := b.listWhole(ctx, tree.Join(dir, below), limit, wanted)
		if lost != "" {
			return nil, problem.New(problem.CodeConflict, "the bucket's key %s is not a valid path: rename the object, or use a narrower pattern",
				quoted(strings.TrimPrefix(lost, b.prefix)))
		}
		return list, err
	}
}

// runLister returns what lists the directories of a selection of runs. Each run is a directory, called by its index.
func (s *sessionStore) runLister(ctx context.Context, sel ivoa.Selection) (func(dir string, limit int) ([]Info, error), error) {
	runs, err := s.selected(sel)
	top, ids := make([]Info, len(runs)), map[string]string{}
	for i, run := range runs {
		top[i], ids[run.Index] = Info{Name: run.Index, Directory: true}, run.ID.String()
	}
	return func(dir string, limit int) ([]Info, error) {
		if dir == "" {
			return top, nil
		}
		index, below, _ := strings.Cut(dir, "/")
		list, err := s.List(ctx, tree.Join(ids[index], below), "", limit)
		if below == "" && problem.Is(err, problem.CodeNotFound) { // the run has written no file
			return nil, ctx.Err()
		}
		return list, cmp.Or(err, ctx.Err())
	}, err
}
