package admission

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"

	"starling/api/ivoa"
	"starling/federation/identity"
	"starling/node/problem"
	"starling/node/store"
)

// An array can follow others run by run (ivoa.ArrayTiming.AfterEach). This file has what it takes from them: indices,
// names and results. turn.go decides when its runs start.

// ownIndex begins a path among an array's results that means the run with the reader's index.
const ownIndex = "{index}"

func isArray(s *ivoa.Session) bool { return s.Array != nil && !s.Array.Single }

func firstName(ref reference) string {
	first, _, _ := strings.Cut(ref.Path, "/")
	return first
}

// namesRun reports whether a reference to an array's results begins with an index.
func namesRun(ref reference) bool {
	_, err := strconv.Atoi(firstName(ref))
	return err == nil
}

// readsOwnRun reports whether each run takes a reference to mean the run that it follows.
func readsOwnRun(timing *ivoa.ArrayTiming, ref reference) bool {
	return slices.Contains(timing.AfterEach, ref.Session) && !namesRun(ref) && firstName(ref) != "*" &&
		!slices.ContainsFunc(timing.Sources, func(source ivoa.ArrayInput) bool { return source.Data == ref.data.Name() })
}

// readFollowed notes which arrays a new one follows: those that its timing names, one over whose runs it runs, and then
// also those whose results it reads by {index}.
func (svc *Service) readFollowed(ctx context.Context, caller identity.Caller, request *ivoa.ExecutionRequest, a *store.Array) error {
	timing := Wanted(request)
	if unlisted(timing) && len(timing.Sources) == 0 {
		ref, is := referenceNamed(request, timing.Each.Data)
		if is && (readsOwnRun(timing, ref) || firstName(ref) == ownIndex || timing.Each.Match == "" && !namesRun(ref)) {
			s, err := svc.sessions.Job(ctx, caller, ref.id)
			if err != nil {
				return err
			}
			if timing.Inherited = isArray(s); timing.Inherited {
				others := slices.DeleteFunc(timing.AfterEach, func(id string) bool { return id == ref.Session })
				timing.AfterEach = slices.Insert(others, 0, ref.Session)
			}
		}
	}
	if timing.Inherited && (timing.Each == nil || len(timing.AfterEach) == 0) {
		return wrong("inherited", errors.New("it can be used only together with each and afterEach"))
	}
	refs, _ := referencesIn(request) // readAfter reports it
	for _, ref := range refs {
		if len(timing.AfterEach) > 0 && firstName(ref) == ownIndex && !slices.Contains(timing.AfterEach, ref.Session) {
			if s, err := svc.sessions.Job(ctx, caller, ref.id); err == nil && isArray(s) {
				timing.AfterEach = append(timing.AfterEach, ref.Session)
			}
		}
	}
	if len(timing.AfterEach) > mostAfter {
		return wrong("afterEach", fmt.Errorf("--after-each takes at most %d arrays", mostAfter))
	}
	for _, text := range timing.AfterEach {
		id, err := identity.ParseUUID(text)
		if err != nil {
			return wrong("afterEach", fmt.Errorf("%.80q is not the id of an array", text))
		}
		a.AfterEach = append(a.AfterEach, id)
	}
	return nil
}

var errUnlisted = problem.New(problem.CodePending, "the array that this one depends on hasn't listed its files yet")

// followedTiming returns the timing of an array that is followed, with its items.
func (svc *Service) followedTiming(ctx context.Context, caller identity.Caller, id identity.UUID) (*ivoa.ArrayTiming, error) {
	s, err := svc.sessions.Anywhere(ctx, caller, id)
	if err != nil {
		return nil, err
	}
	if !isArray(s) {
		return nil, problem.New(problem.CodeInvalid, "%s is not an array, so --after-each can't wait for its runs: use --after", called(s))
	}
	timing, _ := s.Array.Timing.(*ivoa.ArrayTiming)
	if timing != nil && timing.Each == nil && !timing.ByValue {
		return timing, nil
	}
	if s.Row().User != "" {
		return nil, problem.New(problem.CodeConflict, "only the owner of %s can use --after-each with it: use --each with a pattern instead", called(s))
	}
	request, err := svc.sessions.RequestAnywhere(ctx, caller, id)
	if err != nil {
		return nil, err
	}
	switch timing = Wanted(request); {
	case timing == nil || unlisted(timing) && store.Terminal(s.Phase):
		return nil, unsuccessful(s)
	case unlisted(timing):
		return nil, errUnlisted
	}
	return timing, nil
}

