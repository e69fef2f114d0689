package filestore

import (
	"cmp"
	"errors"
	"io"
	"slices"
	"strings"
	"time"

	"starling/api/despatch"
	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/data/tree"
	"starling/node/problem"
)

// A selection (ivoa.Selection) is one archive however many runs it has, so that the job after an
// array has one input for each site, and not one for each run.

// run is a session of a selection.
type run struct {
	ID    identity.UUID
	Index string
}

// selected returns the sessions of a selection, in the order of its archive.
func (s *sessionStore) selected(sel ivoa.Selection) ([]run, error) {
	id, err := identity.ParseUUID(sel.Session)
	if err != nil {
		return nil, problem.New(problem.CodeInvalid, "%s is not the id of a job", quoted(sel.Session))
	}
	if sel.Runs == 0 {
		return []run{{id, sel.Run}}, nil
	}
	indices, err := s.runs(s.reader, id)
	if err != nil {
		return nil, err
	}
	var runs []run
	for id, index := range indices {
		if ivoa.IsFileName(index) {
			runs = append(runs, run{id, index})
		}
	}
	slices.SortFunc(runs, func(a, b run) int { return tree.Compare(a.Index, b.Index) })
	if len(runs) > sel.Runs {
		return nil, problem.New(problem.CodeUnavailable, "this site has %d completed runs of array %s, and not %d: it has yet to learn which were taken over", len(runs), id, sel.Runs)
	}
	if len(runs) < sel.Runs {
		return nil, problem.New(problem.CodeNotFound, "this site has %d completed runs of array %s, and not %d: some have expired, or aren't yours", len(runs), id, sel.Runs)
	}
	return runs, nil
}

// origin is the result behind a file of a selection.
type origin struct {
	session identity.UUID
	tree.Entry
}

// walkSelection is Tree.walk for a selection. It keeps no run's results open, since there may be thousands.
func (s *sessionStore) walkSelection(l *listing, sel ivoa.Selection) (tree.Opener, error) {
	runs, err := s.selected(sel)
	if err != nil {
		return nil, err
	}
	sources, list := map[string]origin{}, listRun
	if sel.Layer {
		list = listLayer
		defer func() { slices.SortFunc(l.entries, func(a, b tree.Entry) int { return tree.Compare(a.Path, b.Path) }) }() // the lists come first
	}
	for _, run := range runs {
		results, err := s.open(s.reader, run.ID)
		if err != nil {
			return nil, err
		}
		if err := errors.Join(list(l, results, run, sel.Path, sources), results.Close()); err != nil {
			return nil, err
		}
	}
	return func(e tree.Entry) (io.ReadSeekCloser, error) {
		from := sources[e.Path]
		if sel.Layer && tree.Within(e.Path, despatch.LayerLists) {
			return s.openChanges(from.session)
		}
		results, err := s.open(s.reader, from.session)
		if err != nil {
			return nil, err
		}
		file, err := results.Open(from.Entry)
		if err != nil {
			return nil, errors.Join(err, results.Close())
		}
		return resultFile{file, results}, nil
	}, nil
}

// listRun adds the results of one session that lie at or below a path.
func listRun(l *listing, results Results, run run, part string, sources map[string]origin) error {
	called := "job " + run.ID.String()
	if run.Index != "" {
		called = "run " + run.Index + " (" + called + ")"
		if err := l.add(tree.Entry{Path: run.Index, Kind: tree.Directory, Mode: 0o755, Modified: time.UnixMilli(run.ID.Milliseconds())}, 0); err != nil {
			return err
		}
	}
	start, err := results.StartDir()
	if err != nil {
		return err
	}
	typed, found := part, part == ""
	part = truePath(results, start, typed)
	target, there, err := tree.Resolve(results, part)
	if err != nil {
		return err
	}
	if there && target.Path != part && target.Path != "" { // the link alone would lead nowhere in the job
		part, l.followed = target.Path, true
	}
	if link, is := workLink(results, run, start); is && found {
		if err := l.add(link, 0); err != nil {
			return err
		}
	}
	for e, err := range results.Entries(part) {
		if err != nil {
			return err
		}
		if !tree.Within(e.Path, part) {
			break
		}
		if found = true; e.Kind == tree.Omitted {
			return problem.New(problem.CodeConflict, "%s couldn't keep %s (%s): name a part of its results without that", called, quoted(e.Path), e.Reason)
		}
		listed := e
		if e.Kind == tree.Link && part != "" { // its target, or a link on the way there, may not be selected
			detour := leaves(tree.Entry{Path: strings.TrimPrefix(e.Path, part+"/"), Kind: tree.Link, Target: e.Target})
			if target, there, err := tree.Resolve(results, e.Path); err == nil && there && target.Kind == tree.File &&
				(detour || !tree.Within(target.Path, part)) {
				l.followed = true
				e, listed = target, tree.Entry{Path: e.Path, Kind: tree.File, Mode: target.Mode, Modified: target.Modified, Size: target.Size}
			}
		}
		if listed.Path, listed.Partial = tree.Join(run.Index, typed+listed.Path[len(part):]), false; e.Kind == tree.File {
			sources[listed.Path] = origin{run.ID, e}
		}
		if err := l.add(listed, 0); err != nil {
			return err
		}
	}
	if !found {
		return problem.New(problem.CodeNotFound, "%s has no result %s", called, quoted(part)).
			Advise(ivoa.RemedyInspect, "; `starling files` lists its results", "what", "results")
	}
	return nil
}

// workLink is the link to where a run started, if all its results have one.
func workLink(results Results, run run, start string) (link tree.Entry, is bool) {
	link = tree.Entry{Path: tree.Join(run.Index, ivoa.WorkLink), Kind: tree.Link, Mode: 0o777, Target: cmp.Or(start, "."), Modified: time.UnixMilli(run.ID.Milliseconds())}
	return link, (start == "" || has(results, start)) && !has(results, ivoa.WorkLink) && !results.OfArray()
}

// truePath returns where a part of the results lies, whether its user has written work/ before it or not.
func truePath(results Results, start, typed string) string {
	other := ivoa.OtherSpelling(typed, start)
	if typed == "" || has(results, typed) || !has(results, other) {
		return typed
	}
	return other
}

func has(results Results, path string) bool {
	_, found, _ := tree.Find(results, path)
	return found
}
