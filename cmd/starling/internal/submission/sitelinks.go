package submission

import (
	"context"
	"path"
	"slices"
	"strings"

	"starling/api/ivoa"
	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/display"
	"starling/cmd/starling/internal/place"
	"starling/node/data/tree"
)

// warnOfLinks names the links that lead out of the site's directory, which is all that the job has of its store. It
// looks where the job starts and where --each does, and only at the first page: a search of all would take too long.
func (q *Request) warnOfLinks(ctx context.Context, a *cli.App) {
	top := strings.TrimSuffix(q.site.at.Path, "/")
	if top == "" {
		return
	}
	var links []string
	above := top // the directory that holds all their targets
	for _, dir := range q.directoriesInUse() {
		files, _ := q.site.client.ListFirst(ctx, dir) // the job doesn't depend on this warning
		for _, f := range files {
			target := path.Join(dir.Path, f.Link)
			if f.Link == "" || path.IsAbs(f.Link) || tree.Within(target, top) || tree.Within(target, "..") {
				continue
			}
			links = append(links, strings.TrimPrefix(dir.Path, q.site.at.Path)+f.Place().Name())
			for !tree.Within(target, above) {
				above, _ = tree.Split(above)
			}
		}
	}
	if len(links) > 0 {
		q.warn(a, "links that point outside %s will be broken in the job: %s;\n"+
			"to keep them working, use the parent directory: --workdir %s",
			q.Wish.Site.Name, display.Some(links, 3), place.Place{Stored: q.site.at}.With(above))
	}
}

// directoriesInUse returns the directory in which the job starts, and those in which --each begins to search.
func (q *Request) directoriesInUse() []ivoa.Stored {
	start := q.site.at
	if q.site.below != "" {
		start.Path += q.site.below + "/"
	}
	all := []ivoa.Stored{start}
	for _, pattern := range q.Wish.Each {
		location, _ := cutMount(pattern)
		if wildcard := strings.IndexAny(location, "*?["); wildcard >= 0 {
			location, _ = path.Split(location[:wildcard])
		}
		searched := ivoa.ParseLocation(strings.TrimSuffix(location, "/") + "/")
		dir, _ := searched.Stored()
		if _, inside := searched.PathIn(q.site.at); inside && !slices.Contains(all, dir) {
			all = append(all, dir)
		}
	}
	return all
}