// findRuns writes the indices and the items of an array into its request, unless it has them.
func (l *listing) findRuns(ctx context.Context, followed []identity.UUID) error {
	timing := Wanted(l.request)
	takesAll := timing.Indices == "" || timing.Indices[0] == '%'
	var before []*ivoa.ArrayTiming
	for _, id := range followed {
		t, err := l.svc.followedTiming(ctx, l.caller, id)
		if err != nil {
			return err
		}
		before = append(before, t)
	}
	switch {
	case len(before) > 0 && (timing.Each == nil || timing.Inherited && unlisted(timing)):
		if all, _, _ := strings.Cut(before[0].Indices, "%"); takesAll {
			timing.Indices = all + timing.Indices
		}
		inheritNames(timing, before[0])
	case unlisted(timing):
		if err := l.list(ctx); err != nil {
			return err
		}
	case timing.Each != nil:
		if l.findDatasets(ctx); takesAll {
			timing.Indices = "1-" + strconv.Itoa(timing.RunsOf(timing.Each)) + timing.Indices
		}
	}
	for i, t := range before {
		if err := checkPairs(timing, t, takesAll); err != nil {
			return problem.New(problem.CodeInvalid, "the runs of this array can't be paired with the runs of array %s: %v", followed[i], err)
		}
		inheritValues(timing, t)
	}
	return nil
}

// inheritNames gives each run the name of the file of the run that it follows, or else its index.
func inheritNames(timing, before *ivoa.ArrayTiming) {
	if timing.Each == nil && before.Each == nil {
		return
	}
	timing.Each, timing.Inherited = cmp.Or(timing.Each, new(ivoa.ArrayInput)), true
	indices, _ := ivoa.ParseIndices(timing.Indices) // checkPairs reports it
	theirs, _ := ivoa.ParseIndices(before.Indices)
	for n := range min(indices.Count, ivoa.MaxItems) {
		name := strconv.Itoa(indices.At(n))
		if at := theirs.Position(indices.At(n)); before.Each != nil && before.FilesPerRun == 0 && at >= 0 && at < len(before.Each.Items) {
			name = path.Base(ivoa.ItemName(before.Each.Items[at]))
		}
		timing.Each.Items = append(timing.Each.Items, name)
	}
}

// checkPairs checks that each run has one to follow. An array over all files of its own must have one for each of those.
func checkPairs(timing, before *ivoa.ArrayTiming, takesAll bool) error {
	own, err := ivoa.ParseIndices(timing.Indices)
	if err != nil {
		return err
	}
	theirs, _ := ivoa.ParseIndices(before.Indices) // its node has checked them
	if timing.Each != nil && own.Count > ivoa.MaxItems {
		return fmt.Errorf("--each takes at most %d runs; use --after-each and --data", ivoa.MaxItems)
	}
	if takesAll && timing.Each != nil && !timing.Inherited && own.Count != theirs.Count {
		return fmt.Errorf("that array has %d runs, but --each finds %d files", theirs.Count, own.Count)
	}
	if lacking := own.Without(func(index int) bool { return theirs.Position(index) >= 0 }); lacking.Count > 0 {
		return fmt.Errorf("that array has no run %d", lacking.At(0))
	}
	return nil
}

// pointAtOwnRuns turns the references to followed arrays into those to one run of each. Resolve does that for paths
// that begin with {index}, which keep their directory.
func pointAtOwnRuns(request *ivoa.ExecutionRequest, timing *ivoa.ArrayTiming, index string) {
	refs, _ := referencesIn(request) // readAfter has checked them
	for _, ref := range refs {
		if readsOwnRun(timing, ref) && firstName(ref) != ownIndex {
			ref.pointAt(identity.JobID{Session: ref.id.Session, Run: index})
		}
	}
}

// findOwnResult locates the file of a run among the results of the run that it follows, if its array names one.
func (svc *Service) findOwnResult(ctx context.Context, caller identity.Caller, request *ivoa.ExecutionRequest, index string) error {
	timing := Wanted(request)
	if !timing.Inherited {
		return nil
	}
	ref, is := referenceNamed(request, timing.Each.Data)
	if !is {
		return nil
	}
	if firstName(ref) == ownIndex {
		_, ref.Path, _ = strings.Cut(ref.Path, "/")
	}
	if ref.Path+timing.Each.Match == "" { // it gets all results
		ref.data.Location = ref.Location()
		return nil
	}
	run, err := svc.sessions.Job(ctx, caller, identity.JobID{Session: ref.id.Session, Run: index})
	if err != nil {
		return err
	}
	number, _ := strconv.Atoi(index) // an array names its runs by numbers
	indices, _ := ivoa.ParseOwnIndices(timing.Indices)
	values := timing.RunAt(indices.Position(number), number)
	values.Name = FileOfRun(timing, index)
	pattern := values.Fill(patternInRun(ref.Path, timing.Each.Match), ivoa.QuotePattern)
	found, err := (&listing{svc: svc, caller: caller}).inRun(ctx, run, pattern)
	switch {
	case err != nil:
		return err
	case len(found) == 0:
		return problem.New(problem.CodeNotFound, "%s has no result %q", called(run), pattern).
			Advise(ivoa.RemedyInspect, "; `starling files` lists its results", "what", "results")
	case len(found) > 1:
		return problem.New(problem.CodeConflict, "%d results of %s match %q, but each run takes only one file: narrow the pattern, or leave out --after-each", len(found), called(run), pattern)
	}
	ref.data.Location = found[0].Location()
	return checkShell(request.Executable, itemsAt(found), false)
}
