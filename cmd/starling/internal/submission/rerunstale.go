package submission

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"starling/api/client"
	"starling/api/crate"
	"starling/api/ivoa"
	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/display"
	"starling/cmd/starling/internal/request"
	"starling/cmd/starling/internal/request/sbatch"
	"starling/cmd/starling/internal/upload"
	"starling/federation/identity"
)

// A rerun has new files but the old request. These warnings name what the user has changed in vain.

// noteScript records the options of the job script, if there is one, with a job's sources.
func noteScript(sources []*upload.Source, script string) {
	shared := slices.IndexFunc(sources, func(s *upload.Source) bool { return s.Name == "" || s.Files != nil })
	if path, err := upload.Absolute(script); err == nil && script != "" && shared >= 0 {
		sources[shared].Script, sources[shared].Directives = path, hashDirectives(path)
		sources[shared].Interpreter = hashInterpreter(path)
	}
}

// hashDirectives returns "" if the script can't be read. The lines themselves aren't kept, since they may set secrets.
func hashDirectives(script string) string {
	text, err := readScript(script)
	if err != nil {
		return ""
	}
	hash := sha256.New()
	for _, line := range sbatch.Head(strings.TrimPrefix(text, request.ByteOrderMark)) {
		if strings.HasPrefix(line, "#SBATCH") || strings.HasPrefix(line, "#STARLING") {
			fmt.Fprintln(hash, strings.Fields(line))
		}
	}
	return fmt.Sprintf("%x", hash.Sum(nil))
}

// hashInterpreter is hashDirectives for the #! line, whose words have become a part of the request's command.
func hashInterpreter(script string) string {
	text, err := readScript(script)
	if err != nil {
		return ""
	}
	first, _, _ := strings.Cut(strings.TrimPrefix(text, request.ByteOrderMark), "\n")
	return fmt.Sprintf("%x", sha256.Sum256([]byte(strings.TrimSpace(first))))
}

func warnOfEditedDirectives(a *cli.App, sources []*upload.Source) {
	for _, s := range sources {
		if s.Directives == "" {
			continue
		}
		interpreter := hashInterpreter(s.Script)
		if interpreter != "" && s.Interpreter != "" && interpreter != s.Interpreter {
			cli.Say(a.Err, "the #! line of %s has changed, but a rerun keeps the old interpreter;\nto use the new line, submit the script again with `starling run`", display.Clean(filepath.Base(s.Script)))
		}
		if now := hashDirectives(s.Script); now != "" && now != s.Directives {
			cli.Say(a.Err, "the #SBATCH or #STARLING lines of %s have changed, but a rerun keeps the\nold options; to use the new options, submit the script again with `starling run`", display.Clean(filepath.Base(s.Script)))
		}
	}
}

// maxRecent is how many of the user's newest jobs are searched for reruns of a predecessor: one page.
const maxRecent = 1000

// warnOfOlderRuns names the predecessors of a rerun that have been run again. It looks at the accepted job, because the
// node replaces those that have failed.
func warnOfOlderRuns(ctx context.Context, a *cli.App, c *client.Client, before, rerun *ivoa.Session) error {
	used, err := jobsBefore(ctx, c, rerun)
	if err != nil || len(used) == 0 {
		return err
	}
	ids := slices.Sorted(maps.Keys(used)) // by time
	oldest, _ := identity.ParseJobID(ids[0])
	recent, err := c.Sessions(ctx, client.SessionFilter{Since: time.UnixMilli(oldest.Session.Milliseconds()), Limit: maxRecent}, false)
	if err != nil {
		return err
	}
	useless := []ivoa.SessionPhase{ivoa.SessionOffered, ivoa.SessionRejected, ivoa.SessionExpired, ivoa.SessionFailed, ivoa.SessionCancelled}
	candidates := slices.DeleteFunc(recent.Sessions, func(s *ivoa.Session) bool {
		resubmitted := s.UUID() > cmp.Or(before.RerunOf, before.UUID()) && s.Name() != before.Name()
		return used[s.UUID()] != nil || s.UUID() == rerun.UUID() || slices.Contains(useless, s.Phase) || s.RerunOf == "" && !resubmitted
	})
	warned := false
	for _, id := range ids {
		if i := slices.IndexFunc(candidates, func(s *ivoa.Session) bool { return supersedes(s, used[id]) }); i >= 0 {
			cli.Say(a.Err, "the job depends on the older run of %s, not %s", display.Clean(cmp.Or(used[id].Name(), id)), candidates[i].UUID())
			warned = true
		}
	}
	if warned {
		cli.Say(a.Err, "to use the newer run, submit this job again with `starling run`, and name that\nrun in --after or --data session:")
	}
	return nil
}

// supersedes reports whether a job repeats an older one, or one of its runs.
func supersedes(s, old *ivoa.Session) bool {
	switch {
	case s.UUID() <= old.UUID():
		return false
	case s.RerunOf == "":
		return s.Name() != "" && s.Name() == old.Name()
	}
	index, named := strings.CutPrefix(s.Name(), old.Name()+"_")
	isRun := old.Array != nil && named && strings.Trim(index, "0123456789") == "" && s.RerunOf > old.UUID()
	return isRun || s.RerunOf == cmp.Or(old.RerunOf, old.UUID())
}

// jobsBefore returns the jobs that a job waits for, inherits from or reads, by their ids. An array stands for its runs.
func jobsBefore(ctx context.Context, c *client.Client, s *ivoa.Session) (map[string]*ivoa.Session, error) {
	if len(s.After)+len(s.Data) == 0 && s.Array == nil {
		return nil, nil
	}
	text, err := c.SubmittedRequest(ctx, s.UUID())
	if err != nil {
		return nil, err
	}
	req, err := crate.DecodeRequest(text)
	if err != nil {
		return nil, err
	}
	jobs := map[string]*ivoa.Session{}
	for _, named := range slices.Concat(s.After, jobsNamedBy(req)) {
		id, _, _ := strings.Cut(named, "_")
		if jobs[id] != nil {
			continue
		}
		job, err := c.Session(ctx, id)
		if err == nil && job.PartOf != "" {
			job, err = c.Session(ctx, job.PartOf)
		}
		if err == nil {
			jobs[job.UUID()] = job
		} else if !client.NotFound(err) {
			return nil, err
		}
	}
	return jobs, nil
}

func jobsNamedBy(req *ivoa.ExecutionRequest) (ids []string) {
	if req.Schedule != nil {
		if timing, is := req.Schedule.Timing.(*ivoa.ArrayTiming); is {
			ids = slices.Concat(timing.After, timing.AfterAny, timing.AfterEach)
		}
	}
	for _, d := range req.Data {
		location := ivoa.LocationOf(d)
		if job, is := location.Layer(); is {
			ids = append(ids, job)
		} else if results, is := location.Results(); is {
			ids = append(ids, results.Session)
		} else if selection, is := location.Selection(); is {
			ids = append(ids, selection.Session)
		}
	}
	return ids
}
