package filestore

import (
	"context"
	"os"
	"path"
	"slices"
	"strings"

	"starling/node/data/tree"
	"starling/node/problem"
)

// checkOverlap refuses to copy a directory's entries into that directory, which would replace files before they are
// read. The names don't always show it: the target may lie behind a link, or above the source.
func checkOverlap(ctx context.Context, entries []tree.Entry, from, to Place) error {
	source, target := realPath(ctx, from.Store, from.bare()), realPath(ctx, to.Store, to.bare())
	if source == "" || target == "" {
		return nil
	}
	below, isBelow := strings.CutPrefix(source, target+"/")
	landsInSource := func(e tree.Entry) bool { return tree.Within(e.Path, below) }
	if tree.Within(target, source) || isBelow && slices.ContainsFunc(entries, landsInSource) {
		return problem.New(problem.CodeInvalid, "%s can't be copied onto or into itself", quoted(from.Path))
	}
	return nil
}

// realPath names a path without links, so that those of a node's stores can be compared. Its end need not exist. It is
// empty for a store without links.
func realPath(ctx context.Context, s Store, at string) (real string) {
	switch s := s.(type) {
	case *Tree:
		_ = s.in(at, func(root *os.Root, name string) error {
			resolved, err := s.resolveAny(root, name)
			if err == nil {
				real = path.Join(s.Dir, resolved)
			}
			return err
		})
	case *remoteTree:
		part, _ := s.locate(ctx, at)
		real = part.Path
	default:
		return ""
	}
	if real != "" || at == "" {
		return real
	}
	dir, name := tree.Split(at)
	if above := realPath(ctx, s, dir); above != "" {
		return path.Join(above, name)
	}
	return ""
}
