package submission

import (
	"context"
	"os"
	"path"
	"strings"

	"starling/api/ivoa"
	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/display"
	"starling/cmd/starling/internal/place"
	"starling/cmd/starling/internal/request"
)

// expandEach replaces the short spellings in --each, and reads the lists that it names as @FILE.
func (q *Request) expandEach(ctx context.Context, e *expander) (err error) {
	for i, typed := range q.Wish.Each {
		if strings.TrimSpace(typed) == "" {
			return cli.Usage("--each is empty: write a pattern, such as 'images/*.fits'")
		}
		q.warnOfMeasurementSet(e.app, typed)
		if q.Wish.Each[i], err = e.pattern(ctx, expandHome(typed, e.app.Getenv("HOME"))); err != nil {
			return err
		}
	}
	q.Wish.ReadList = func(name string) ([]request.Line, error) { return e.readList(ctx, name) }
	return nil
}

// warnOfMeasurementSet notices a --each that names one set. That is a directory, so each of its files would get a run.
func (q *Request) warnOfMeasurementSet(a *cli.App, typed string) {
	source, mount := cutMount(typed)
	if local, at, found := strings.Cut(typed, ":/"); found && strings.ContainsAny(local, "./") && !strings.Contains(local, ":") {
		source, mount = local, ":/"+at // a local name has no colon of its own
	}
	set := strings.TrimRight(source, "/")
	atOneSite := strings.Replace(set, "@*:", "@any:", 1)
	if !strings.EqualFold(path.Ext(set), ".ms") || strings.ContainsAny(atOneSite, "*?[{") {
		return
	}
	if info, err := os.Stat(set); !namesPlace(atOneSite) && (err != nil || !info.IsDir()) {
		return
	}
	last := len(set) - 1
	pattern := set[:last] + "[" + set[last:] + "]" + mount // a * could match other sets
	meant := a.Line.EditedValues("--each", func(value string) string {
		if value == typed {
			return pattern
		}
		return value
	})
	problem := "--each: every file within the Measurement Set " + set + " gets a run, since only a pattern selects whole sets"
	q.warn(a, "%s", request.Wish{Line: a.Line}.AdviseAgain(problem, "write --each "+display.ShellWord(pattern), meant))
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
