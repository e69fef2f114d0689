package work

import (
	"bytes"
	"context"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/federation/text"
	"starling/node/data/tree"
)

// Results arrive with a link to where their job started. A program that follows links would meet each file twice, so
// the link stays only for a job that names it.

// maxScript bounds a file that is searched for that name, in bytes. The archive of a Python function has its modules.
const maxScript = 16 << 20

// workLinkName matches the name, but not self.work or .worker. In JSON, an escaped line end or tab may precede it.
// In a pickle, a length precedes it and any byte follows.
var workLinkName = text.Pattern(`(?:^|\\[nt]|[^\w)\].*])\.work\b|\x05\x00*\.work`)

// removeWorkLinks is for when all data are staged, and the layers applied.
func (a *Attempt) removeWorkLinks(ctx context.Context) error {
	var results, links []string
	for _, action := range a.Despatch.Sequence {
		if s := action.Stage; s != nil && s.WorkLinks != "" {
			dir, err := relative(s.Path)
			if err != nil {
				return err
			}
			found, _ := fs.Glob(os.DirFS(filepath.Join(a.Dir.Work(), dir)), s.WorkLinks) // a bad pattern matches nothing
			for _, link := range found {
				links = append(links, path.Join(dir, link))
			}
			results = append(results, dir)
		}
	}
	if len(links) == 0 || a.namesWorkLink(ctx, results) {
		return nil
	}
	root, err := tree.OpenRoot(a.Dir.Work())
	if err != nil {
		return err
	}
	defer root.Close()
	for _, link := range links {
		n, err := root.Lookup(link)
		if err != nil {
			continue
		}
		if e, err := n.Entry(); err != nil || e.Kind != tree.Link || !filepath.IsLocal(e.Target) { // the earlier job's own
			continue
		}
		if err := n.Remove(); err != nil {
			return err
		}
	}
	return nil
}

// namesWorkLink searches the job's commands and variables, and its inputs outside some directories.
func (a *Attempt) namesWorkLink(ctx context.Context, except []string) bool {
	if slices.ContainsFunc(a.Despatch.Sequence, func(action despatch.Action) bool { return action.Run != nil && hasWorkLinkName(action.Run.Executable) }) {
		return true
	}
	found := false
	_ = tree.Walk(a.Dir.Work(), tree.Visitor{ // what can't be read isn't run either
		Enter: func(n *tree.Node) error {
			if found || n.PathLength() > tree.MaxPath || slices.Contains(except, n.Path()) {
				return fs.SkipDir
			}
			found = n.Kind() == tree.File && n.Stat.Size <= maxScript && hasWorkLinkName(scriptOf(n))
			return ctx.Err()
		},
		Failed: func(*tree.Node, error) error { return nil },
	})
	return found
}

func hasWorkLinkName(content []byte) bool {
	return bytes.Contains(content, []byte(ivoa.WorkLink)) && workLinkName().Match(content) // the pattern alone is slow
}

// scriptOf returns the content of a text file or a zip archive, and nil for other data.
func scriptOf(n *tree.Node) []byte {
	file, err := n.Open()
	if err != nil {
		return nil
	}
	defer file.Close()
	head, _ := io.ReadAll(io.LimitReader(file, 512))
	if bytes.IndexByte(head, 0) >= 0 && !bytes.HasPrefix(head, []byte("PK")) {
		return nil
	}
	rest, _ := io.ReadAll(file)
	return append(head, rest...)
}
