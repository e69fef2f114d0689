package submission

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"

	"starling/api/client"
	"starling/api/ivoa"
	"starling/api/wire"
	"starling/cmd/starling/internal/cli"
	"starling/cmd/starling/internal/display"
	"starling/cmd/starling/internal/place"
	"starling/cmd/starling/internal/upload"
	"starling/federation/identity"
)

// sourcesOf returns where this machine remembers what jobs have uploaded; false if the user has no home directory.
func sourcesOf(a *cli.App) (upload.Sources, bool) {
	if dir := a.StateDir(); dir != "" {
		return upload.Sources{Dir: filepath.Join(dir, "uploads")}, true
	}
	return upload.Sources{}, false
}

// remember notes where the uploads of a job came from. The job runs without that, and a rerun says when it is missing.
func remember(a *cli.App, session *ivoa.Session, sources []*upload.Source) {
	kept, ok := sourcesOf(a)
	if id, err := identity.ParseUUID(session.UUID()); ok && err == nil && len(sources) > 0 {
		_ = kept.Save(id, sources, a.Now())
	}
}

// Rerun has a job that has ended accepted again, with its local files as they are now. With failed, the runs
// that have completed are left out. The error is a *client.Refused where the answer is NO.
func Rerun(ctx context.Context, a *cli.App, c *client.Client, before *ivoa.Session, failed bool, change wire.Change) (*ivoa.Session, error) {
	var sources []*upload.Source
	var err error
	with := wire.Rerun{Change: change}
	mayLackResults := before.Phase != ivoa.SessionCompleted || before.Array != nil || before.ResultsGone() != ""
	if client.Terminal(before.Phase) && (!failed || mayLackResults) { // else the node says why not
		if sources, err = loadSources(a, before); err != nil {
			return nil, err
		}
		if with.Synced, err = syncedLayers(ctx, a, before, sources); err != nil {
			return nil, err
		}
		if with.Uploads, err = uploadAgain(ctx, a, c, before, sources, failed); err != nil {
			return nil, err
		}
	}
	warnOfEditedDirectives(a, sources)
	c.Proposal = a.Proposal // the job's own proposal wins over STARLING_PROPOSAL, which is only a default
	dir := SiteDirectoryOf(before)
	missing := dir != "" && isMissing(ctx, c, dir) // before the job makes it
	within, end := outlasting(ctx, hearing)
	defer end()
	var session *ivoa.Session
	err = a.AwaitLookUp(ctx, func() (pending string, err error) {
		session, err = c.Rerun(within, before.UUID(), failed, with)
		return client.Pending(err), err
	})
	if err != nil {
		return nil, err
	}
	remember(a, session, sources)
	if missing {
		cli.Say(a.Err, "%s is gone: unless an earlier job creates it, this job starts in a new, empty directory", dir)
	} else if dir != "" {
		cli.Say(a.Err, "the job works in %s in its current state, including all changes made by the earlier run", dir)
	}
	if err := warnOfOlderRuns(ctx, a, c, before, session); err != nil { // the job is accepted, and its user needs its id
		cli.Say(a.Err, "can't check whether this job's dependencies have been rerun: %v", err)
	}
	return session, nil
}

func isMissing(ctx context.Context, c *client.Client, dir string) bool {
	at, _, _ := place.Parse(dir) // SiteDirectoryOf has written it
	_, err := c.Stat(ctx, at.Stored)
	return client.NoSuchFile(err)
}

// syncedLayers returns the jobs whose changes a rerun gets with its upload. Inheriting them again would undo what the
// user has done to their files since, or conflict with it. It notes in the sources what those jobs have deleted.
func syncedLayers(ctx context.Context, a *cli.App, before *ivoa.Session, sources []*upload.Source) ([]string, error) {
	workdir := upload.WorkdirSource(sources)
	if _, err := os.Stat(workdir.Dir); err != nil { // the rerun gets the earlier upload
		return nil, nil
	}
	chain, err := NewChain(a)
	if err != nil {
		return nil, err
	}
	if chain.Synced(before.UUID()) || chain.Synced(before.PartOf+"_"+before.Part) {
		cli.Say(a.Err, "the job was synced, so it starts from your directory with the changes that the earlier run made")
	}
	layers, err := chain.client.Layers(ctx, before.UUID())
	workdir.Omitted = append(workdir.Omitted, chain.leftoversOf(workdir.Dir, layers)...)
	synced, warning := chain.InUpload(ctx, workdir.Dir, layers)
	if warning != "" {
		cli.Say(a.Err, "%s", warning)
	}
	return synced, unlessNotFound(err)
}

