package submission

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"starling/api/ivoa"
	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/display"
	"starling/cmd/starling/internal/request"
)

const needsUpgrade = "that needs a newer release at all sites, and a finalised upgrade"

// inherit has a job begin with its directory as those of its predecessors leave it that were submitted from there.
func (q *Request) inherit(ctx context.Context, a *cli.App) error {
	w := &q.Wish
	q.warnOfTurns(a)
	predecessors := slices.Concat(w.After, w.AfterAny, ownRuns(w.AfterEach))
	if w.Workdir == "" || q.freshWorkdir || len(predecessors) == 0 {
		return nil
	}
	chain, err := NewChain(a)
	if err != nil {
		return err
	}
	found := &ancestry{Chain: chain, wish: w, seen: map[string]bool{}}
	if err := found.visit(ctx, predecessors); err != nil {
		return fmt.Errorf("can't determine which job's directory to inherit: %w; use --fresh-workdir to inherit none", err)
	}
	if len(found.strangers) > 0 {
		q.warn(a, "the job doesn't inherit the directory of %s: that job was not submitted with this --workdir on this machine;\n%s", display.Some(found.strangers, 3), ivoa.WorkAtSite)
	}
	if len(found.writers) > 0 {
		q.warn(a, "the job doesn't inherit the :rw inputs of %s: use --data session:%s to get the changed copies;\n%s", display.Some(found.writers, 3), found.writers[0], ivoa.WorkAtSite)
	}
	uploaded, warning := chain.InUpload(ctx, w.Workdir, chain.Jobs)
	if warning != "" {
		q.warn(a, "%s", warning)
	}
	for _, job := range uploaded {
		if id, _, _ := strings.Cut(job, "_"); !slices.Contains(w.Synced, id) {
			w.Synced = append(w.Synced, id)
		}
	}
	w.Leftovers = chain.leftoversOf(w.Workdir, chain.Jobs)
	layers := slices.DeleteFunc(chain.Jobs, func(job string) bool { return slices.Contains(uploaded, job) })
	if len(layers) == 0 {
		return nil
	}
	switch room, err := chain.client.Uploads(ctx); {
	case err != nil:
		return err
	case !room.Layers && q.sbatch != nil:
		return fmt.Errorf("the job can't inherit the directory of %s: %s", display.Some(found.parents, 3), needsUpgrade)
	case !room.Layers: // such a command ran in earlier releases
		q.warn(a, "the job won't see what %s changes in the directory: %s;\n%s", display.Some(found.parents, 3), needsUpgrade, ivoa.WorkAtSite)
	default:
		w.Layers = layers
		cli.Say(a.Err, "the job inherits the directory of %s", display.Some(found.parents, 3))
	}
	return nil
}

// ancestry is the search for the nearest jobs before a new one that have its directory.
type ancestry struct {
	*Chain
	wish *request.Wish
	seen map[string]bool
	// parents are the names of those jobs, and strangers of others that have uploads.
	parents, strangers []string
	// writers are the parents with writable inputs that the new job doesn't read.
	writers []string
}

// visit takes the newest job first: drivers name all earlier ones, which that has inherited already.
func (f *ancestry) visit(ctx context.Context, jobs []string) error {
	for _, job := range slices.Backward(slices.Sorted(slices.Values(jobs))) {
		if f.seen[job] || slices.Contains(f.Jobs, job) {
			continue
		}
		f.seen[job] = true
		if err := f.visitOne(ctx, job); err != nil {
			return err
		}
	}
	return nil
}

func (f *ancestry) visitOne(ctx context.Context, job string) error {
	id, runByRun := strings.CutSuffix(job, ownRun)
	s, err := f.client.Session(ctx, id)
	if err != nil {
		return unlessNotFound(err) // the node refuses a predecessor that doesn't exist
	}
	dir, err := f.Workdir(ctx, s)
	if err != nil {
		return err
	}
	name := cmp.Or(s.Name(), id)
	if below, inside := request.Within(dir, f.wish.Workdir); dir == "" || !inside || below != "." {
		if hasUploads(s) && !f.reads(s) {
			f.strangers = append(f.strangers, name)
		}
		return f.visit(ctx, predecessorsOf(s, runByRun))
	}
	if s.Array != nil && !s.Array.Single && !runByRun && f.reads(s) { // its runs may all write the same names
		return f.visit(ctx, predecessorsOf(s, runByRun))
	}
	if hasVolume(s, ivoa.Copy, ivoa.Keep) && !f.reads(s) {
		f.writers = append(f.writers, name)
	}
	if f.parents = append(f.parents, name); runByRun {
		return f.add(ctx, id, ownRun)
	}
	return f.Add(ctx, s)
}

// reads reports whether the new job has a job's results among its inputs.
func (f *ancestry) reads(s *ivoa.Session) bool {
	return slices.ContainsFunc(slices.Concat(f.wish.Data, f.wish.Each), func(data string) bool {
		job, is := jobOf(data)
		return is && (job == s.Name() || strings.HasPrefix(s.UUID(), job))
	})
}

// jobOf returns the job whose results an input names, as it was typed.
func jobOf(data string) (job string, is bool) {
	job, is = strings.CutPrefix(data, ivoa.ResultsPrefix)
	return job[:strings.IndexAny(job+"/", "/:")], is
}

func hasVolume(s *ivoa.Session, modes ...ivoa.VolumeMode) bool {
	return s.Compute != nil && slices.ContainsFunc(s.Compute.Mounted().Volumes, func(v ivoa.VolumeMount) bool {
		simple, is := v.(*ivoa.SimpleVolumeMount)
		return is && slices.Contains(modes, simple.Mode)
	})
}

func ownRuns(arrays []string) (runs []string) {
	for _, id := range arrays {
		runs = append(runs, id+ownRun)
	}
	return runs
}

func predecessorsOf(s *ivoa.Session, runByRun bool) []string {
	if s.Array != nil {
		if timing, is := s.Array.Timing.(*ivoa.ArrayTiming); is && runByRun {
			return slices.Concat(timing.After, timing.AfterAny, ownRuns(timing.AfterEach))
		} else if is {
			return slices.Concat(timing.After, timing.AfterAny)
		}
	}
	return s.After
}
