package submission

import (
	"context"
	"os"
	"strings"

	"starling/api/ivoa"
	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/place"
	"starling/cmd/starling/internal/request"
)

// expandEach replaces the short spellings in --each, and reads the lists that it names as @FILE.
func (q *Request) expandEach(ctx context.Context, e *expander) (err error) {
	for i, typed := range q.Wish.Each {
		if strings.TrimSpace(typed) == "" {
			return cli.Usage("--each is empty: write a pattern, such as 'images/*.fits'")
		}
		if q.Wish.Each[i], err = e.pattern(ctx, expandHome(typed, e.app.Getenv("HOME"))); err != nil {
			return err
		}
	}
	q.Wish.ReadList = func(name string) ([]request.Line, error) { return e.readList(ctx, name) }
	return nil
}

// pattern expands a short spelling that may have wildcards, also for the site.
func (e *expander) pattern(ctx context.Context, typed string) (string, error) {
	const anySite = "any"
	short := typed
	if store, rest, found := strings.Cut(typed, "@*:"); found && ivoa.IsStoreName(store) {
		short = store + "@" + anySite + ":" + rest
	}
	if _, err := os.Lstat(typed); err == nil || !place.IsShort(short) {
		return typed, nil
	}
	dir, _ := cutMount(short)
	if wildcard := strings.IndexAny(dir, "*?["); wildcard >= 0 {
		dir = dir[:max(strings.LastIndexByte(dir[:wildcard], '/'), strings.IndexByte(dir, ':'))+1]
	}
	location, err := e.location(ctx, "--each", dir)
	if short != typed {
		location = strings.Replace(location, "://"+anySite, "://*", 1)
	}
	return location + short[len(dir):], err
}

// readList returns the entries of a list, with their short spellings expanded.
func (e *expander) readList(ctx context.Context, name string) ([]request.Line, error) {
	lines, err := readList(name, e.app.Getenv("HOME"))
	for i := 0; i < len(lines) && err == nil; i++ {
		lines[i].Text, err = e.pattern(ctx, lines[i].Text)
	}
	return lines, err
}