// uploadAgain uploads the sources of a job that the rerun needs, and updates their locations.
func uploadAgain(ctx context.Context, a *cli.App, c *client.Client, before *ivoa.Session, sources []*upload.Source, failed bool) (uploads []wire.Replacement, err error) {
	if len(sources) == 0 && hasUploads(before) {
		cli.Say(a.Err, "the job's files were not uploaded by this command on this machine, so the rerun uses the original upload, with the files as they were then")
	}
	completed, err := completedRuns(ctx, c, before, failed && len(sources) > 0)
	if err != nil {
		return nil, err
	}
	sender := newSender(a)
	var changed, gone []string
	var parcels []upload.Parcel
	counts := make([]int, len(sources))
	for i, source := range sources {
		if source.Run != nil && completed[*source.Run] {
			continue
		}
		own, err := source.Parcels()
		if errors.Is(err, fs.ErrNotExist) {
			gone = append(gone, source.Label)
			if missing, is := errors.AsType[*fs.PathError](err); is && len(source.Files) > 1 {
				cli.Say(a.Err, "%s is missing, so your changes to the files that were uploaded with it are ignored; restore it, or use `starling run`", missing.Path)
			}
		} else if err != nil {
			return nil, err
		}
		parcels, counts[i] = append(parcels, own...), len(own)
	}
	all, err := sender.Send(ctx, parcels)
	if err != nil {
		return nil, err
	}
	for i, source := range sources {
		locations := slices.Clone(all[:counts[i]])
		if all = all[counts[i]:]; len(locations) > 0 && !slices.Equal(locations, source.Locations) {
			if !slices.EqualFunc(locations, source.Locations, sameContent) {
				if err := checkReplaceable(source, sources[:i]); err != nil {
					return nil, err
				}
				changed = append(changed, source.Label)
			}
			uploads = append(uploads, wire.Replacement{Run: source.Run, From: source.Locations, To: locations})
			source.Locations = locations
		}
	}
	if len(changed) > 0 {
		cli.Say(a.Err, "changed, and uploaded again: %s", display.Some(changed, 5))
	}
	if len(gone) > 0 {
		cli.Say(a.Err, "no longer here, so the earlier upload is used: %s", display.Some(gone, 5))
	}
	return uploads, nil
}

// checkReplaceable fails if an earlier input has one of a source's locations: nodes would replace that input instead.
func checkReplaceable(source *upload.Source, earlier []*upload.Source) error {
	isShared := func(location ivoa.Location) bool { return slices.Contains(source.Locations, location) }
	for _, other := range earlier {
		isSameRun := other.Run == nil && source.Run == nil || other.Run != nil && source.Run != nil && *other.Run == *source.Run
		if isSameRun && slices.ContainsFunc(other.Locations, isShared) {
			return fmt.Errorf("%s has changed, but its earlier upload has the same name and content as %s, so a rerun can't tell the two inputs apart: "+
				"submit the job again with `starling run`", source.Label, other.Label)
		}
	}
	return nil
}

// loadSources returns what a job has uploaded from this machine. A run has its share of its array's uploads.
func loadSources(a *cli.App, s *ivoa.Session) ([]*upload.Source, error) {
	kept, ok := sourcesOf(a)
	id, err := identity.ParseUUID(cmp.Or(s.PartOf, s.UUID()))
	if !ok || err != nil {
		return nil, err
	}
	sources, err := kept.Load(id)
	if s.PartOf == "" {
		return sources, err
	}
	var own []*upload.Source
	for _, source := range sources {
		isRead := slices.ContainsFunc(s.Data, func(d ivoa.DataResource) bool {
			isRenamed := source.Run != nil && len(source.Locations) > 0 && sameContent(source.Locations[0], ivoa.LocationOf(d)) // as in a group
			return isRenamed || slices.Contains(source.Locations, ivoa.LocationOf(d))
		})
		if isRead && (source.Run == nil || strconv.Itoa(*source.Run) == s.Part) {
			source.Run, own = nil, append(own, source)
		}
	}
	return own, err
}

// sameContent reports whether two uploads are the same, at whichever nodes.
func sameContent(one, other ivoa.Location) bool {
	a, _ := one.Upload()
	b, _ := other.Upload()
	return a.SHA256 == b.SHA256
}

func hasUploads(s *ivoa.Session) bool {
	return slices.ContainsFunc(s.Data, func(d ivoa.DataResource) bool {
		simple, is := d.(*ivoa.SimpleDataResource)
		return is && (simple.Location.Kind() == ivoa.Upload || simple.Location.IsZero()) // each run has its own
	})
}

// completedRuns returns the indices of an array's completed runs, if they are wanted.
func completedRuns(ctx context.Context, c *client.Client, array *ivoa.Session, wanted bool) (map[int]bool, error) {
	if !wanted || array.Array == nil {
		return nil, nil
	}
	filter := client.SessionFilter{PartOf: array.UUID(), Phases: []string{string(ivoa.SessionCompleted)}, Limit: 1000}
	list, err := c.Sessions(ctx, filter, true)
	if err != nil {
		return nil, err
	}
	completed := map[int]bool{}
	for _, run := range list.Sessions {
		if index, err := strconv.Atoi(run.Part); err == nil && run.ResultsGone() == "" {
			completed[index] = true
		}
	}
	return completed, nil
}
